//! Log compaction: when a snapshot is taken, and how much of the log stays behind it.

use std::{sync::Arc, time::Duration};

use cluster_mesh::Mesh;
use openraft::async_runtime::watch::WatchReceiver;
use platform_runtime::conditions::{Condition, MINUTE};
use proto::id::NodeId;
use tokio::time::sleep;

use crate::{
    error::error_chain,
    integrity::upkeep::Upkeep,
    log::Log,
    member::node_id,
    raft::{ENTRIES_KEPT, Raft, snapshot::Snapshots},
};

/// How often the log's size is looked at while raft takes steps.
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// A snapshot that has failed is tried again after this long.
const RETRY_AFTER: Duration = Duration::from_secs(30);
/// The entries behind a snapshot may have this size, plus a part of one segment.
const KEPT_BYTES_MAX: u64 = 256 << 20;
/// For a node that catches up, the log may grow to this multiple of its usual size.
const CATCH_UP_FACTOR: u64 = 2;

const SNAPSHOT_FAILING: Condition = Condition::new(
    "snapshotFailing",
    "Check the data folder's disk. The log grows meanwhile.",
    "/docs/operating/on-call.html#a-full-disk",
)
.after(MINUTE);

/// The task that keeps the log short.
pub(crate) struct Compaction {
    pub(crate) raft: Raft,
    pub(crate) log: Log,
    pub(crate) snapshots: Snapshots,
    pub(crate) mesh: Mesh,
    pub(crate) upkeep: Arc<Upkeep>,
    /// The least growth of the log between two snapshots.
    pub(crate) after_bytes_min: u64,
}

impl Compaction {
    /// Runs until raft stops.
    pub(crate) async fn run(self) {
        tokio::select! {
            biased;
            () = self.note_commits() => {}
            () = self.shorten_log() => {}
        }
    }

    /// Has a log at rest say how far it is committed.
    async fn note_commits(&self) {
        let mut steps = self.raft.metrics();
        let mut noted = None;
        loop {
            // Before the look, so that a step during it leads to another.
            drop(steps.borrow_and_update());
            let committed = self.log.committed();
            if committed != noted {
                noted = committed;
                self.log.write_committed();
            }

            // The log changes only in raft's steps, and an idle single node takes none.
            let _stopped = steps.changed().await;
            self.upkeep.condition.ticks.wait(LOOK_EVERY).await;
        }
    }

    async fn shorten_log(&self) {
        let mut steps = self.raft.metrics();
        let bytes_at_start = self.log.disk_bytes();
        let mut bytes_at_snapshot = 0;
        loop {
            drop(steps.borrow_and_update());
            let bytes = bytes_at_start.saturating_add(self.log.stats().bytes);
            let is_due = self.is_due(bytes.saturating_sub(bytes_at_snapshot));
            if is_due && self.upkeep.has_room_for_snapshot().await {
                if let Err(error) = self.upkeep.take_snapshot().await {
                    tracing::warn!(error = error_chain(&error), "the snapshot is put off");
                    SNAPSHOT_FAILING.occurred(
                        "",
                        format_args!("No snapshot can be taken: {}", error_chain(&error)),
                    );
                    sleep(RETRY_AFTER).await;
                    continue;
                }
                SNAPSHOT_FAILING.clear("");
                bytes_at_snapshot = bytes;
            } else if let Some(index) = self.last_excess_entry()
                && self.raft.trigger().purge_log(index).await.is_err()
            {
                return;
            }

            let _stopped = steps.changed().await;
            self.upkeep.condition.ticks.wait(LOOK_EVERY).await;
        }
    }

    fn is_due(&self, grown_bytes: u64) -> bool {
        if grown_bytes < self.after_bytes_min {
            return false;
        }

        // A log as large as the last snapshot keeps the cost per entry the same at any size.
        let usual = self.snapshots.bytes().max(self.after_bytes_min);
        grown_bytes >= due_after_bytes(usual, self.mesh.node(), self.is_node_catching_up())
    }

    /// Whether this node leads, and a linked one needs entries that a snapshot would purge. That
    /// node would have to begin again with the new snapshot.
    fn is_node_catching_up(&self) -> bool {
        let (purged, Some(last)) = self.log.bounds() else { return false };
        let by_count = last.index.checked_sub(ENTRIES_KEPT);
        let by_size = self.log.last_beyond(last.index, KEPT_BYTES_MAX);
        let purged_then = by_count.max(by_size).max(purged.map(|id| id.index));

        let peers = self.mesh.peers().borrow().clone();
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.replication.iter().flatten().any(|(node, matched)| {
            peers.contains_key(&node_id(*node)) && matched.map(|id| id.index) < purged_then
        })
    }

    /// openraft limits only the number of entries behind a snapshot, and each may have a megabyte.
    fn last_excess_entry(&self) -> Option<u64> {
        let snapshot = self.raft.metrics().borrow_watched().snapshot?;
        self.log.last_beyond(snapshot.index, KEPT_BYTES_MAX)
    }
}

/// Nodes differ by up to a fifth, so that they do not all write a snapshot at the same time.
fn due_after_bytes(usual: u64, node: NodeId, is_node_catching_up: bool) -> u64 {
    if is_node_catching_up {
        return usual.saturating_mul(CATCH_UP_FACTOR);
    }
    let place = u64::from(node.0.saturating_sub(1) % 5);
    usual.saturating_add(usual / 20 * place)
}

#[cfg(test)]
mod tests {
    use super::{NodeId, due_after_bytes};

    #[test]
    fn five_voters_take_their_snapshots_in_turn_and_wait_for_a_node_that_catches_up() {
        let due = [1, 2, 3, 4, 5].map(|node| due_after_bytes(1_000, NodeId(node), false));
        assert_eq!(due, [1_000, 1_050, 1_100, 1_150, 1_200]);
        assert_eq!(due_after_bytes(1_000, NodeId(1), true), 2_000);
    }
}
