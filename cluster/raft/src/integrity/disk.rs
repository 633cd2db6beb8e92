//! Watching the disk: whether it has room, and whether it answers.

use std::{io, path::Path, sync::Arc, time::Duration};

use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::sleep;

use super::{condition::NodeCondition, upkeep::Upkeep};
use crate::{
    file::disk_space,
    membership::{Change, MembershipManager},
    raft::Raft,
    single_node,
    store::Store,
};

/// What stays free for the log, and for the flushes of deletions. On a small disk it is a tenth.
const SPARE_BYTES_MAX: u64 = 256 << 20;
/// While entries are applied, and while the disk is short of space.
const MEASURE_EVERY: Duration = Duration::from_millis(250);
const LOOK_EVERY: Duration = Duration::from_millis(500);

/// The free space on a node's disk, and what it should be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DiskRoom {
    pub(crate) free_bytes: u64,
    /// Space is won by writing a new snapshot or segment before the old one goes. So a node that
    /// has no room for a copy of its rows could never get any back.
    pub(crate) needed_bytes: u64,
    spare_bytes: u64,
}

impl DiskRoom {
    pub(crate) fn measure(dir: &Path, store: &Store) -> io::Result<Self> {
        let (free_bytes, size_bytes) = disk_space(dir)?;
        Ok(Self::of(free_bytes, size_bytes, store.totals().bytes(), store.table_bytes() as u64))
    }

    fn of(free_bytes: u64, size_bytes: u64, row_bytes: u64, unflushed_bytes: u64) -> Self {
        let spare_bytes = SPARE_BYTES_MAX.min(size_bytes / 10);
        let needed_bytes = spare_bytes + copy_bytes(row_bytes) + unflushed_bytes;
        Self { free_bytes, needed_bytes, spare_bytes }
    }

    pub(crate) const fn is_short(self) -> bool {
        self.free_bytes < self.needed_bytes
    }

    /// Whether rows of this size can be written once more, and the log go on meanwhile.
    pub(crate) const fn fits_copy_of(self, row_bytes: u64) -> bool {
        self.free_bytes >= copy_bytes(row_bytes) + self.spare_bytes / 4
    }
}

/// A file of rows also has their lengths.
const fn copy_bytes(row_bytes: u64) -> u64 {
    row_bytes + row_bytes / 8
}

/// Measures the room whenever it may have changed.
pub(crate) async fn watch_room(upkeep: Arc<Upkeep>) {
    let mut applied = upkeep.applied.clone();
    loop {
        applied.mark_unchanged();
        let is_short = note_room(&upkeep).await;
        if !is_short && applied.changed().await.is_err() {
            return;
        }
        sleep(MEASURE_EVERY).await;
    }
}

/// Measures the room once, and returns whether it is short.
pub(crate) async fn note_room(upkeep: &Upkeep) -> bool {
    let Upkeep { condition, raft, .. } = upkeep;
    // A disk that cannot be measured says so when it is written to.
    let Ok(room) = upkeep.measure_room().await else { return false };
    let before = condition.state.lock().room.replace(room);

    // In a cluster the checkups decide. Until the first, the other disks are taken to be alike.
    let has_become_short = room.is_short() && before.is_none_or(|before| !before.is_short());
    let is_single = single_node::is_single(&raft.server_metrics().borrow_watched());
    if is_single || (has_become_short && before.is_none()) {
        condition.set_out_of_space(room.is_short());
    }
    if has_become_short {
        condition.upkeep_wanted.notify_one();
    }
    room.is_short()
}

/// Gives up leading while this node stands aside.
pub(crate) async fn yield_while_sick(
    raft: Raft,
    condition: Arc<NodeCondition>,
    members: MembershipManager,
) {
    let from = raft.metrics().borrow_watched().id;
    loop {
        single_node::park(&raft).await;
        sleep(LOOK_EVERY).await;
        let Some(fault) = condition.reason_to_stand_aside().filter(|_| raft.is_leader()) else {
            continue;
        };

        // Once another node leads, raft waits here for a disk that hangs, and never learns of it.
        if crate::watches::leads_a_majority(&raft) {
            tracing::warn!(kind = fault.kind(), "transferring leadership: {fault}");
            let _nobody_else = members.change(Change::HandOver { from }).await;
            sleep(crate::watches::MAJORITY_WITHIN).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::DiskRoom;

    const MIB: u64 = 1 << 20;

    #[test]
    fn a_disk_is_short_of_space_while_a_snapshot_still_fits() {
        for (size, rows) in [(120 * MIB, 16 * MIB), (100_000 * MIB, 30_000 * MIB)] {
            let needed = DiskRoom::of(0, size, rows, 0).needed_bytes;
            assert!(!DiskRoom::of(needed, size, rows, 0).is_short());
            let room = DiskRoom::of(needed - 1, size, rows, 0);
            assert!(room.is_short() && room.fits_copy_of(rows));
            assert!(!DiskRoom::of(rows, size, rows, 0).fits_copy_of(rows));
        }
    }
}
