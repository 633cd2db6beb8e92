//! A queue of reports, which reach the log in order however long it has no leader.

use std::time::Duration;

use cluster_log::{LogClient, SubmitError};
use platform_runtime::spawn;
use state_machine::Domain;
use tokio::{sync::mpsc, time::timeout};
use tokio_util::task::{TaskTracker, task_tracker::TaskTrackerToken};

/// Reports that may wait for the log; further ones are dropped.
const REPORTS_MAX: usize = 1_024;
/// How long a stopping node waits for the log to take them.
const FLUSH_WITHIN: Duration = Duration::from_secs(1);

/// Submits idempotent commands one after the other. Cheap to clone.
pub(crate) struct Reporter<D: Domain> {
    queue: mpsc::Sender<(D::Command, TaskTrackerToken)>,
    pending: TaskTracker,
}

impl<D: Domain<Command: Send + Sync>> Reporter<D> {
    pub(crate) fn start(log: &LogClient) -> Self {
        let (log, (queue, mut reports)) = (log.clone(), mpsc::channel(REPORTS_MAX));
        spawn::task(async move {
            while let Some((report, _pending)) = reports.recv().await {
                // A rejected report is about something that is gone.
                if let Err(SubmitError::Refused(error)) =
                    log.submit_until_applied::<D>(&report).await
                {
                    // No finding: it concerns one report.
                    tracing::warn!(%error, "the log refused a report");
                }
            }
        });
        Self { queue, pending: TaskTracker::new() }
    }

    /// Queues a report. It never waits: media must not stall behind the log.
    pub(crate) fn send(&self, report: D::Command) {
        if self.queue.try_send((report, self.pending.token())).is_err() {
            metrics::counter!("stoa_live_reports_dropped_total").increment(1);
        }
    }

    /// Waits a moment for the queued reports to be applied.
    pub(crate) async fn flush(&self) {
        self.pending.close();
        if timeout(FLUSH_WITHIN, self.pending.wait()).await.is_err() {
            // No finding: the node is stopping.
            tracing::warn!(reports = self.pending.len(), "some reports did not reach the log");
        }
    }
}

impl<D: Domain> Clone for Reporter<D> {
    fn clone(&self) -> Self {
        Self { queue: self.queue.clone(), pending: self.pending.clone() }
    }
}
