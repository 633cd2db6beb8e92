//! For how long other nodes have been out of reach.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use mesh::Mesh;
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
    /// It is down, and a new node has come since.
    GivenUp,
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
            if links.get(node) != Some(&Link::Up) {
                links.insert(*node, Link::GivenUp);
            }
        }
    }

    /// Zero while another node is linked, and endless for one that is given up.
    pub(crate) fn absence(&self, node: NodeId) -> Duration {
        match self.links.lock().get(&node) {
            None => self.started_at.elapsed(),
            Some(Link::Up) => Duration::ZERO,
            Some(Link::BrokeAt(broke_at)) => broke_at.elapsed(),
            Some(Link::GivenUp) => Duration::MAX,
        }
    }
}
