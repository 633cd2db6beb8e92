//! The handle's API for the members' addresses.

use std::{collections::BTreeMap, net::SocketAddr};

use proto::id::NodeId;

use super::ClusterHandle;
use crate::{
    location::{Advertised, Location},
    member::{Member, Role},
};

impl ClusterHandle {
    /// Tells the other nodes where this one is. They store what they can confirm.
    pub fn advertise(&self, advertised: Advertised) {
        self.shared.addresses.advertise(advertised);
    }

    /// Sets further addresses, `host:port`, at which members without a link are searched.
    pub fn set_seeds(&self, seeds: Vec<String>) {
        self.shared.addresses.set_seeds(seeds);
    }

    /// Where this node and the linked members are. Those not yet located are missing.
    #[must_use]
    pub fn locations(&self) -> BTreeMap<NodeId, Location> {
        let nodes = self.status().nodes;
        let peers = self.shared.mesh.peers().borrow().clone();
        let mut locations = self.shared.addresses.locations(&peers);
        locations.retain(|node, location| {
            nodes.get(node).is_some_and(|(stored, _)| *stored == location.stored)
        });
        locations
    }

    /// Those that are not yet located and seem to have left their stored IP address, with the
    /// address that they seem to have.
    #[must_use]
    pub fn unconfirmed_addresses(&self) -> BTreeMap<NodeId, String> {
        let Some(quic) = self.quic().filter(|quic| quic.address().is_some()) else {
            return BTreeMap::new();
        };
        let status = self.status();
        let locations = self.locations();

        let unconfirmed = |(node, (stored, _)): (&NodeId, &(Member, Role))| {
            let stored: SocketAddr = stored.address.parse().ok()?;
            let seen = if *node == status.node {
                self.shared.addresses.advertised()?.member.address.parse().ok()?
            } else {
                quic.remote_address(*node)?
            };
            (seen != stored && !locations.contains_key(node)).then(|| (*node, seen.to_string()))
        };
        status.nodes.iter().filter_map(unconfirmed).collect()
    }
}
