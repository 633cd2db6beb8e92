//! The allowed peers: the cluster's media ports, less the denied networks.

use std::{
    collections::BTreeMap,
    net::{IpAddr, SocketAddr},
};

use ipnet::IpNet;

use super::refusal::Refusal;

/// A media port: its announced address, and the target at which this node reaches it. They differ
/// behind NAT, where a node often cannot reach public addresses of its own network.
pub type Route = (SocketAddr, SocketAddr);

/// Targets by announced address.
#[derive(Clone, Debug, Default)]
pub struct Peers(BTreeMap<SocketAddr, SocketAddr>);

impl Peers {
    /// The `routes` with neither end in a `denied` network. A target of another address family is
    /// out of a relay socket's reach, so the announced address replaces it.
    pub fn new(routes: impl IntoIterator<Item = Route>, denied: &[IpNet]) -> Self {
        let allows = |address: &SocketAddr| !denied.iter().any(|net| net.contains(&address.ip()));
        let routes = routes.into_iter().map(|(announced, target)| {
            let target = SocketAddr::new(target.ip().to_canonical(), target.port());
            (announced, if announced.is_ipv4() == target.is_ipv4() { target } else { announced })
        });
        Self(routes.filter(|(announced, target)| allows(announced) && allows(target)).collect())
    }

    pub(super) fn target(&self, announced: SocketAddr) -> Result<SocketAddr, Refusal> {
        self.0.get(&announced).copied().ok_or(Refusal::Peer)
    }

    /// The announced addresses of one host, with their targets.
    pub(super) fn at(&self, ip: IpAddr) -> impl Iterator<Item = (&SocketAddr, &SocketAddr)> {
        self.0.range(SocketAddr::new(ip, 0)..=SocketAddr::new(ip, u16::MAX))
    }
}
