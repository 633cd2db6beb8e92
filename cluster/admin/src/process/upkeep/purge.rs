//! The compaction that a node owes after a person is erased. One serves all erasures before it, and
//! so does one that an operator asks for.

use std::{
    collections::BTreeMap,
    sync::{Arc, Weak, atomic::Ordering},
    time::Duration,
};

use anyhow::Context as _;
use cluster_log::Subscription;
use proto::{backoff::Backoff, error::NodeError, id::NodeId, time::LogTime};
use state_chat::erasures::{self, ErasureCommand, Erasures};
use tokio::time::{sleep, timeout};

use super::{
    Upkeep,
    model::{UpkeepStatus, UpkeepTask},
};

/// While an erasure waits for any node. Otherwise nothing is looked at.
const LOOK_EVERY: Duration = Duration::from_secs(5);
/// The pauses after compactions that have failed.
const RETRIES: Backoff = Backoff::new(Duration::from_secs(10), Duration::from_hours(1));
/// A run that cannot report ends, so that it holds up no other node.
const REPORT_WITHIN: Duration = Duration::from_mins(1);

/// What a look at the erasures has come to.
enum Look {
    AllPurged,
    Pending,
    Failed,
}

/// Ends with the upkeep.
pub(super) async fn purge_when_due(
    upkeep: Weak<Upkeep>,
    mut erased: Subscription<Erasures>,
    within: Duration,
) -> Option<()> {
    let mut failures = 0;
    loop {
        // The second half is left for the nodes' turns, and for a repetition.
        let look = upkeep.upgrade()?.look_at_erasures(within / 2).await;
        match look.unwrap_or(Look::Pending) {
            Look::AllPurged => {
                failures = 0;
                erased.next().await;
            }
            Look::Pending => {
                sleep(LOOK_EVERY).await;
                while erased.try_next().is_some() {}
            }
            Look::Failed => {
                sleep(RETRIES.delay(failures)).await;
                failures = failures.saturating_add(1);
            }
        }
    }
}

impl Upkeep {
    /// Compacts this node's files, and reports that if an erasure waits for it.
    pub(super) async fn purge(&self) -> anyhow::Result<()> {
        let node = self.log.node();
        // Without a leader the compaction fails, and says so.
        let _is_behind = self.log.linearizable().await;
        let owed = self.log.read(move |rows| {
            erasures::purge_owed_since(rows, node).map(|_| erasures::last_erased(rows))
        });
        let owed = owed.await?;

        self.erase_deleted().await?;
        let Some(up_to) = owed else { return Ok(()) };
        let command = ErasureCommand::Purged { node, up_to };
        let reported = timeout(REPORT_WITHIN, self.log.submit_until_applied::<Erasures>(&command));
        reported.await.context("reporting the purge")??;
        Ok(())
    }

    async fn look_at_erasures(self: Arc<Self>, due_after: Duration) -> Result<Look, NodeError> {
        self.settle().await?;

        let node = self.log.node();
        let read = self.log.read(move |rows| {
            (erasures::is_purge_pending(rows), erasures::purge_owed_since(rows, node))
        });
        let (is_pending, owed_since) = read.await?;
        let is_due = owed_since.is_some_and(|since| since + due_after <= self.log.log_time());
        self.is_purge_due.store(is_due, Ordering::Relaxed);
        if !is_due {
            return Ok(if is_pending { Look::Pending } else { Look::AllPurged });
        }

        if !is_turn_of(node, &self.of_others().await, self.cluster.now()) {
            return Ok(Look::Pending);
        }
        let Ok(run) = self.claim(UpkeepTask::Compact, "chat.purge_within_hours") else {
            return Ok(Look::Pending);
        };
        self.is_purge_due.store(false, Ordering::Relaxed);
        Arc::clone(&self).work(run.task, run.started_at).await;

        let outcome = self.status().run.and_then(|run| run.outcome);
        let has_failed = outcome.is_some_and(|outcome| outcome.error.is_some());
        Ok(if has_failed { Look::Failed } else { Look::Pending })
    }

    /// The leader knows the members best. The removal of one may end the wait too.
    async fn settle(&self) -> Result<(), NodeError> {
        while self.log.is_leader() {
            let members = self.log.members();
            let asked = members.clone();
            if !self.log.read(move |rows| erasures::can_settle(rows, &asked)).await? {
                break;
            }
            self.log.submit::<Erasures>(&ErasureCommand::Settle { members }).await?;
        }
        Ok(())
    }
}

/// All nodes are due at the same moment, so the lowest id goes first.
fn is_turn_of(node: NodeId, others: &BTreeMap<NodeId, UpkeepStatus>, now: LogTime) -> bool {
    !others.iter().any(|(other, status)| {
        let is_waiting = status.is_purge_due && status.obstacle.is_none() && !status.is_running();
        status.awaited_task(now).is_some() || (*other < node && is_waiting)
    })
}
