//! The copies that other nodes are taking from this one. They fetch piece by piece, so their
//! requests show whether they make progress, whichever release they run.

use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
};

use parking_lot::Mutex;
use proto::id::NodeId;
use state_cluster::objects::ObjectId;
use tokio::time::Instant;

/// When each node last asked for a piece of one object.
pub(crate) type Fetches = Mutex<BTreeMap<NodeId, Instant>>;

/// The objects that are being copied. Their number is bounded by that of uploads and repairs.
#[derive(Default)]
pub(crate) struct Transfers(Mutex<BTreeMap<ObjectId, Weak<Fetches>>>);

impl Transfers {
    /// Follows the fetches of an object until the result is dropped.
    pub(crate) fn follow(&self, id: &ObjectId) -> Arc<Fetches> {
        let mut transfers = self.0.lock();
        transfers.retain(|_, fetches| fetches.strong_count() > 0);

        let fetches = transfers.get(id).and_then(Weak::upgrade).unwrap_or_default();
        transfers.insert(id.clone(), Arc::downgrade(&fetches));
        fetches
    }

    /// Notes that a node asks for a piece, and says whether the object is being copied.
    pub(crate) fn on_fetch(&self, id: &ObjectId, by: NodeId) -> bool {
        let Some(fetches) = self.0.lock().get(id).and_then(Weak::upgrade) else { return false };
        fetches.lock().insert(by, Instant::now());
        true
    }
}
