//! For how long other nodes have been out of reach.

use std::{collections::BTreeMap, time::Duration};

use mesh::Mesh;
use parking_lot::Mutex;
use proto::id::NodeId;
use tokio::time::Instant;

/// This node's view. A node that it has never seen is absent since this one started.
pub(crate) struct Presence {
    started_at: Instant,
    /// When each node's link broke; `None` while it is up.
    left_at: Mutex<BTreeMap<NodeId, Option<Instant>>>,
}

impl Presence {
    pub(crate) fn new() -> Self {
        Self { started_at: Instant::now(), left_at: Mutex::default() }
    }

    /// Follows the links until the mesh ends.
    pub(crate) async fn follow(&self, mesh: &Mesh) {
        let mut peers = mesh.peers();
        peers.mark_changed();
        while peers.changed().await.is_ok() {
            let linked = peers.borrow_and_update();
            let mut left_at = self.left_at.lock();
            for left_at in left_at.values_mut() {
                left_at.get_or_insert_with(Instant::now);
            }
            left_at.extend(linked.keys().map(|node| (*node, None)));
        }
    }

    /// Zero while another node is linked.
    pub(crate) fn absence(&self, node: NodeId) -> Duration {
        let left_at = self.left_at.lock().get(&node).copied().unwrap_or(Some(self.started_at));
        left_at.map_or(Duration::ZERO, |left_at| left_at.elapsed())
    }
}
