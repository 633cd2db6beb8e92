//! Background tasks of the log: purging skipped commands, and the watch for a failure of raft.

use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use tokio::{
    sync::watch,
    time::{MissedTickBehavior, interval},
};

use crate::{
    raft::{Raft, types::LogId},
    skip::CommandName,
};

/// How often it is looked whether the skipped commands are purged.
const LOOK_EVERY: Duration = Duration::from_millis(250);

/// Fails the node when raft's task ends by an error or a panic.
pub(crate) async fn watch_for_failure(raft: Raft, failed: watch::Sender<bool>) {
    // The task owns the sender of these, and they change rarely.
    let mut metrics = raft.server_metrics();
    while metrics.changed().await.is_ok() {}

    if let Err(error) = raft.with_raft_state(|_| ()).await
        && !matches!(error, openraft::errors::Fatal::Stopped)
    {
        // No finding: the node stops.
        tracing::error!(%error, "consensus has failed; the node must stop");
        failed.send_replace(true);
    }
}

/// Purges the log past the skipped commands. A node that replayed one with a corrected program
/// would apply it; it gets a snapshot instead.
pub(crate) async fn purge_skipped(raft: Raft, skipped: Vec<CommandName>) {
    let Some(index) = skipped.iter().map(|command| command.index).max() else { return };
    let reaches = |id: Option<LogId>| id.is_some_and(|id| id.index >= index);
    let metrics = raft.metrics();
    let mut ticks = interval(LOOK_EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        let [is_applied, is_in_snapshot, is_purged] = {
            let metrics = metrics.borrow_watched();
            [metrics.last_applied, metrics.snapshot, metrics.purged].map(reaches)
        };

        let triggered = if is_purged {
            tracing::info!(index, "the skipped commands are purged from the log");
            return;
        } else if is_in_snapshot {
            raft.trigger().purge_log(index).await
        } else if is_applied {
            raft.trigger().snapshot().await
        } else {
            Ok(())
        };
        if triggered.is_err() {
            return;
        }
    }
}
