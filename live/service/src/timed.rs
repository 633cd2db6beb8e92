//! Recordings and pulls that begin and end at set times, as Tencent Cloud's API asks for them.
//!
//! A *task* is a job named `STREAM/ID`, whose spec is a [`TimedTask`]. A change replaces the spec.
//! The job finishes when the task is over, and is kept for a while so that it can still be listed.
//! `recording::timed` and `pull::timed` do the work.

use std::{collections::BTreeMap, ops::Range, time::Duration};

use cluster_http::{Error, Provenance};
use cluster_log::LogClient;
use proto::{
    error::{ErrorCode, NodeError},
    id::StreamName,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::jobs::{self, Job, JobAction, JobCommand, JobKind, JobPolicy, Jobs};

/// How long a task is listed after its end.
pub const KEPT_FOR: Duration = Duration::from_hours(30 * 24);
/// Most tasks of one kind that are kept after their end. Every node has them in memory.
const KEPT_MAX: usize = 10_000;

/// Work on a stream during a span of time. Jobs store it, so its fields keep their order.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TimedTask<W> {
    /// Unique among the tasks of its kind.
    pub id: u64,
    pub stream: StreamName,
    /// Times of the wall clock.
    pub time: Range<LogTime>,
    /// It is listed no more, and is forgotten as soon as its work has ended.
    pub is_deleted: bool,
    /// What its caller wants to read again, such as a comment. The caller bounds their size.
    pub labels: BTreeMap<String, String>,
    /// What is done.
    pub work: W,
}

impl<W> TimedTask<W> {
    /// Whether another task is for the same stream at some of the same time.
    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        let shares_time = self.time.start < other.time.end && other.time.start < self.time.end;
        self.id != other.id && self.stream == other.stream && shares_time
    }

    pub(crate) fn job_name(&self) -> String {
        format!("{}/{}", self.stream, self.id)
    }

    pub(crate) fn policy(&self) -> JobPolicy {
        let keep_for = if self.is_deleted { Duration::ZERO } else { KEPT_FOR };
        JobPolicy { keep_for, ..JobPolicy::default() }
    }
}

/// The specs of a kind's jobs that are not finished.
pub(crate) fn unfinished<K: JobKind>(log: &LogClient) -> Vec<K::Spec> {
    let state = log.state();
    let jobs = state.jobs.of_kind(K::KIND).filter(|job| !job.is_finished());
    jobs.filter_map(Job::spec::<K>).collect()
}

/// The tasks of a kind that were not deleted.
pub(crate) fn listed<W, K: JobKind<Spec = TimedTask<W>>>(log: &LogClient) -> Vec<TimedTask<W>> {
    let state = log.state();
    let tasks = state.jobs.of_kind(K::KIND).filter_map(Job::spec::<K>);
    tasks.filter(|task| !task.is_deleted).collect()
}

/// Refuses a further task if there are `per_node`, the value of `key`, for each node. A task that
/// has not begun counts too, so that it has a place when it does.
pub(crate) fn check_capacity(
    log: &LogClient,
    count: usize,
    key: &str,
    per_node: usize,
) -> Result<(), Error> {
    let limit = per_node * log.reachable().len();
    if count < limit {
        return Ok(());
    }
    let message = format!("{key} is reached: {per_node} for each node, {limit} in all");
    Err(NodeError::new(ErrorCode::TooMany, message).into())
}

/// Adds a task, unless a concurrent request has. It may take the place of the oldest that is over.
pub(crate) async fn create<W, K: JobKind<Spec = TimedTask<W>>>(
    log: &LogClient,
    provenance: &Provenance,
    task: &TimedTask<W>,
) -> Result<(), Error> {
    let command = jobs::create::<K>(&task.job_name(), task, task.policy());
    if let Some(removal) = removal_of_oldest(log, K::KIND) {
        log.submit::<Jobs>(&removal).await?;
    }
    log.submit_for::<Jobs>(provenance, &command).await?;
    Ok(())
}

fn removal_of_oldest(log: &LogClient, kind: &str) -> Option<JobCommand> {
    let state = log.state();
    let finished = || state.jobs.of_kind(kind).filter(|job| job.is_finished());
    finished().nth(KEPT_MAX - 1)?;

    let oldest = finished().min_by_key(|job| job.created_at)?;
    Some(JobCommand { job: oldest.id.clone(), action: JobAction::Remove })
}
