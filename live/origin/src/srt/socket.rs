//! The UDP socket of SRT, which answers from the address that a caller sent to.

use std::{
    io::{self, IoSliceMut},
    net::{IpAddr, SocketAddr},
    slice::{self, Chunks},
};

use quinn_udp::{RecvMeta, Transmit, UdpSocketState};
use socket2::SockRef;
use tokio::{io::Interest, net::UdpSocket};

/// The kernel's buffer for all callers, as far as the system allows.
const RECEIVE_BUFFER_BYTES: usize = 8 << 20;

/// Both ends of a caller's datagrams.
#[derive(Clone, Copy, Debug)]
pub(super) struct Path {
    pub(super) remote: SocketAddr,
    /// A machine may have several addresses, and callers ignore answers from another.
    local: Option<IpAddr>,
}

pub(super) struct Socket {
    io: UdpSocket,
    state: UdpSocketState,
}

impl Socket {
    pub(super) async fn bind(address: SocketAddr) -> io::Result<Self> {
        let io = UdpSocket::bind(address).await?;
        // With a smaller one, bursts cost more retransmissions.
        let _ = SockRef::from(&io).set_recv_buffer_size(RECEIVE_BUFFER_BYTES);
        Ok(Self { state: UdpSocketState::new((&io).into())?, io })
    }

    /// Receives a datagram, or a GRO run of them.
    pub(super) async fn receive<'b>(
        &self,
        buffer: &'b mut [u8],
    ) -> io::Result<(Path, Chunks<'b, u8>)> {
        let mut meta = RecvMeta::default();
        let read = || {
            let mut buffers = [IoSliceMut::new(buffer)];
            self.state.recv((&self.io).into(), &mut buffers, slice::from_mut(&mut meta))
        };
        self.io.async_io(Interest::READABLE, read).await?;

        let path = Path { remote: meta.addr, local: meta.dst_ip };
        Ok((path, buffer.get(..meta.len).unwrap_or_default().chunks(meta.stride.max(1))))
    }

    /// Never waits. SRT repeats whatever matters, so a failure is one more lost datagram.
    pub(super) fn send(&self, path: Path, contents: &[u8]) {
        let transmit = Transmit {
            destination: path.remote,
            ecn: None,
            contents,
            segment_size: None,
            src_ip: path.local,
        };
        if self.state.try_send((&self.io).into(), &transmit).is_err() {
            metrics::counter!("stoa_srt_packets_dropped_total").increment(1);
        }
    }
}
