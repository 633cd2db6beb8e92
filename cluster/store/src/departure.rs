//! Handing a node's copies over before it is removed.
//!
//! That a node is leaving is no row. The node that was asked to remove it repeats the notice to all
//! others, so a removal that is given up leaves nothing behind. Meanwhile the leaving node's copies
//! do not count, and the usual repair replaces them.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    sync::Arc,
    time::Duration,
};

use parking_lot::Mutex;
use proto::{error::NodeError, id::NodeId};
use tokio::{
    sync::watch,
    time::{Instant, timeout},
};

use crate::{
    Failure, LocalNode, NodeReport, Operation, Store,
    census::{Amount, Census, view_among},
    peers::{self, StoreRequest},
};

/// How long a notice holds.
const NOTICE_FOR: Duration = Duration::from_secs(30);
/// The time for a node to hear of its own removal.
const ANNOUNCED_WITHIN: Duration = Duration::from_secs(2);
/// An older failure is not given as the reason why a hand-over is slow.
const FAILURE_TELLS_FOR: Duration = Duration::from_mins(1);

/// The removals that this node knows of, and what its own must wait for.
#[derive(Default)]
pub(crate) struct Departures {
    /// Until when each node counts as leaving.
    notices: Mutex<BTreeMap<NodeId, Instant>>,
    /// Whether this node has heard that it is removed in a moment.
    pub(crate) removal: watch::Sender<bool>,
    /// Finished recordings that are not in the store yet.
    pub(crate) unsaved: Holds,
    /// Objects with one copy, whose rows are being committed, and growing files without a mirror.
    pub(crate) writing: Holds,
}

/// Counts [`RemovalHold`]s, each of which is a further owner of it.
#[derive(Default)]
pub(crate) struct Holds(Arc<()>);

/// While it exists, a removal of this node waits: for a file that only this node has, and that has
/// no row yet.
#[derive(Debug)]
pub struct RemovalHold {
    _counted: Arc<()>,
}

/// How far the hand-over of a node's copies is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HandOver {
    /// The other members have all that it holds.
    Complete,
    /// Work is going on.
    InProgress(String),
    /// It cannot be completed as the cluster is.
    Impossible(String),
}

impl Departures {
    pub(crate) fn leaving(&self) -> BTreeSet<NodeId> {
        let mut notices = self.notices.lock();
        notices.retain(|_, until| *until > Instant::now());
        notices.keys().copied().collect()
    }
}

impl Holds {
    pub(crate) fn take(&self) -> RemovalHold {
        RemovalHold { _counted: Arc::clone(&self.0) }
    }

    pub(crate) fn count(&self) -> u64 {
        Arc::strong_count(&self.0) as u64 - 1
    }
}

impl Store {
    /// Counts a finished recording that is not in the store yet, until the result is dropped. The
    /// status warns of it, and a removal of this node waits.
    #[must_use]
    pub fn hold_removal(&self) -> RemovalHold {
        self.0.node.departures.unsaved.take()
    }

    /// Makes a removal of this node wait for a growing file that only it has, until the result is
    /// dropped. The status does not warn of it, because a single node records without a mirror.
    #[must_use]
    pub fn hold_removal_while_writing(&self) -> RemovalHold {
        self.0.node.departures.writing.take()
    }

    /// Has the `answering` nodes replace the copies of a member, and says how far they are. They go
    /// on for half a minute after the last call.
    ///
    /// # Errors
    /// The log does not answer.
    pub async fn hand_over(
        &self,
        node: NodeId,
        answering: &BTreeSet<NodeId>,
    ) -> Result<HandOver, NodeError> {
        // Reports come first: what has left them is in the rows afterwards.
        let reports = self.ask_all(answering, &StoreRequest::Leaving(node)).await;
        let log = &self.0.node.log;
        log.linearizable().await?;
        let census = Census::take(log).await?;

        let remainder = self.remainder(&census, node, answering, &reports);
        if let Some(obstacle) = remainder.obstacle(node) {
            return Ok(HandOver::Impossible(obstacle));
        }

        let left = remainder.movable;
        if left.objects > 0 {
            let mut progress = format!("{left} of node {} still need a copy elsewhere", node.0);
            if let Some((at, failure)) = self.latest_copy_failure(&reports) {
                progress += &format!("; a copy by node {} failed: {}", at.0, failure.reason);
            }
            if let Some(silent) = answering.iter().find(|other| !reports.contains_key(*other)) {
                progress += &format!("; node {} does not report", silent.0);
            }
            return Ok(HandOver::InProgress(progress));
        }

        // Only its report tells of files without a row.
        if answering.contains(&node) && !reports.contains_key(&node) {
            let progress = format!("node {} has not yet said what only it has", node.0);
            return Ok(HandOver::InProgress(progress));
        }

        Ok(unsettled(node, &reports).map_or(HandOver::Complete, HandOver::InProgress))
    }

    /// Lets a node know that it is removed in a moment, or that this was refused. A removed node
    /// gets no further entry of the log, so it could not find out afterwards.
    pub async fn announce_removal(&self, node: NodeId, is_removing: bool) {
        let request = StoreRequest::Removing(is_removing);
        if node == self.0.node.id {
            self.handle(&request).await;
        } else if self.0.node.log.reachable().contains(&node) {
            let _is_dead =
                timeout(ANNOUNCED_WITHIN, peers::ask(&self.0.node.peers, node, &request)).await;
        }
    }

    /// Calls `set_leaving` when this node's removal is announced or called off. Never ends.
    pub async fn follow_removal(self, set_leaving: impl Fn(bool) + Send) {
        let LocalNode { id, log, departures, .. } = &*self.0.node;
        let mut removal = departures.removal.subscribe();

        loop {
            let is_removing = *removal.borrow_and_update();
            set_leaving(is_removing);
            if !is_removing {
                // The sender is `self`.
                let _changed = removal.changed().await;
            } else if timeout(NOTICE_FOR, removal.changed()).await.is_err()
                && log.has_leader()
                && log.members().contains(id)
            {
                // The node that announced it has died before it could remove this one.
                departures.removal.send_replace(false);
            }
        }
    }

    pub(crate) fn on_leaving(&self, node: NodeId) {
        let departures = &self.0.node.departures;
        let is_new = !departures.leaving().contains(&node);
        departures.notices.lock().insert(node, Instant::now() + NOTICE_FOR);

        // The remaining copies must be there before the leaving ones are given up.
        if is_new {
            self.volumes().into_iter().for_each(|volume| volume.agenda.request_check());
        }
    }

    fn remainder(
        &self,
        census: &Census,
        node: NodeId,
        answering: &BTreeSet<NodeId>,
        reports: &BTreeMap<NodeId, NodeReport>,
    ) -> Remainder {
        let mut remainder = Remainder::default();
        for (collection, listed, amount) in census.on_node(node) {
            let view = view_among(self.volume(collection), answering);
            // Its holders verify their copies before they take the node off the rows.
            if view.has_enough(listed) {
                remainder.movable.add(amount);
                continue;
            }

            let has_room = |target: &NodeId| amount.fits(collection, reports.get(target));
            let mut targets = view.reachable.iter().filter(|target| view.stays(**target));

            if !listed.iter().any(|holder| view.reachable.contains(holder)) {
                remainder.out_of_reach.add(amount);
            } else if !targets.any(|target| !listed.contains(target) && has_room(target)) {
                remainder.without_target.add(amount);
            } else {
                remainder.movable.add(amount);
            }
        }
        remainder
    }

    pub(crate) fn latest_copy_failure<'r>(
        &self,
        reports: &'r BTreeMap<NodeId, NodeReport>,
    ) -> Option<(NodeId, &'r Failure)> {
        let now = self.0.node.log.now();
        let all = reports
            .iter()
            .flat_map(|(node, report)| report.failures.iter().map(move |failure| (*node, failure)));
        all.filter(|(_, failure)| failure.operation == Operation::Copy)
            .filter(|(_, failure)| now.since(failure.at) < FAILURE_TELLS_FOR)
            .max_by_key(|(_, failure)| failure.at)
    }
}

/// The objects of a leaving node that are not handed over.
#[derive(Default)]
struct Remainder {
    /// No node in reach has them.
    out_of_reach: Amount,
    /// No node in reach can take them.
    without_target: Amount,
    movable: Amount,
}

impl Remainder {
    /// What can be moved is moved first, so that a forced removal loses as little as possible.
    fn obstacle(&self, node: NodeId) -> Option<String> {
        let node = node.0;
        if self.movable.objects > 0 {
            None
        } else if self.out_of_reach.objects > 0 {
            Some(format!(
                "{} of node {node} are on no node in reach; start a node that has them",
                self.out_of_reach
            ))
        } else if self.without_target.objects > 0 {
            Some(format!(
                "{} of node {node} need a copy elsewhere, and no other member is in reach with room for it; start or add a node, or free disk space",
                self.without_target
            ))
        } else {
            None
        }
    }
}

/// What a removal waits for although the rows are in order.
fn unsettled(leaving: NodeId, reports: &BTreeMap<NodeId, NodeReport>) -> Option<String> {
    reports.iter().find_map(|(node, report)| match (*node == leaving, report) {
        (true, NodeReport { unsaved: 1.., .. }) => {
            Some(format!("node {} has recordings that are not in the store yet", node.0))
        }
        (true, NodeReport { writing: writing @ 1.., .. }) => {
            Some(format!("node {} is storing {writing} new objects", node.0))
        }
        // It cannot finish a check, and a disk that hangs is a good reason to remove it.
        (true, NodeReport { stands_aside, .. }) if !stands_aside.is_empty() => None,
        (_, NodeReport { checking: true, .. }) => {
            Some(format!("node {} is checking that it has its copies", node.0))
        }
        (false, NodeReport { missing: missing @ 1.., .. }) => {
            Some(format!("node {} is fetching {missing} copies that it lacks", node.0))
        }
        _ => None,
    })
}

impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} stored objects ({} MB)", self.objects, self.bytes.div_ceil(1_000_000))
    }
}
