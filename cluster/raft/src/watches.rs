//! Watch channels for the node's applied index, leader and failure state.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use cluster_mesh::{RpcClient, Service};
use openraft::async_runtime::watch::WatchReceiver;
use tokio::{
    sync::watch,
    time::{Instant, timeout},
};

use crate::{
    clock, condition::NodeCondition, election_timer::BETWEEN_HEARTBEATS_MIN, member::node_id,
    pending_proposals::Leadership, raft::Raft, read_index::Freshness, single_node,
};

/// A leader without the answer of a majority for this long is cut off: several elections fit into
/// it.
pub(crate) const MAJORITY_WITHIN: Duration = Duration::from_secs(2);
/// A follower asks the leader this often whether a majority follows it.
const ASK_EVERY: Duration = Duration::from_millis(500);
const ANSWER_WITHIN: Duration = Duration::from_secs(1);

/// A node that was without a quorum for this long has to catch up again.
const ABSENT_AFTER: Duration = Duration::from_secs(10);
/// A target that is not reached in this time is replaced. Otherwise a node that took ten minutes to
/// install a snapshot would be ready while it is ten minutes behind.
const TARGET_AGE_MAX: Duration = Duration::from_secs(10);

/// The index that a node must apply to count as caught up: what was committed when it reached a
/// quorum. Once reached, it stays put while contact lasts, so that lag under load makes no node
/// unready.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct CatchUp {
    contact_at: Option<Instant>,
    target_set_at: Option<Instant>,
    pub(crate) target: u64,
}

impl CatchUp {
    fn on_contact(&mut self, now: Instant, committed: u64, applied: u64) {
        let was_absent = self.contact_at.replace(now).is_none_or(|at| now >= at + ABSENT_AFTER);
        let is_old = self.target_set_at.is_some_and(|at| now >= at + TARGET_AGE_MAX);

        if was_absent || (is_old && applied < self.target) {
            self.target = committed;
            self.target_set_at = Some(now);
        }
    }

    /// A single node is its own quorum, so the time for which it was parked is no absence.
    fn on_unparked(&mut self, now: Instant) {
        self.contact_at = self.contact_at.map(|_| now);
    }
}

/// The latest of everything that changes.
pub(crate) struct ClusterWatches {
    /// The index that was applied last.
    pub(crate) applied: watch::Receiver<Option<u64>>,
    /// The winner of the last known election. A dead leader stays here until another wins.
    pub(crate) leader: watch::Receiver<Option<Leadership>>,
    /// When the leader last said that a majority follows it.
    pub(crate) confirmed: watch::Receiver<Option<Instant>>,
    pub(crate) catch_up: watch::Receiver<CatchUp>,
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
pub(crate) fn leads_a_majority(raft: &Raft) -> bool {
    leads_a_majority_within(raft, MAJORITY_WITHIN)
}

/// Whether a majority answered a request that this node sent as their leader within that time.
pub(crate) fn leads_a_majority_within(raft: &Raft, within: Duration) -> bool {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    // A leader that has removed itself may have left one voter too.
    let is_alone = metrics.membership_config.voter_ids().eq([metrics.id]);
    is_alone
        || metrics
            .last_quorum_acked
            .as_deref()
            .is_some_and(|acked| openraft::Instant::elapsed(acked) < within)
}

/// Asks the leader again and again whether a majority follows it. Its heartbeats do not say so, and
/// one that died is not noticed where no majority is left to elect another.
pub(crate) async fn confirm(
    me: u64,
    raft: Raft,
    links: Arc<RpcClient>,
    mut leader: watch::Receiver<Option<Leadership>>,
    confirmed: watch::Sender<Option<Instant>>,
    catch_up: watch::Sender<CatchUp>,
    condition: Arc<NodeCondition>,
) {
    let contact = |committed| {
        let applied = raft.metrics().borrow_watched().last_applied.map_or(0, |id| id.index);
        catch_up.send_modify(|state| state.on_contact(clock::instant(), committed, applied));
    };
    loop {
        let asked_at = clock::instant();
        // From the question on, or a far leader's confirmation would expire before the next.
        let next_tick = condition.ticks.wait(ASK_EVERY);
        let known = *leader.borrow_and_update();
        if let Some(Leadership { node, .. }) = known.filter(|leader| leader.node != me) {
            let answer = links.call::<Option<u64>>(
                node_id(node),
                Service::ReadIndex,
                &Freshness::Recent,
                ANSWER_WITHIN,
            );
            if let Ok(Some(index)) = answer.await {
                contact(index);
                confirmed.send_replace(Some(asked_at));
            }
        } else if known.is_some() && leads_a_majority(&raft) {
            let committed = raft.metrics().borrow_watched().local_committed;
            contact(committed.map_or(0, |id| id.index));
        }

        let next_question = async {
            next_tick.await;
            // After a question that timed out, the confirmation has no time to spare.
            let is_late = asked_at.elapsed() >= ANSWER_WITHIN;
            if single_node::park(&raft).await {
                catch_up.send_modify(|state| state.on_unparked(clock::instant()));
            } else if !is_late && known.is_some_and(|leader| leader.node != me) {
                // The question then travels with that answer, while the leader is awake anyway.
                let answered = condition.heartbeat_answered.notified();
                let _silent = timeout(BETWEEN_HEARTBEATS_MIN, answered).await;
            }
        };
        tokio::select! {
            () = next_question => {}
            changed = leader.changed() => if changed.is_err() { return },
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::CatchUp;

    #[test]
    fn a_target_that_is_reached_moves_only_after_an_absence() {
        let (began, mut state) = (crate::clock::instant(), CatchUp::default());
        for (second, committed, target) in
            [(0, 7, 7), (1, 90, 7), (9, 500, 7), (15, 600, 7), (30, 800, 800)]
        {
            state.on_contact(began + Duration::from_secs(second), committed, 7);
            assert_eq!(state.target, target);
        }
    }

    #[test]
    fn a_single_node_that_gets_a_member_has_nothing_to_catch_up() {
        let began = crate::clock::instant();
        let joined_at = began + Duration::from_hours(1);
        let mut state = CatchUp::default();
        state.on_contact(began, 7, 7);

        state.on_unparked(joined_at);
        state.on_contact(joined_at, 900, 899);
        assert_eq!(state.target, 7);
    }

    #[test]
    fn the_target_follows_the_log_during_a_long_install() {
        let began = crate::clock::instant();
        let mut state = CatchUp::default();
        for second in 0..=605 {
            state.on_contact(began + Duration::from_secs(second), 1_000 + second, 0);
        }
        assert_eq!(state.target, 1_600);
    }
}
