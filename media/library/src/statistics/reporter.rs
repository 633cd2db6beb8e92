//! The way of a node's counts into the log.

use std::time::Duration;

use cluster_log::LogClient;
use parking_lot::{Mutex, MutexGuard};
use proto::error::{ErrorCode, NodeError};
use state_library::{
    library as rows,
    library::{LibraryCommand, PlayReport, Plays},
};
use tokio::time::timeout;

use super::tally::Tally;

/// What a node that is killed loses at most. Shorter means more entries in the log.
const REPORT_EVERY: Duration = Duration::from_secs(10);
/// Neither a request nor a stopping node waits longer for the log.
const REPORT_WITHIN: Duration = Duration::from_secs(3);
/// The reason in `stoa_library_refused_total`.
const REFUSAL: &str = "statistics";

/// Counts, and reports.
pub(crate) struct Reporter {
    log: LogClient,
    tally: Mutex<Tally>,
    /// The last is sent until it is acknowledged, so that the log knows a repetition.
    unacknowledged: tokio::sync::Mutex<Vec<LibraryCommand>>,
}

impl Reporter {
    pub(crate) fn new(log: &LogClient) -> Self {
        metrics::counter!("stoa_library_refused_total", "reason" => REFUSAL).increment(0);
        Self { log: log.clone(), tally: Mutex::default(), unacknowledged: Vec::new().into() }
    }

    pub(crate) fn count(&self, library: &str, asset: &str, plays: Plays) {
        if !self.tally().add(library, asset, plays) {
            metrics::counter!("stoa_library_refused_total", "reason" => REFUSAL).increment(1);
        }
    }

    /// Reports for ever. What fails is part of the next attempt.
    pub(crate) async fn keep_reporting(&self) {
        let mut ticks = self.log.ticks(REPORT_EVERY);
        loop {
            ticks.tick().await;
            let _ = self.report().await;
        }
    }

    /// Brings all that was counted so far into the log.
    pub(crate) async fn report(&self) -> Result<(), NodeError> {
        let all = async {
            let mut reports = self.unacknowledged.lock().await;
            self.submit(&mut reports).await?;
            *reports = self.take_reports();
            self.submit(&mut reports).await
        };
        timeout(REPORT_WITHIN, all).await.map_err(|_| ErrorCode::OutcomeUnknown)?
    }

    fn tally(&self) -> MutexGuard<'_, Tally> {
        self.tally.lock()
    }

    fn take_reports(&self) -> Vec<LibraryCommand> {
        let reporter = self.log.node().0.to_string();
        let report = |assets| PlayReport { reporter: reporter.clone(), id: rand::random(), assets };
        let parts = self.tally().take();
        parts.into_iter().map(report).map(LibraryCommand::CountPlays).collect()
    }

    async fn submit(&self, reports: &mut Vec<LibraryCommand>) -> Result<(), NodeError> {
        while let Some(report) = reports.last() {
            self.log.submit::<rows::Library>(report).await?;
            reports.pop();
        }
        Ok(())
    }
}
