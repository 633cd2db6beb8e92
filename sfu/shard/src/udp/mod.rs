//! Datagram I/O of a shard: a UDP socket, or a memory socket for benchmarks and tests. Hot path:
//! buffers are reused, nothing is allocated per packet, and the backend is dispatched once per
//! batch.

mod moderation;
mod sender_socket;
mod socket;

use std::{
    io,
    net::{IpAddr, SocketAddr},
};

use mio::{Registry, Token};
pub(crate) use moderation::{Moderation, READ_EVERY};
use quinn_udp::{BATCH_SIZE, RecvMeta};
use sender_socket::MediaSender;
use sfu_rtp::outbound::Datagrams;
pub(crate) use socket::Socket;

use crate::{
    memory_socket::{self, MemorySocket},
    metrics::{DropReason, ShardMetrics},
};

/// The largest datagram that is received.
const DATAGRAM_MAX: usize = 2048;

/// Bytes of one receive buffer: what GRO can put together, 64 datagrams, cut to what one UDP length
/// can hold.
const RECEIVE_BYTES: usize = 64 * 1024;

/// Bytes of one run at most; a run is one IP packet until the card cuts it.
const RUN_BYTES_MAX: usize = 60_000;

/// Datagrams in one run at most (the kernel's `UDP_MAX_SEGMENTS`).
const RUN_SEGMENTS_MAX: usize = 64;

/// Protocol, source and destination of a datagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FiveTuple {
    pub(crate) tcp: bool,
    pub(crate) source: SocketAddr,
    pub(crate) destination: SocketAddr,
}

/// One datagram waiting to be sent; its bytes lie in [`SendBuffer::bytes`].
#[derive(Clone, Copy, Debug)]
struct Segment {
    way: FiveTuple,
    len: usize,
}

/// Datagrams of one connection waiting to be sent, back to back in one buffer.
#[derive(Debug, Default)]
pub(crate) struct SendBuffer {
    bytes: Vec<u8>,
    segments: Vec<Segment>,
}

impl SendBuffer {
    /// Appends a datagram.
    pub(crate) fn push(&mut self, way: FiveTuple, datagram: &[u8]) {
        self.bytes.extend_from_slice(datagram);
        self.segments.push(Segment { way, len: datagram.len() });
    }

    /// A writer that appends datagrams of one 5-tuple in place.
    pub(crate) const fn towards(&mut self, way: FiveTuple) -> DatagramWriter<'_> {
        DatagramWriter { outbox: self, way }
    }

    /// The bytes, for a writer that cuts what it appends with [`Self::towards`].
    pub(crate) const fn bytes_mut(&mut self) -> &mut Vec<u8> {
        &mut self.bytes
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.segments.is_empty()
    }

    /// Bytes that wait.
    pub(crate) fn len(&self) -> usize {
        self.bytes.len()
    }

    /// Drops a datagram whose writer panicked: it may not be sealed yet.
    pub(crate) fn drop_unfinished(&mut self) {
        self.bytes.truncate(self.segments.iter().map(|segment| segment.len).sum());
    }

    /// Empties the send buffer, keeping its memory.
    pub(crate) fn clear(&mut self) {
        self.bytes.clear();
        self.segments.clear();
    }

    /// Hands each datagram that goes over TCP to `write`.
    pub(crate) fn each_tcp(&self, mut write: impl FnMut(SocketAddr, &[u8])) {
        let mut at = 0;
        for segment in &self.segments {
            let end = at + segment.len;
            if let (true, Some(datagram)) = (segment.way.tcp, self.bytes.get(at..end)) {
                write(segment.way.destination, datagram);
            }
            at = end;
        }
    }

    /// Hands each run that goes over UDP to `send`, in order.
    fn each_run(&self, segments_max: usize, mut send: impl FnMut(GsoRun, &[u8])) {
        let (mut first, mut at) = (0, 0);
        while let Some(run) = self.run(first, segments_max) {
            let contents = self.bytes.get(at..at + run.bytes).unwrap_or(&[]);
            (first, at) = (run.end, at + run.bytes);
            if !run.head.way.tcp {
                send(run, contents);
            }
        }
    }

    /// The longest run from a segment on: its end, its bytes, and the size of its datagrams. All
    /// have the same 5-tuple and are of equal size, but the last may be shorter.
    fn run(&self, first: usize, segments_max: usize) -> Option<GsoRun> {
        let head = *self.segments.get(first)?;
        let mut run = GsoRun { first, end: first + 1, bytes: head.len, head };
        if head.way.tcp {
            return Some(run);
        }
        for segment in self.segments.get(run.end..)?.iter().take(segments_max.saturating_sub(1)) {
            let fits = segment.way == head.way
                && segment.len <= head.len
                && run.bytes + segment.len <= RUN_BYTES_MAX;
            if !fits {
                break;
            }
            run.end += 1;
            run.bytes += segment.len;
            if segment.len < head.len {
                break;
            }
        }
        Some(run)
    }
}

/// See [`SendBuffer::towards`].
pub(crate) struct DatagramWriter<'a> {
    outbox: &'a mut SendBuffer,
    way: FiveTuple,
}

impl Datagrams for DatagramWriter<'_> {
    fn bytes(&mut self) -> &mut Vec<u8> {
        &mut self.outbox.bytes
    }

    fn cut(&mut self, start: usize) {
        let len = self.outbox.bytes.len().saturating_sub(start);
        self.outbox.segments.push(Segment { way: self.way, len });
    }
}

struct GsoRun {
    first: usize,
    end: usize,
    bytes: usize,
    head: Segment,
}

/// Where a received datagram lies and came from.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Datagram {
    pub(crate) source: SocketAddr,
    pub(crate) local_ip: Option<IpAddr>,
    /// It did not come by a socket of its sender's own.
    is_of_shared_socket: bool,
    buffer: usize,
    start: usize,
    end: usize,
}

/// What one receiving call brought, and the memory for it.
#[derive(Default)]
pub(crate) struct ReceiveBatch {
    buffers: Vec<Box<[u8]>>,
    metas: Vec<RecvMeta>,
    datagrams: Vec<Datagram>,
}

impl ReceiveBatch {
    /// A batch with its memory.
    pub(crate) fn new() -> Self {
        Self {
            buffers: (0..BATCH_SIZE).map(|_| vec![0; RECEIVE_BYTES].into_boxed_slice()).collect(),
            metas: vec![RecvMeta::default(); BATCH_SIZE],
            datagrams: Vec::new(),
        }
    }

    /// Hands each datagram to `take`, to be opened in place; those longer than any of ours are
    /// empty.
    pub(crate) fn each(&mut self, mut take: impl FnMut(Datagram, &mut [u8])) {
        for datagram in &self.datagrams {
            let fits = datagram.end - datagram.start <= DATAGRAM_MAX;
            let buffer = self.buffers.get_mut(datagram.buffer).filter(|_| fits);
            let bytes = buffer.and_then(|buffer| buffer.get_mut(datagram.start..datagram.end));
            take(*datagram, bytes.unwrap_or_default());
        }
    }
}

/// Cuts what came together into datagrams of one size; the last may be shorter.
fn cut(datagrams: &mut Vec<Datagram>, whole: Datagram, stride: usize) {
    let mut start = whole.start;
    while start < whole.end {
        let end = whole.end.min(start + stride.max(1));
        datagrams.push(Datagram { start, end, ..whole });
        start = end;
    }
}

/// The shard's datagram transport.
pub(crate) enum Udp {
    Socket(Socket),
    Memory(MemorySocket),
}

impl Udp {
    /// Switches readiness events on or off, if it has any.
    pub(crate) fn watch(&mut self, registry: &Registry, token: Option<Token>) -> io::Result<()> {
        match self {
            Self::Socket(socket) => socket.watch(registry, token),
            Self::Memory(_) => Ok(()),
        }
    }

    /// Gives these senders, and no others, sockets of their own, which the poller reports under
    /// `token`. Returns `true` if sockets of others are left: the next read empties and closes
    /// them, and the poller may never ask for one.
    pub(crate) fn connect(
        &mut self,
        senders: &[MediaSender],
        registry: &Registry,
        token: Token,
    ) -> bool {
        match self {
            Self::Socket(socket) => socket.connect(senders, registry, token),
            Self::Memory(_) => false,
        }
    }

    /// The poller has reported datagrams.
    pub(crate) fn on_readable(&mut self) {
        match self {
            Self::Socket(socket) => socket.on_readable(),
            Self::Memory(_) => {}
        }
    }

    /// Whether the poller is silent about waiting datagrams, so that each turn has to look.
    pub(crate) fn is_silent(&self) -> bool {
        match self {
            Self::Socket(socket) => !socket.is_watched(),
            Self::Memory(_) => true,
        }
    }

    /// Whether it must be read at intervals: the shared socket does not wake the thread.
    pub(crate) fn is_moderated(&self) -> bool {
        matches!(self, Self::Socket(socket) if !socket.is_watched())
    }

    /// Receives one batch, which may be empty; `false` when no more waits.
    pub(crate) fn receive(&mut self, batch: &mut ReceiveBatch) -> bool {
        match self {
            Self::Socket(socket) => socket.receive(batch),
            Self::Memory(wire) => receive_wire(wire, batch),
        }
    }

    /// Sends everything in the send buffer that goes over UDP, in runs.
    pub(crate) fn send(&mut self, outbox: &SendBuffer, counters: &ShardMetrics) {
        match self {
            Self::Socket(socket) => socket.send(outbox, counters),
            Self::Memory(wire) => send_wire(wire, outbox, counters),
        }
    }
}

fn receive_wire(wire: &mut MemorySocket, batch: &mut ReceiveBatch) -> bool {
    batch.datagrams.clear();
    for (index, buffer) in batch.buffers.iter_mut().enumerate() {
        let Some((run, bytes)) = wire.receive(buffer) else { break };
        let whole = Datagram {
            source: run.source,
            local_ip: Some(run.destination.ip()),
            is_of_shared_socket: true,
            buffer: index,
            start: 0,
            end: bytes.len(),
        };
        cut(&mut batch.datagrams, whole, run.stride);
    }
    !batch.datagrams.is_empty()
}

fn send_wire(wire: &mut MemorySocket, outbox: &SendBuffer, counters: &ShardMetrics) {
    outbox.each_run(RUN_SEGMENTS_MAX, |run, contents| {
        let Segment { way: FiveTuple { source, destination, .. }, len } = run.head;
        let count = (run.end - run.first) as u64;
        counters.sends.add(1);
        match wire.send(memory_socket::Run { source, destination, stride: len }, contents) {
            Ok(()) => counters.sent.add(count, run.bytes as u64),
            Err(memory_socket::Full) => counters.drop_many(DropReason::SocketFull, count),
        }
    });
}

#[cfg(test)]
mod tests;
