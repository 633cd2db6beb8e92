//! The job that forwards a live stream to other platforms: its targets, and the report from which
//! every node shows their states.

use alloc::{string::String, vec::Vec};

use proto::{egress::Target, time::LogTime};
use serde::{Deserialize, Serialize};
use state_machine::jobs::{Job, JobKind};

/// The targets of a stream. It is named as the stream, and leased while that is published.
pub struct ForwardingJob;

impl JobKind for ForwardingJob {
    const KIND: &'static str = "forwarding";
    type Spec = Vec<StreamTarget>;
    type Checkpoint = TargetsReport;
    type Output = ();
}

/// A place that a stream is pushed to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StreamTarget {
    /// Its address, [sealed](Target::sealed).
    pub target: Target,
    /// A name for people; may be empty.
    pub label: String,
}

/// What the node that pushes has last seen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TargetsReport {
    /// The epoch of that node's lease.
    pub epoch: u64,
    /// In the order of the job's targets.
    pub targets: Vec<TargetStatus>,
}

/// The state of a target whose stream is published.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TargetStatus {
    pub state: TargetState,
    /// Since when it is so.
    pub since: LogTime,
}

/// Whether a target gets its stream. Variants are append-only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TargetState {
    /// The first attempt is under way.
    Connecting,
    /// It has accepted the stream.
    Live,
    /// The last attempt failed, and another follows.
    Failed {
        /// Human-readable, without the stream key.
        reason: String,
    },
}

/// The states of a job's targets, if the node that holds it now has reported them.
#[must_use]
pub fn statuses(job: &Job) -> Option<Vec<TargetStatus>> {
    let report = job.checkpoint::<ForwardingJob>()?;
    (report.epoch == job.lease()?.epoch).then_some(report.targets)
}
