//! Nodes that greet and then do nothing, as one does whose disk hangs.

use std::{collections::BTreeMap, time::Duration};

use parking_lot::Mutex;
use proto::id::NodeId;
use tokio::time::{Instant, sleep_until};

/// After this long without a sign of work, the next node is asked too. A shorter time makes spare
/// copies on busy disks.
pub(crate) const STALLED_AFTER: Duration = Duration::from_secs(3);
/// A node that has stalled is asked last for this long.
const ASKED_LAST_FOR: Duration = Duration::from_secs(30);

/// When each node stalled last. Bounded by the number of nodes.
#[derive(Default)]
pub(crate) struct Stalls(Mutex<BTreeMap<NodeId, Instant>>);

impl Stalls {
    pub(crate) fn note(&self, nodes: &[NodeId]) {
        self.0.lock().extend(nodes.iter().map(|node| (*node, Instant::now())));
    }

    pub(crate) fn forget(&self, node: NodeId) {
        self.0.lock().remove(&node);
    }

    /// Moves those that stalled lately to the end, and keeps the order otherwise.
    pub(crate) fn ask_last(&self, nodes: &mut [NodeId]) {
        let mut stalls = self.0.lock();
        stalls.retain(|_, at| at.elapsed() < ASKED_LAST_FOR);
        nodes.sort_by_key(|node| stalls.contains_key(node));
    }
}

/// How long nodes that were asked may give no sign of work.
#[derive(Clone, Copy)]
pub(crate) struct Patience<'a> {
    /// The time for the last of them, after which the request fails.
    pub(crate) silence_max: Duration,
    /// When a node last showed that it works on the request.
    pub(crate) heard_at: &'a (dyn Fn(NodeId) -> Option<Instant> + Sync),
}

impl Patience<'_> {
    /// Ends when none of `nodes` has been heard for `silence`, from now on.
    pub(crate) async fn until_silent(self, nodes: &[NodeId], silence: Duration) {
        let mut since = Instant::now();
        loop {
            sleep_until(since + silence).await;
            match nodes.iter().copied().filter_map(self.heard_at).max() {
                Some(heard_at) if heard_at > since => since = heard_at,
                _ => return,
            }
        }
    }
}
