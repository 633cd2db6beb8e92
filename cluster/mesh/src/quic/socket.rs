//! The UDP socket below a node's links.

use std::{
    io,
    net::{SocketAddr, UdpSocket},
};

use quinn::{Endpoint, EndpointConfig, ServerConfig, udp::UdpSocketState};

/// A group of log entries arrives as one burst, and Linux's default of 208 KiB holds only about a
/// hundred packets. A much larger buffer would let a snapshot delay the heartbeats.
const RECEIVE_BUFFER_BYTES: usize = 1 << 20;

/// As [`Endpoint::server`], with a larger receive buffer.
pub(super) fn endpoint(server: ServerConfig, address: SocketAddr) -> io::Result<Endpoint> {
    let socket = UdpSocket::bind(address)?;
    let state = UdpSocketState::new((&socket).into())?;
    // The kernel grants what it is configured to. With less, more packets are sent twice.
    let _refused = state.set_recv_buffer_size((&socket).into(), RECEIVE_BUFFER_BYTES);

    let runtime = quinn::default_runtime().ok_or_else(|| io::Error::other("no async runtime"))?;
    Endpoint::new(EndpointConfig::default(), Some(server), socket, runtime)
}
