//! Where messages come from and go to.

use std::net::{IpAddr, SocketAddr};

/// How SIP is carried.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Transport {
    Udp,
    Tcp,
    Tls,
}

impl Transport {
    /// The transport of this name, in any case.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Udp, Self::Tcp, Self::Tls]
            .into_iter()
            .find(|it| it.name().eq_ignore_ascii_case(name))
    }

    /// Its name in `Via`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Udp => "UDP",
            Self::Tcp => "TCP",
            Self::Tls => "TLS",
        }
    }

    /// The port of an address that names none.
    #[must_use]
    pub const fn default_port(self) -> u16 {
        match self {
            Self::Udp | Self::Tcp => 5060,
            Self::Tls => 5061,
        }
    }
}

/// The way to a peer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Flow {
    pub transport: Transport,
    /// Where datagrams go, or the far end of the connection.
    pub peer: SocketAddr,
    /// Where to connect if there is no such connection; `None`: nowhere.
    pub listener: Option<Listener>,
}

/// A peer that takes connections.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listener {
    pub address: SocketAddr,
    /// The name that its certificate must have.
    pub host: String,
}

/// The addresses that a peer may direct us to: its own, and those that anybody could reach.
#[derive(Clone, Copy, Debug)]
pub struct AddressGuard {
    pub peer: IpAddr,
    pub is_reachable: fn(IpAddr) -> bool,
}

impl AddressGuard {
    /// Whether packets may be sent there.
    #[must_use]
    pub fn allows(&self, address: IpAddr) -> bool {
        address == self.peer || (!address.is_multicast() && (self.is_reachable)(address))
    }
}
