//! The UDP socket of an allocation, and the routes from it to this node's media ports.

use std::{
    io::{self, ErrorKind},
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket},
};

use metrics::{Counter, Gauge};
use platform_runtime::descriptors;
use socket2::SockRef;

use super::{Shared, count};
use crate::protocol::{Family, Refusal, Route, framing::MESSAGE_BYTES_MAX};

/// Room for the key frames that a new subscriber gets at once.
const RECEIVE_BUFFER_BYTES: usize = 1 << 20;

pub(super) struct RelaySocket {
    /// The relayed address that the client is told.
    pub(super) address: SocketAddr,
    pub(super) bytes_out: Counter,
    bytes_in: Counter,
    allocations: Gauge,
    socket: tokio::net::UdpSocket,
}

impl RelaySocket {
    /// Binds a random free port. Browsers request no family, and get IPv4 if the node has it.
    pub(super) fn open(
        Shared { config, host, .. }: &Shared,
        family: Option<Family>,
        transport: &'static str,
    ) -> Result<Self, Refusal> {
        let v4 = host.announced.iter().find(|ip| ip.is_ipv4() && family != Some(Family::V6));
        let v6 = host.announced.iter().find(|ip| ip.is_ipv6() && family != Some(Family::V4));
        let announced = *v4.or(v6).ok_or(Refusal::Family)?;
        let ip = if host.bind.is_unspecified() { unspecified(announced) } else { host.bind };
        let socket = bind(ip, config.relay_port_min, config.relay_port_max);
        let (socket, port) = socket.map_err(|_| Refusal::Capacity)?;
        if !descriptors::admits(&socket, "TURN allocation") {
            return Err(Refusal::Capacity);
        }

        let allocations = metrics::gauge!("stoa_turn_allocations", "transport" => transport);
        allocations.increment(1);
        let [bytes_in, bytes_out] = ["in", "out"]
            .map(|way| metrics::counter!("stoa_turn_relayed_bytes_total", "direction" => way));
        let address = SocketAddr::new(announced, port);
        Ok(Self { address, bytes_out, bytes_in, allocations, socket })
    }

    /// Sends without waiting, and without tokio's readiness, which a new socket lacks.
    pub(super) fn send(&self, payload: &[u8], target: SocketAddr) {
        match SockRef::from(&self.socket).send_to(payload, &target.into()) {
            Ok(sent) => self.bytes_in.increment(sent as u64),
            Err(_) => count(Refusal::QueueFull),
        }
    }

    pub(super) async fn receive(
        &self,
        buffer: &mut [u8; MESSAGE_BYTES_MAX],
    ) -> io::Result<(usize, SocketAddr)> {
        self.socket.recv_from(buffer).await
    }
}

impl Drop for RelaySocket {
    fn drop(&mut self) {
        self.allocations.decrement(1);
    }
}

fn bind(ip: IpAddr, min: u16, max: u16) -> io::Result<(tokio::net::UdpSocket, u16)> {
    let start = rand::random_range(min..=max);
    for port in (start..=max).chain(min..start) {
        let socket = match UdpSocket::bind((ip, port)) {
            Err(error) if error.kind() == ErrorKind::AddrInUse => continue,
            result => result?,
        };
        socket.set_nonblocking(true)?;
        SockRef::from(&socket).set_recv_buffer_size(RECEIVE_BUFFER_BYTES)?;
        let port = socket.local_addr()?.port();
        return Ok((socket.try_into()?, port));
    }
    Err(ErrorKind::AddrInUse.into())
}

fn unspecified(like: IpAddr) -> IpAddr {
    if like.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() }
}

/// The routes to this node's media sockets, which are `bound` and known to clients as `announced`.
#[must_use]
pub fn local_routes(announced: &[IpAddr], bound: &[SocketAddr]) -> Vec<Route> {
    let route = |ip: IpAddr, bound: SocketAddr| {
        let peer = SocketAddr::new(ip, bound.port());
        if !bound.ip().is_unspecified() {
            return (peer, bound);
        }
        (peer, SocketAddr::new(source_towards(peer).unwrap_or(ip), bound.port()))
    };
    announced.iter().flat_map(|ip| bound.iter().map(|bound| route(*ip, *bound))).collect()
}

/// The local address that the routing table picks: `peer` itself, or the private one behind NAT.
/// Connecting a UDP socket sends nothing.
fn source_towards(peer: SocketAddr) -> io::Result<IpAddr> {
    let socket = UdpSocket::bind((unspecified(peer.ip()), 0))?;
    socket.connect(peer)?;
    Ok(socket.local_addr()?.ip())
}
