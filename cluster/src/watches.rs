//! Watch channels for the node's applied index, leader and failure state.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use mesh::{RpcClient, Service};
use openraft::async_runtime::watch::WatchReceiver;
use tokio::{
    sync::watch,
    time::{Instant, sleep},
};

use crate::{clock, member::node_id, pending_proposals::Leadership, raft::Raft};

/// A leader without the answer of a majority for this long is cut off: several elections fit into
/// it.
pub(crate) const MAJORITY_WITHIN: Duration = Duration::from_secs(2);
/// A follower asks the leader this often whether a majority follows it.
const ASK_EVERY: Duration = Duration::from_millis(500);
const ANSWER_WITHIN: Duration = Duration::from_secs(1);

/// The latest of everything that changes.
pub(crate) struct ClusterWatches {
    /// The index that was applied last.
    pub(crate) applied: watch::Receiver<Option<u64>>,
    /// The winner of the last known election. A dead leader stays here until another wins.
    pub(crate) leader: watch::Receiver<Option<Leadership>>,
    /// When the leader last said that a majority follows it.
    pub(crate) confirmed: watch::Receiver<Option<Instant>>,
    /// Becomes true when the disk or consensus has failed.
    pub(crate) failed: watch::Receiver<bool>,
    /// How often another leader was seen.
    pub(crate) leader_changes: Arc<AtomicU64>,
}

impl ClusterWatches {
    /// Whether a majority follows the leader that this node knows.
    pub(crate) fn has_leader(&self, me: u64, raft: &Raft) -> bool {
        has_leader(me, raft, *self.leader.borrow(), *self.confirmed.borrow())
    }

    pub(crate) fn leader_changes(&self) -> u64 {
        self.leader_changes.load(Ordering::Relaxed)
    }
}

pub(crate) fn has_leader(
    me: u64,
    raft: &Raft,
    leader: Option<Leadership>,
    confirmed: Option<Instant>,
) -> bool {
    match leader {
        None => false,
        Some(leader) if leader.node == me => leads_a_majority(raft),
        Some(_) => confirmed.is_some_and(|at| clock::instant() < at + MAJORITY_WITHIN),
    }
}

/// Whether a majority answered this node as their leader lately.
fn leads_a_majority(raft: &Raft) -> bool {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    let is_alone = metrics.membership_config.voter_ids().count() == 1;
    is_alone
        || metrics
            .last_quorum_acked
            .as_deref()
            .is_some_and(|acked| openraft::Instant::elapsed(acked) < MAJORITY_WITHIN)
}

/// Asks the leader again and again whether a majority follows it. Its heartbeats do not say so, and
/// one that died is not noticed where no majority is left to elect another.
pub(crate) async fn confirm(
    me: u64,
    links: Arc<RpcClient>,
    mut leader: watch::Receiver<Option<Leadership>>,
    confirmed: watch::Sender<Option<Instant>>,
) {
    loop {
        let known = leader.borrow_and_update().filter(|leader| leader.node != me);
        if let Some(Leadership { node, .. }) = known {
            let asked_at = clock::instant();
            let answer =
                links.call::<Option<u64>>(node_id(node), Service::ReadIndex, &(), ANSWER_WITHIN);
            if matches!(answer.await, Ok(Some(_))) {
                confirmed.send_replace(Some(asked_at));
            }
        }
        tokio::select! {
            () = sleep(ASK_EVERY) => {}
            changed = leader.changed() => if changed.is_err() { return },
        }
    }
}
