//! Kernel UDP socket: batches in by GRO and `recvmmsg`, runs out by GSO. Hot path.

use std::{
    array,
    io::{self, ErrorKind, IoSliceMut},
    net::{IpAddr, SocketAddr},
    ops::Range,
};

use mio::{Interest, Registry, Token, net::UdpSocket};
use quinn_udp::{BATCH_SIZE, Transmit, UdpSocketState};
use socket2::SockRef;

use super::{
    Datagram, GsoRun, RUN_SEGMENTS_MAX, ReceiveBatch, SendBuffer, cut,
    sender_socket::{MediaSender, SenderSocket},
};
use crate::metrics::{DropReason, ShardMetrics};

/// Kernel buffers asked for. A burst of a key frame to hundreds of subscribers must fit the one for
/// sending.
pub(super) const SOCKET_BUFFER_BYTES: usize = 8 * 1024 * 1024;

/// Local addresses remembered at most.
const LOCAL_IPS_MAX: usize = 16;

/// The socket that a shard's peers share, and those of single senders on the same port.
pub(crate) struct Socket {
    socket: UdpSocket,
    state: UdpSocketState,
    /// The poller reports its datagrams.
    is_watched: bool,
    wildcard: bool,
    ipv4: bool,
    /// Addresses of this host that packets arrived on; a wildcard socket answers from them.
    local_ips: Vec<IpAddr>,
    senders: Vec<SenderSocket>,
}

impl Socket {
    /// Wraps a bound socket.
    pub(crate) fn new(socket: std::net::UdpSocket) -> io::Result<Self> {
        let state = UdpSocketState::new((&socket).into())?;
        // The kernel grants what it is configured to; less only means more drops under bursts,
        // which are counted.
        let _ = state.set_send_buffer_size((&socket).into(), SOCKET_BUFFER_BYTES);
        let _ = state.set_recv_buffer_size((&socket).into(), SOCKET_BUFFER_BYTES);
        // Nothing reads ECN marks, which the kernel would copy out with each datagram. One of the
        // calls may fail, for the family that the socket lacks.
        let _ = SockRef::from(&socket).set_recv_tos_v4(false);
        let _ = SockRef::from(&socket).set_recv_tclass_v6(false);
        let local = socket.local_addr()?;
        Ok(Self {
            socket: UdpSocket::from_std(socket),
            state,
            is_watched: false,
            wildcard: local.ip().is_unspecified(),
            ipv4: local.is_ipv4(),
            local_ips: Vec::new(),
            senders: Vec::new(),
        })
    }

    /// Has a poller report datagrams under a token, those that wait already included; `None`: no
    /// longer.
    pub(super) fn watch(&mut self, registry: &Registry, token: Option<Token>) -> io::Result<()> {
        match (self.is_watched, token) {
            (false, Some(token)) => {
                registry.register(&mut self.socket, token, Interest::READABLE)?;
            }
            (true, None) => registry.deregister(&mut self.socket)?,
            (false, None) | (true, Some(_)) => {}
        }
        self.is_watched = token.is_some();
        Ok(())
    }

    pub(super) const fn is_watched(&self) -> bool {
        self.is_watched
    }

    /// See [`super::Udp::connect`].
    pub(super) fn connect(
        &mut self,
        wanted: &[MediaSender],
        registry: &Registry,
        token: Token,
    ) -> bool {
        for open in &mut self.senders {
            open.is_wanted = wanted.contains(&open.sender);
            open.is_readable |= !open.is_wanted;
        }
        for sender in wanted {
            if self.senders.iter().any(|open| open.sender == *sender) {
                continue;
            }
            let opened = SenderSocket::open(&self.socket, &self.senders, *sender);
            let opened = opened.and_then(|mut open| {
                registry.register(&mut open.socket, token, Interest::READABLE)?;
                Ok(open)
            });
            // If it fails, the sender's media goes on coming by the shared socket.
            self.senders.extend(opened.ok());
        }
        self.senders.iter().any(|open| !open.is_wanted)
    }

    /// All sockets have one token, so any of them may be meant.
    pub(super) fn on_readable(&mut self) {
        self.senders.iter_mut().for_each(|open| open.is_readable = true);
    }

    /// Receives one batch; `false` when no more waits.
    pub(super) fn receive(&mut self, batch: &mut ReceiveBatch) -> bool {
        batch.datagrams.clear();

        // The shared socket comes first, as it has what a sender sent before getting its own. It
        // leaves room, or a flood would shut the senders out.
        let has_others = self.senders.iter().any(|open| open.is_readable);
        let room = if has_others { BATCH_SIZE.div_ceil(2) } else { BATCH_SIZE };
        let (shared, mut more) = read(&self.state, &self.socket, batch, 0..room);

        let mut filled = shared;
        self.senders.retain_mut(|open| {
            if open.is_readable {
                (filled, open.is_readable) =
                    read(&self.state, &open.socket, batch, filled..BATCH_SIZE);
                more |= open.is_readable;
            }
            open.is_wanted || open.is_readable
        });

        for (buffer, meta) in batch.metas.iter().enumerate().take(filled) {
            // A socket of both families sees IPv4 addresses mapped into IPv6; candidates and maps
            // know them plain.
            let source = SocketAddr::new(meta.addr.ip().to_canonical(), meta.addr.port());
            let local_ip = meta.dst_ip.map(|ip| ip.to_canonical());
            if self.wildcard && self.local_ips.len() < LOCAL_IPS_MAX {
                self.local_ips.extend(local_ip.filter(|ip| !self.local_ips.contains(ip)));
            }
            let is_of_shared_socket = buffer < shared;
            let whole =
                Datagram { source, local_ip, is_of_shared_socket, buffer, start: 0, end: meta.len };
            cut(&mut batch.datagrams, whole, meta.stride);
        }
        more
    }

    /// An address in the family of the socket.
    fn reachable(&self, destination: SocketAddr) -> SocketAddr {
        match destination {
            SocketAddr::V4(v4) if !self.ipv4 => (v4.ip().to_ipv6_mapped(), v4.port()).into(),
            SocketAddr::V4(_) | SocketAddr::V6(_) => destination,
        }
    }

    /// Sends everything in the send buffer that goes over UDP, in runs.
    pub(super) fn send(&self, outbox: &SendBuffer, counters: &ShardMetrics) {
        let segments_max = self.state.max_gso_segments().min(RUN_SEGMENTS_MAX);
        outbox.each_run(segments_max, |run, contents| self.send_run(&run, contents, counters));
    }

    fn send_run(&self, run: &GsoRun, contents: &[u8], counters: &ShardMetrics) {
        let count = run.end - run.first;
        let source = Some(run.head.way.source.ip()).filter(|ip| self.local_ips.contains(ip));
        let transmit = Transmit {
            destination: self.reachable(run.head.way.destination),
            ecn: None,
            contents,
            segment_size: (count > 1).then_some(run.head.len),
            src_ip: source.filter(|ip| ip.is_ipv4() == run.head.way.destination.is_ipv4()),
        };
        counters.sends.add(1);
        match self.transmit(&transmit) {
            Ok(()) => counters.sent.add(count as u64, run.bytes as u64),
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                counters.drop_many(DropReason::SocketFull, count as u64);
            }
            // The card or path refused the run as a whole: one by one it may pass. The state
            // remembers and shortens later runs.
            Err(_) if count > 1 => self.send_singly(run, contents, counters),
            Err(_) => counters.drop_one(DropReason::SocketFull),
        }
    }

    fn transmit(&self, transmit: &Transmit<'_>) -> io::Result<()> {
        if transmit.segment_size.is_none() && transmit.src_ip.is_none() {
            // `sendto` spares the kernel copying a header, a vector and control messages.
            return self.socket.send_to(transmit.contents, transmit.destination).map(drop);
        }
        self.state.try_send((&self.socket).into(), transmit)
    }

    fn send_singly(&self, run: &GsoRun, contents: &[u8], counters: &ShardMetrics) {
        for datagram in contents.chunks(run.head.len.max(1)) {
            let transmit = Transmit {
                destination: self.reachable(run.head.way.destination),
                ecn: None,
                contents: datagram,
                segment_size: None,
                src_ip: None,
            };
            counters.sends.add(1);
            match self.transmit(&transmit) {
                Ok(()) => counters.sent.add(1, datagram.len() as u64),
                Err(_) => counters.drop_one(DropReason::SocketFull),
            }
        }
    }
}

/// Reads a socket into some places of a batch. Returns the first place that is still free, and
/// whether more may wait.
fn read(
    state: &UdpSocketState,
    socket: &UdpSocket,
    batch: &mut ReceiveBatch,
    places: Range<usize>,
) -> (usize, bool) {
    let mut buffers = batch.buffers.iter_mut().map(|buffer| &mut **buffer);
    let mut slices: [IoSliceMut<'_>; BATCH_SIZE] =
        array::from_fn(|_| IoSliceMut::new(buffers.next().unwrap_or_default()));
    let slices = slices.get_mut(places.clone()).unwrap_or_default();
    let metas = batch.metas.get_mut(places.clone()).unwrap_or_default();
    if slices.is_empty() {
        return (places.start, true);
    }

    match state.recv(socket.into(), slices, metas) {
        // A call with room left has emptied the socket: the poller reports what comes later.
        Ok(count) => (places.start + count, count == places.len()),
        // A fault of one call, such as a report about an earlier packet: the next call may bring
        // packets.
        Err(error) => (places.start, error.kind() != ErrorKind::WouldBlock),
    }
}
