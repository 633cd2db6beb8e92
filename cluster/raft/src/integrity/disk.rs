//! Watching the disk: whether it has room, and whether it answers.

use std::{sync::Arc, time::Duration};

use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::sleep;

use super::upkeep::Upkeep;
use crate::{
    condition::NodeCondition,
    membership::{Change, MembershipManager},
    raft::Raft,
    single_node,
    watches::{MAJORITY_WITHIN, leads_a_majority},
};

/// While entries are applied, and while the disk is short of space.
const MEASURE_EVERY: Duration = Duration::from_millis(250);
const LOOK_EVERY: Duration = Duration::from_millis(500);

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
        if leads_a_majority(&raft) {
            tracing::warn!(kind = fault.kind(), "transferring leadership: {fault}");
            let _nobody_else = members.change(Change::HandOver { from }).await;
            sleep(MAJORITY_WITHIN).await;
        }
    }
}
