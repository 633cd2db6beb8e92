//! The agreement of two nodes on a relay version and on addresses.

use std::net::{IpAddr, SocketAddr};

use sfu_shard::{
    ShardHandle,
    api::{RELAY_VERSION, RELAY_VERSION_MIN},
};

use super::wire::{Hello, ShardAddresses};

/// Addresses that are tried for one shard.
const CANDIDATES_MAX: usize = 8;

/// Media addresses of other nodes: each as clients are given it, and as this node reaches it.
pub type MediaAddresses = Vec<(SocketAddr, SocketAddr)>;

impl Hello {
    /// This node's introduction, without a secret.
    pub(super) fn new(shards: &[ShardHandle], announced: &[IpAddr], relay: &[SocketAddr]) -> Self {
        let addresses = |shard: &ShardHandle| {
            let with_port = |ip: &IpAddr| SocketAddr::new(*ip, shard.udp.port()).to_string();
            ShardAddresses {
                bound: shard.udp.to_string(),
                announced: announced.iter().map(with_port).collect(),
                relay: relay.get(usize::from(shard.shard.0)).map(ToString::to_string),
            }
        };
        Self {
            version: RELAY_VERSION.into(),
            version_min: RELAY_VERSION_MIN.into(),
            secret: Vec::new(),
            shards: shards.iter().map(addresses).collect(),
        }
    }

    /// The newest version that both nodes speak.
    pub(super) fn common_version(&self, other: &Self) -> Option<u8> {
        let version = self.version.min(other.version);
        u8::try_from(version).ok().filter(|_| version >= self.version_min.max(other.version_min))
    }
}

impl ShardAddresses {
    /// The addresses to try, the most direct first. `mesh_ip` is where the mesh reaches the node.
    pub(super) fn candidates(&self, mesh_ip: Option<IpAddr>) -> Vec<SocketAddr> {
        if let Some(relay) = self.relay.as_ref().and_then(|relay| relay.parse().ok()) {
            return vec![relay];
        }
        let mut candidates: Vec<SocketAddr> = self.direct(mesh_ip).into_iter().collect();
        for address in self.announced(mesh_ip) {
            if !candidates.contains(&address) && candidates.len() < CANDIDATES_MAX {
                candidates.push(address);
            }
        }
        candidates
    }

    pub(super) fn media_addresses(&self, mesh_ip: Option<IpAddr>) -> MediaAddresses {
        let direct = self.direct(mesh_ip);
        self.announced(mesh_ip).map(|announced| (announced, direct.unwrap_or(announced))).collect()
    }

    /// Many networks do not route from inside to a public address, so this one is preferred.
    fn direct(&self, mesh_ip: Option<IpAddr>) -> Option<SocketAddr> {
        let bound: SocketAddr = self.bound.parse().ok()?;
        if !bound.ip().is_unspecified() {
            return Some(bound);
        }
        // `::` listens in both families.
        let ip = mesh_ip.filter(|ip| ip.is_ipv4() || bound.is_ipv6())?;
        Some(SocketAddr::new(ip, bound.port()))
    }

    /// Leaves out the loopback addresses of another machine.
    fn announced(&self, mesh_ip: Option<IpAddr>) -> impl Iterator<Item = SocketAddr> {
        let is_local = mesh_ip.is_none_or(|ip| ip.is_loopback());
        let all = self.announced.iter().filter_map(|address| address.parse::<SocketAddr>().ok());
        all.filter(move |address| is_local || !address.ip().is_loopback())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_nodes_speak_the_newest_version_that_both_know() {
        let hello = |version_min, version| Hello { version, version_min, ..Hello::default() };
        assert_eq!(hello(1, 2).common_version(&hello(2, 4)), Some(2));
        assert_eq!(hello(2, 4).common_version(&hello(1, 2)), Some(2));
        assert_eq!(hello(1, 2).common_version(&hello(3, 4)), None);
    }

    #[test]
    fn a_node_behind_nat_is_tried_at_its_mesh_address_first_unless_configured() {
        let at = |address: &str| address.parse::<SocketAddr>().unwrap();
        let (private, public) = (at("10.0.0.2:7882"), at("203.0.113.2:7882"));
        let mut shard = ShardAddresses {
            bound: "0.0.0.0:7882".into(),
            announced: vec![public.to_string(), "127.0.0.1:7882".into()],
            relay: None,
        };
        assert_eq!(shard.candidates(Some(private.ip())), [private, public]);
        shard.bound = "[::]:7882".into();
        assert_eq!(shard.candidates(Some(private.ip())), [private, public]);
        shard.relay = Some("10.1.0.2:9000".into());
        assert_eq!(shard.candidates(Some(private.ip())), [at("10.1.0.2:9000")]);
        assert_eq!(shard.media_addresses(Some(private.ip())), [(public, private)]);
    }
}
