//! Per-connection UDP socket. Servers distinguish clients by address, so they cannot share one.

use std::{
    io::IoSliceMut,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket},
};

use anyhow::Result;
use mio::{Interest, Registry, Token};
use quinn_udp::{RecvMeta, UdpSocketState};

/// Runs of datagrams that are read in one call.
const RUNS_MAX: usize = 8;
/// The longest run that the kernel hands over.
const RUN_BYTES_MAX: usize = 65_536;
/// What the kernel may keep for us.
const KEPT_BYTES: usize = 1 << 20;

/// Memory for receiving, one for all sockets of a thread.
pub(crate) struct Buffers {
    bytes: Vec<Vec<u8>>,
    metas: Vec<RecvMeta>,
}

impl Default for Buffers {
    fn default() -> Self {
        Self {
            bytes: vec![vec![0; RUN_BYTES_MAX]; RUNS_MAX],
            metas: vec![RecvMeta::default(); RUNS_MAX],
        }
    }
}

/// A socket.
pub(super) struct Socket {
    socket: mio::net::UdpSocket,
    state: UdpSocketState,
    /// What we are called in signalling. The socket itself has no address, so that it reaches any
    /// server.
    pub(super) local: SocketAddr,
}

impl Socket {
    /// Opens a socket for a client with this address.
    pub(super) fn open(ip: IpAddr) -> Result<Self> {
        let any: IpAddr =
            if ip.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
        let socket = UdpSocket::bind((any, 0))?;
        let state = UdpSocketState::new((&socket).into())?;
        // Less is enough for most.
        let _less = state.set_recv_buffer_size((&socket).into(), KEPT_BYTES);
        let local = SocketAddr::new(ip, socket.local_addr()?.port());
        Ok(Self { socket: mio::net::UdpSocket::from_std(socket), state, local })
    }

    /// Registers for read readiness.
    pub(super) fn register(&mut self, registry: &Registry, token: Token) -> Result<()> {
        Ok(registry.register(&mut self.socket, token, Interest::READABLE)?)
    }

    /// Sends a datagram; `false`: the kernel did not take it.
    pub(super) fn send(&self, destination: SocketAddr, datagram: &[u8]) -> bool {
        self.socket.send_to(datagram, destination).is_ok()
    }

    /// Reads what waits, and whether there may be more. Without more the kernel tells again when
    /// something comes.
    pub(super) fn read<'a>(
        &self,
        buffers: &'a mut Buffers,
    ) -> Option<(bool, impl Iterator<Item = (SocketAddr, &'a [u8])>)> {
        let Buffers { bytes, metas } = buffers;
        let mut slices: Vec<_> = bytes.iter_mut().map(|bytes| IoSliceMut::new(bytes)).collect();
        let count = self.state.recv((&self.socket).into(), &mut slices, metas).ok()?;
        let runs = bytes.iter().zip(metas.iter()).take(count);
        let datagrams = runs.flat_map(|(bytes, meta)| {
            let run = bytes.get(..meta.len).unwrap_or_default();
            run.chunks(meta.stride.max(1)).map(|datagram| (meta.addr, datagram))
        });
        Some((count == RUNS_MAX, datagrams))
    }
}
