//! How much repair a node waits for, whether it may, and for how long. Pure.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    time::Duration,
};

use proto::id::NodeId;
use state_cluster::objects::Collection;
use tokio::time::Instant;

use crate::{NodeReport, census::Amount, placement::ClusterView};

/// Repair has stalled if it completes no object for so long. Nodes that were not told to give up on
/// a member do so after ten minutes, and repair retries within five.
const STALLED_AFTER: Duration = Duration::from_mins(15);
/// The remaining bytes extend that time at this rate, because one object may be huge.
const SLOW_BYTES_PER_S: u64 = 10_000_000;

/// The repair that can be done now.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Backlog {
    /// Objects whose rows list too few holders.
    lacking: Amount,
    /// Listed copies that their nodes have not looked for yet, or are fetching again.
    unconfirmed: u64,
}

impl Backlog {
    /// Adds those objects of a collection that lack a copy and can get one. Each of the `groups`
    /// lies on the same nodes.
    pub(super) fn add_lacking<'c>(
        &mut self,
        collection: Collection,
        mut view: ClusterView,
        groups: impl Iterator<Item = (&'c [NodeId], Amount)>,
        reports: &BTreeMap<NodeId, NodeReport>,
    ) {
        // While `storage.copies` is raised node by node, the other holders make no further copy.
        let configured = reports.values().filter_map(|report| report.copies.get(&collection));
        view.copies = configured.copied().fold(view.copies, usize::min);

        for (listed, amount) in groups {
            // A holder that stands aside is awaited, because a disk often hangs only for a moment.
            let has_room = |target: NodeId| {
                let report = reports.get(&target);
                amount.fits(collection, report) && report.is_none_or(is_sound)
            };
            if view.can_gain_a_copy(listed, has_room) {
                self.lacking.add(amount);
            }
        }
    }

    /// Adds the copies that a node, which `listed` rows name, cannot vouch for yet.
    pub(super) fn add_unconfirmed(&mut self, report: &NodeReport, listed: u64) {
        if is_sound(report) {
            self.unconfirmed += if report.checking { listed } else { report.missing };
        }
    }

    pub(super) const fn objects(&self) -> u64 {
        self.lacking.objects + self.unconfirmed
    }
}

impl fmt::Display for Backlog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.lacking.objects > 0 {
            write!(f, "{} still need a copy", self.lacking)
        } else {
            write!(f, "{} copies of stored objects are being checked or fetched", self.unconfirmed)
        }
    }
}

/// Whether another node `in_reach` would serve if this one waited, and at most half would wait. Of
/// nodes that start together, those with the highest ids wait: so one does, and new ones first.
pub(super) fn may_wait(
    own: NodeId,
    in_reach: &BTreeSet<NodeId>,
    reports: &BTreeMap<NodeId, NodeReport>,
) -> bool {
    let waits = |node: &NodeId| {
        *node == own
            || (*node > own && reports.get(node).is_some_and(|report| report.awaits.is_some()))
    };
    let (waiting, others): (Vec<NodeId>, Vec<NodeId>) = in_reach.iter().copied().partition(waits);

    waiting.len() <= others.len()
        && others.iter().any(|node| reports.get(node).is_none_or(is_sound))
}

fn is_sound(report: &NodeReport) -> bool {
    report.stands_aside.is_empty()
}

/// Tells slow repair from repair that has stalled.
pub(super) struct Patience {
    objects: u64,
    shrunk_at: Instant,
}

impl Patience {
    pub(super) const fn new(now: Instant) -> Self {
        Self { objects: u64::MAX, shrunk_at: now }
    }

    pub(super) fn is_over(&mut self, backlog: &Backlog, now: Instant) -> bool {
        if backlog.objects() < self.objects {
            self.shrunk_at = now;
        }
        self.objects = backlog.objects();

        let transfer = Duration::from_secs(backlog.lacking.bytes / SLOW_BYTES_PER_S);
        now.duration_since(self.shrunk_at) >= STALLED_AFTER + transfer
    }
}
