//! What the log holds of a failover.

use live_core::failover::{Format, Source};
use media_library::api::Scope;
use serde::{Deserialize, Serialize};
use state_machine::jobs::{Job, JobKind};

use super::model::FailoverSettings;

/// A failover. It is named as its stream, and leased while the stream is on air.
pub(super) struct FailoverJob;

impl JobKind for FailoverJob {
    const KIND: &'static str = "failover";
    /// A [`Spec`] as JSON, which can gain fields.
    type Spec = String;
    type Checkpoint = Report;
    type Output = ();
}

/// What was asked for.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Spec {
    /// Whose library has the slate.
    pub(super) scope: Scope,
    pub(super) settings: FailoverSettings,
}

/// The last report of a lease's holder.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Report {
    pub(super) epoch: u64,
    /// `None`: the stream is off.
    pub(super) progress: Option<Progress>,
}

/// The state of a switcher that publishes its stream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Progress {
    /// `None`: it has taken the stream over, and has nothing to show yet.
    pub(super) on_air: Option<Source>,
    /// The format of the stream's slate.
    pub(super) format: Format,
    pub(super) faults: Vec<String>,
}

impl Spec {
    pub(super) fn of(job: &Job) -> Option<Self> {
        serde_json::from_str(&job.spec::<FailoverJob>()?).ok()
    }
}
