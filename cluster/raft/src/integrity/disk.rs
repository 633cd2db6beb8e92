//! Watching the disk: whether it has room, and whether and how soon it answers.

use std::{sync::Arc, time::Duration};

use openraft::async_runtime::watch::WatchReceiver;
use platform_runtime::conditions::Condition;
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
/// A disk whose last syncs were slow is tried this often.
const TRY_EVERY: Duration = Duration::from_secs(2);

const DISK_SLOW: Condition = Condition::new(
    "diskSlow",
    "Give the data folder a faster disk, or find what else keeps this one busy.",
    "/docs/operating/cluster.html#run-on-slow-disks-or-across-data-centres",
);

/// Tells the health while the log's syncs are slow.
pub(crate) async fn watch_syncs(upkeep: Arc<Upkeep>) {
    let (log, subject) = (&upkeep.condition.log, upkeep.node.0.to_string());
    loop {
        log.until_disk_is_suspected().await;
        while log.slow_syncs().is_suspected() {
            let text = log.slow_syncs().lasting().map(|sync| {
                let ms = sync.as_millis();
                format!("The disk takes {ms} ms to sync the log, so writes and elections are slow")
            });
            DISK_SLOW.set(&subject, text);

            sleep(TRY_EVERY).await;
            // On an idle log, the finding would neither come nor go.
            log.probe();
        }
        DISK_SLOW.clear(&subject);
    }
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
        condition.ticks.wait(LOOK_EVERY).await;
        let Some(fault) = condition.reason_to_stand_aside().filter(|_| raft.is_leader()) else {
            continue;
        };

        // Once another node leads, raft waits here for a disk that hangs, and never learns of it.
        if leads_a_majority(&raft) {
            // Finding: dataFault.
            tracing::warn!(kind = fault.kind(), "transferring leadership: {fault}");
            let _nobody_else = members.change(Change::HandOver { from }).await;
            sleep(MAJORITY_WITHIN).await;
        }
    }
}
