//! For how long other nodes have been out of reach.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use cluster_mesh::Mesh;
use parking_lot::Mutex;
use proto::id::NodeId;
use tokio::time::Instant;

/// This node's view. A node that it has never seen is absent since this one started.
pub(crate) struct Presence {
    started_at: Instant,
    links: Mutex<BTreeMap<NodeId, Link>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Link {
    Up,
    BrokeAt(Instant),
    /// It broke then, and a new node has come since.
    GivenUp(Instant),
}

impl Presence {
    pub(crate) fn new() -> Self {
        Self { started_at: Instant::now(), links: Mutex::default() }
    }

    /// Follows the links until the mesh ends.
    pub(crate) async fn follow(&self, mesh: &Mesh) {
        let mut peers = mesh.peers();
        peers.mark_changed();
        while peers.changed().await.is_ok() {
            let linked = peers.borrow_and_update();
            let mut links = self.links.lock();
            for link in links.values_mut().filter(|link| **link == Link::Up) {
                *link = Link::BrokeAt(Instant::now());
            }
            links.extend(linked.keys().map(|node| (*node, Link::Up)));
        }
    }

    /// Takes those of `nodes` that have no link for gone, until they have one again.
    pub(crate) fn give_up_on(&self, nodes: &BTreeSet<NodeId>) {
        let mut links = self.links.lock();
        for node in nodes {
            let link = links.entry(*node).or_insert(Link::BrokeAt(self.started_at));
            if let Link::BrokeAt(broke_at) = *link {
                *link = Link::GivenUp(broke_at);
            }
        }
    }

    /// Whether another node's copies are to be made again.
    pub(crate) fn is_lost(&self, node: NodeId, lost_after: Duration) -> bool {
        let is_given_up = matches!(self.links.lock().get(&node), Some(Link::GivenUp(_)));
        is_given_up || self.absence(node) >= lost_after
    }

    /// Zero while another node is linked.
    pub(crate) fn absence(&self, node: NodeId) -> Duration {
        match self.links.lock().get(&node) {
            None => self.started_at.elapsed(),
            Some(Link::Up) => Duration::ZERO,
            Some(Link::BrokeAt(broke_at) | Link::GivenUp(broke_at)) => broke_at.elapsed(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_node_that_is_given_up_loses_its_copies_at_once_and_its_uploads_no_sooner() {
        let presence = Presence::new();
        tokio::time::advance(Duration::from_secs(3)).await;
        presence.give_up_on(&[NodeId(2)].into());

        let lost_after = Duration::from_mins(10);
        assert!(presence.is_lost(NodeId(2), lost_after));
        assert!(!presence.is_lost(NodeId(3), lost_after));
        assert_eq!(presence.absence(NodeId(2)), Duration::from_secs(3));
    }
}
