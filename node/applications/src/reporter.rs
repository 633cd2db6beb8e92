//! Submits what this node has counted. A node on which nothing is used submits nothing.

use std::time::Duration;

use cluster_log::LogClient;
use platform_runtime::spawn;
use proto::id::StreamName;
use state_machine::usage::{Tally, Usage, UsageCommand};
use tokio::time::timeout;
use tokio_util::{sync::CancellationToken, task::AbortOnDropHandle};

use crate::{Registrar, storage_meter, time_meter::TimeMeter};

const SAMPLE_EVERY: Duration = Duration::from_secs(1);
/// With the time that the [`TimeMeter`] holds back, a killed node loses a minute at most.
const REPORT_EVERY: Duration = Duration::from_secs(30);
/// How long a stopping node waits for its last report.
const FLUSH_WITHIN: Duration = Duration::from_secs(1);
/// Most entries of either kind in one command, so that it does not hold up others.
const ENTRIES_MAX: usize = 256;

/// The tasks that measure and report usage.
pub(crate) struct UsageReporter {
    stop: CancellationToken,
    reports: AbortOnDropHandle<()>,
    _storage: AbortOnDropHandle<()>,
}

impl UsageReporter {
    /// Starts them. `renditions` says how many this node is making of each stream.
    pub(crate) fn start(
        log: &LogClient,
        registrar: &Registrar,
        renditions: Box<dyn Fn() -> Vec<(StreamName, usize)> + Send + Sync>,
    ) -> Self {
        let stop = CancellationToken::new();
        let storage = spawn::task(storage_meter::run(log.clone()));

        let log = log.clone();
        let registrar = registrar.clone();
        let stopped = stop.clone();
        let reports = spawn::task(async move {
            let mut meter = TimeMeter::new(&log);
            let mut samples = log.ticks(SAMPLE_EVERY);
            let mut idle_samples = log.idle_ticks();
            let mut reporting = Box::pin(report_until(&log, &stopped));
            loop {
                tokio::select! {
                    () = &mut reporting => break,
                    _ = samples.tick(), if !meter.is_idle() => meter.sample(renditions()),
                    _ = idle_samples.tick(), if meter.is_idle() => meter.sample(renditions()),
                    () = meter.follow_rooms() => {}
                }
            }
            meter.sample(Vec::new());
            report(&log).await;
            registrar.store_uses(&registrar.last_uses(), Duration::ZERO).await;
        });
        Self {
            stop,
            reports: AbortOnDropHandle::new(reports),
            _storage: AbortOnDropHandle::new(storage),
        }
    }

    /// Reports what is left, and the last uses of API keys.
    pub(crate) async fn stop(self) {
        self.stop.cancel();
        if timeout(FLUSH_WITHIN, self.reports).await.is_err() {
            tracing::info!("the last usage of this node was not reported");
        }
    }
}

async fn report_until(log: &LogClient, stop: &CancellationToken) {
    let mut ticks = log.ticks(REPORT_EVERY);
    while stop.run_until_cancelled(ticks.tick()).await.is_some() {
        report(log).await;
    }
}

async fn report(log: &LogClient) {
    let Tally { minutes, active_users } = log.take_usage();
    let mut minutes = minutes.into_iter();
    let mut active_users = active_users.into_iter();
    while minutes.len() + active_users.len() > 0 {
        let tally = Tally {
            minutes: minutes.by_ref().take(ENTRIES_MAX).collect(),
            active_users: active_users.by_ref().take(ENTRIES_MAX).collect(),
        };
        let command = UsageCommand::Report { node: log.node(), id: rand::random(), tally };
        if let Err(error) = log.submit_until_applied::<Usage>(&command).await {
            // No finding: one report is lost, and a metric counts it.
            tracing::warn!(%error, "a report of usage was refused, and is lost");
        }
    }
}
