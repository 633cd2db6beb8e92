//! The reasons for work on one collection, and how far that work is.

use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
    time::Duration,
};

use parking_lot::Mutex;
use state_cluster::objects::ObjectId;
use tokio::{sync::Notify, time::Instant};

/// Objects that wait for a check of their own. With more, all are swept.
const SUSPECTS_MAX: usize = 4_096;

/// What is to be done for one collection on this node.
#[derive(Default)]
pub(crate) struct Agenda {
    work: Mutex<Work>,
    event: Notify,
}

#[derive(Default)]
struct Work {
    /// Counts the requests for a sweep. The first is made when the collection is first used.
    requests: u64,
    /// The last request after which disk and rows were compared.
    compared: u64,
    /// The last request whose comparison operators wait for.
    awaited: u64,
    suspects: BTreeSet<ObjectId>,
    /// Whether objects lack copies for lack of nodes in reach.
    wants_nodes: bool,
    /// Objects whose rows list this node, although it has no sound copy. Bounded by one sweep's
    /// work.
    missing: BTreeSet<ObjectId>,
    /// Objects that their bucket turned out not to have; at most [`SUSPECTS_MAX`].
    not_in_bucket: BTreeSet<ObjectId>,
    /// Objects of which their bucket has sent wrong bytes. Bounded likewise.
    damaged_in_bucket: BTreeSet<ObjectId>,
    /// Since when this node's copy of each object has been spare. Bounded likewise.
    spares: BTreeMap<ObjectId, Instant>,
}

impl Agenda {
    /// Notes that the log has changed some objects.
    pub(crate) fn on_event(&self) {
        self.event.notify_one();
    }

    pub(crate) async fn until_event(&self) {
        self.event.notified().await;
    }

    pub(crate) fn request_sweep(&self) {
        self.work.lock().requests += 1;
    }

    /// Asks for the first sweep. Until it has compared disk and rows, the node is checking.
    pub(crate) fn begin(&self) {
        let mut work = self.work.lock();
        work.requests += 1;
        work.awaited = work.requests;
    }

    /// As [`Self::begin`], for a collection that has begun.
    pub(crate) fn request_check(&self) {
        if self.has_begun() {
            self.begin();
        }
    }

    pub(crate) fn has_begun(&self) -> bool {
        self.work.lock().awaited > 0
    }

    /// Asks for a check of this node's copy of one object, by its checksums.
    pub(crate) fn suspect(&self, id: &ObjectId) {
        let mut work = self.work.lock();
        if work.suspects.len() < SUSPECTS_MAX {
            work.suspects.insert(id.clone());
        } else {
            work.requests += 1;
        }
    }

    /// Asks for a sweep when other nodes come into reach.
    pub(crate) fn wait_for_nodes(&self) {
        self.work.lock().wants_nodes = true;
    }

    pub(crate) fn wants_nodes(&self) -> bool {
        self.work.lock().wants_nodes
    }

    pub(crate) fn requests(&self) -> u64 {
        self.work.lock().requests
    }

    pub(crate) fn take_suspects(&self) -> BTreeSet<ObjectId> {
        mem::take(&mut self.work.lock().suspects)
    }

    /// A sweep begins, and finds out afresh whether nodes are wanted.
    pub(crate) fn on_sweep(&self) {
        self.work.lock().wants_nodes = false;
    }

    /// A sweep that began after `request` has compared disk and rows.
    pub(crate) fn on_compared(
        &self,
        request: u64,
        missing: BTreeSet<ObjectId>,
        spares: &BTreeSet<ObjectId>,
    ) {
        let mut work = self.work.lock();
        work.compared = request;
        work.missing = missing;
        work.spares.retain(|id, _| spares.contains(id));
    }

    pub(crate) fn set_missing(&self, id: &ObjectId, is_missing: bool) {
        let mut work = self.work.lock();
        if is_missing {
            work.missing.insert(id.clone());
        } else {
            work.missing.remove(id);
        }
    }

    /// Notes what the bucket said of an object.
    pub(crate) fn set_in_bucket(&self, id: &ObjectId, is_there: bool) {
        let mut work = self.work.lock();
        if is_there {
            work.not_in_bucket.remove(id);
        } else if work.not_in_bucket.len() < SUSPECTS_MAX {
            work.not_in_bucket.insert(id.clone());
        }
    }

    pub(crate) fn not_in_bucket(&self) -> BTreeSet<ObjectId> {
        self.work.lock().not_in_bucket.clone()
    }

    pub(crate) fn set_damaged_in_bucket(&self, id: &ObjectId, is_damaged: bool) {
        let mut work = self.work.lock();
        if !is_damaged {
            work.damaged_in_bucket.remove(id);
        } else if work.damaged_in_bucket.len() < SUSPECTS_MAX {
            work.damaged_in_bucket.insert(id.clone());
        }
    }

    pub(crate) fn damaged_in_bucket(&self) -> BTreeSet<ObjectId> {
        self.work.lock().damaged_in_bucket.clone()
    }

    /// For how long this node's copy of an object has been spare.
    pub(crate) fn spare_for(&self, id: &ObjectId) -> Duration {
        self.work.lock().spares.entry(id.clone()).or_insert_with(Instant::now).elapsed()
    }

    pub(crate) fn forget_spare(&self, id: &ObjectId) {
        self.work.lock().spares.remove(id);
    }

    /// Whether the rows may list copies of this node that it has not looked for yet.
    pub(crate) fn is_checking(&self) -> bool {
        let work = self.work.lock();
        work.compared < work.awaited
    }

    /// The number of listed copies that this node knows it lacks.
    pub(crate) fn missing(&self) -> u64 {
        self.work.lock().missing.len() as u64
    }
}
