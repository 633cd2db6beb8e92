//! What the log holds of a rerun.

use media_library::api::Scope;
use proto::time::LogTime;
use serde::{Deserialize, Serialize};
use state_machine::jobs::{Job, JobKind, JobStatus};

use super::model::{RerunSettings, RerunState, RerunStatus};

/// A rerun. It is named as its stream.
pub(super) struct RerunJob;

impl JobKind for RerunJob {
    const KIND: &'static str = "rerun";
    /// A [`RerunSpec`] as JSON, which can gain fields.
    type Spec = String;
    type Checkpoint = RerunReport;
    type Output = ();
}

/// What was asked for.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct RerunSpec {
    /// Whose library has the assets.
    pub(super) scope: Scope,
    pub(super) settings: RerunSettings,
}

/// One file of a rerun. An asset has several if it is a recording in pieces.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct FileIndex {
    /// The asset's place in the rerun's list.
    pub(super) asset: usize,
    /// The file's place in the asset.
    pub(super) piece: usize,
}

/// The last report of a lease's holder.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct RerunReport {
    pub(super) epoch: u64,
    /// The file that plays.
    pub(super) file: FileIndex,
    /// When its first frame was due, by the wall clock.
    pub(super) began_at: LogTime,
    /// Why the latest asset that could not be played was skipped.
    pub(super) skipped: Option<String>,
}

impl RerunSpec {
    pub(super) fn parse(json: &str) -> Option<Self> {
        serde_json::from_str(json).ok()
    }

    pub(super) fn of(job: &Job) -> Option<Self> {
        Self::parse(&job.spec::<RerunJob>()?)
    }

    /// Whether its time has come, by the wall clock.
    pub(super) fn is_due(&self, now: LogTime) -> bool {
        self.settings.starts_at.is_none_or(|at| LogTime::from(at) <= now)
    }

    /// The status of the job that has this spec.
    pub(super) fn status(&self, job: &Job, now: LogTime) -> RerunStatus {
        let epoch = job.lease().map(|lease| lease.epoch);
        if let Some(report) = job.checkpoint::<RerunJob>().filter(|it| Some(it.epoch) == epoch) {
            let asset = self.settings.assets.get(report.file.asset).cloned();
            return RerunStatus { state: RerunState::Playing, asset, fault: report.skipped };
        }

        let (state, fault) = match &job.status {
            JobStatus::Finished { result: Ok(_), .. } => (RerunState::Finished, None),
            JobStatus::Finished { result: Err(why), .. } => (RerunState::Failed, Some(why.clone())),
            JobStatus::Queued { .. } if !self.is_due(now) => (RerunState::Scheduled, None),
            JobStatus::Queued { .. } | JobStatus::Running(_) => {
                (RerunState::Waiting, job.last_error.clone())
            }
        };
        RerunStatus { state, asset: None, fault }
    }
}
