//! Notifications for systemd (`sd_notify(3)`). Without `NOTIFY_SOCKET` nothing is sent.

use std::{sync::Arc, time::Duration};

use cluster_admin::Process;
use platform_runtime::spawn;
use sd_notify::NotifyState::{self, Custom, Ready, Status, Stopping, Watchdog};
use sfu_shard::ShardHandle;
use tokio::time::sleep;

const NOTIFY_EVERY: Duration = Duration::from_secs(1);
/// Time for the rest of a start or a stop.
const GRACE: Duration = Duration::from_secs(30);

/// Extends the start timeout while `work` runs: rebuilding rows and joining have no upper bound.
pub(crate) async fn while_starting<T>(work: impl Future<Output = T>) -> T {
    // A task of its own, since `work` may block on the disk.
    let extending = spawn::task(async {
        loop {
            notify(&[Status("starting: reading the log or joining"), Custom(&extension(GRACE))]);
            sleep(NOTIFY_EVERY).await;
        }
    });
    let output = work.await;
    extending.abort();
    output
}

/// Reports that the listeners are open, and from then on status and liveness. It does not wait for
/// a quorum: nodes that are started in turn would wait for each other.
pub(crate) fn ready(process: Arc<Process>, shards: Vec<ShardHandle>) {
    if std::env::var_os("NOTIFY_SOCKET").is_none() {
        return;
    }
    listening();
    let every = sd_notify::watchdog_enabled().map_or(NOTIFY_EVERY, |max| NOTIFY_EVERY.min(max / 4));
    spawn::task(async move {
        loop {
            let turns: Vec<_> = shards.iter().map(|shard| shard.counters.turns.get()).collect();
            shards.iter().for_each(ShardHandle::wake);
            sleep(every).await;
            let is_stuck = shards.iter().zip(turns).any(|(s, was)| s.counters.turns.get() == was);
            match process.readiness().await {
                None => notify(&[Status("the control loop does not answer")]),
                Some(_) if is_stuck => notify(&[Status("a media thread does not answer")]),
                Some(Ok(())) => notify(&[Watchdog, Status("ready")]),
                Some(Err(why)) => notify(&[Watchdog, Status(&format!("not ready: {why}"))]),
            }
        }
    });
}

/// Reports that the listeners are open.
pub(crate) fn listening() {
    notify(&[Ready, Status("listening")]);
}

/// Reports that the process is alive, and what it waits for before it starts its services.
pub(crate) fn waiting(reason: &str) {
    notify(&[Watchdog, Status(&format!("not ready: {reason}"))]);
}

/// Reports the start of a drain, which may outlast the unit's stop timeout.
pub(crate) fn stopping(drain: Duration) {
    notify(&[Stopping, Status("draining"), Custom(&extension(drain.saturating_add(GRACE)))]);
}

/// The library's variant ends at 71 minutes.
fn extension(by: Duration) -> String {
    format!("EXTEND_TIMEOUT_USEC={}", by.as_micros())
}

fn notify(states: &[NotifyState<'_>]) {
    if let Err(error) = sd_notify::notify(states) {
        tracing::debug!(%error, "could not notify systemd");
    }
}
