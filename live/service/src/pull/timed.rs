//! Pulls for a span of time.
//!
//! A task does not pull. It makes an ordinary pull while its time lasts, and removes it afterwards,
//! so a change of its end or its comment interrupts nothing. Each sealed URL has its own nonce, by
//! which a task tells its pull from one that somebody else has started under the same name.

use std::{sync::Arc, time::Duration};

use cluster_http::{Error, Provenance};
use cluster_log::{
    LogClient,
    jobs::{Attempt, AttemptEnd, JobQueue, Runner, Worker},
};
use proto::{
    error::{ErrorCode, NodeError},
    id::StreamName,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    endings,
    jobs::{self, Job, JobId, JobKind, JobPolicy, Jobs},
};
use tokio::time::sleep;

use super::{PullUrl, Pulls, seal::Sealed, worker::PullJob};
use crate::{
    stream_api::PullState,
    timed::{self, TimedTask},
};

/// How often a task compares its pull with the clock, and so how late it may begin or end.
const SETTLE_EVERY: Duration = Duration::from_secs(1);

/// What is pulled. Jobs store it, so its fields keep their order.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TimedPull {
    /// It pulls nothing, whatever the time.
    pub is_paused: bool,
    source: Sealed,
    /// The source before the last change, whose pull may still be there.
    former: Option<Sealed>,
}

/// How a task's pull does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimedPullStatus {
    /// The source's URL, without its key.
    pub source: String,
    /// Whether media arrives.
    pub is_live: bool,
    /// Why it does not, if that is known.
    pub fault: Option<String>,
}

/// The timed pulls of a cluster, for callers whose rights were checked. Cheap to clone.
#[derive(Clone)]
pub struct TimedPulls {
    pub(crate) log: LogClient,
    pub(crate) pulls: Pulls,
}

type Task = TimedTask<TimedPull>;

struct TimedPullJob;

impl JobKind for TimedPullJob {
    const KIND: &'static str = "timed-pull";
    type Spec = Task;
    type Checkpoint = ();
    type Output = ();
}

impl Task {
    fn is_over(&self, now: LogTime) -> bool {
        self.is_deleted || self.time.end <= now
    }

    fn runs_at(&self, now: LogTime) -> bool {
        self.time.start <= now && !self.is_over(now) && !self.work.is_paused
    }

    /// Whether the pull with this spec is the task's.
    fn owns(&self, pulled: &Sealed) -> bool {
        self.work.source == *pulled || self.work.former.as_ref() == Some(pulled)
    }
}

impl TimedPulls {
    /// The pulls that were not deleted.
    #[must_use]
    pub fn list(&self) -> Vec<Task> {
        timed::listed::<_, TimedPullJob>(&self.log)
    }

    /// Most pulls that the cluster runs, or has ahead.
    #[must_use]
    pub fn capacity(&self) -> usize {
        self.pulls.per_node_max * self.log.reachable().len()
    }

    /// The work of pulling a URL as a stream, sealed with the caller's API key.
    ///
    /// # Errors
    /// The URL is invalid, or the node may not pull from it.
    pub async fn pull_of(
        &self,
        api_key: &str,
        stream: &StreamName,
        url: &str,
    ) -> Result<TimedPull, Error> {
        let url = self.pulls.check_source(url).await.map_err(Error::Malformed)?.url;
        let source = self.pulls.worker.keys.seal(api_key, stream.as_str(), &url);
        Ok(TimedPull { is_paused: false, source: source.ok_or(Error::Internal)?, former: None })
    }

    /// Adds, changes or deletes a task. Its pull has been made or removed on return.
    ///
    /// # Errors
    /// A limit is reached, or something else pulls the stream in that time.
    pub async fn put(&self, provenance: &Provenance, mut task: Task) -> Result<(), Error> {
        let name = task.job_name();
        let before = job(&self.log, &name).and_then(|job| job.spec::<TimedPullJob>());
        let scheduler = Scheduler { pulls: self.pulls.jobs.clone() };
        let pulled = scheduler.pulled(&task.stream);
        if let Some(before) = &before {
            let own = pulled.clone().filter(|pulled| before.owns(pulled));
            task.work.former = Some(own.unwrap_or_else(|| before.work.source.clone()));
        }
        if !task.is_over(self.log.now()) {
            self.check_place(&task, pulled.as_ref())?;
        }

        if before.is_some() {
            let command = jobs::put::<TimedPullJob>(&name, &task, task.policy());
            self.log.submit_for::<Jobs>(provenance, &command).await?;
        } else {
            timed::create::<_, TimedPullJob>(&self.log, provenance, &task).await?;
        }
        // The task is stored, and its job tries again.
        let _ = scheduler.settle(&self.log, &name).await;
        Ok(())
    }

    /// How the pull of a task does.
    #[must_use]
    pub fn progress(&self, task: &Task) -> TimedPullStatus {
        let Pulls { jobs, worker, .. } = &self.pulls;
        let stream = task.stream.as_str();
        let url = worker.keys.open(stream, &task.work.source);
        let url = url.and_then(|url| url.parse::<PullUrl>().ok());

        let is_own = |job: &Job| job.spec::<PullJob>().is_some_and(|pulled| task.owns(&pulled));
        let state = jobs.job(stream).filter(is_own).map(|job| worker.describe(&job).state);
        TimedPullStatus {
            source: url.map_or_else(|| "***".to_owned(), |url| url.to_string()),
            is_live: state == Some(PullState::Live),
            fault: match state {
                Some(PullState::Failed { reason }) => Some(reason),
                Some(PullState::Connecting | PullState::Live) => None,
                None => job(&self.log, &task.job_name()).and_then(|job| job.last_error),
            },
        }
    }

    /// Checks that a task has its stream to itself, and a place among the cluster's pulls.
    fn check_place(&self, task: &Task, pulled: Option<&Sealed>) -> Result<(), Error> {
        let now = self.log.now();
        let mut others = timed::unfinished::<TimedPullJob>(&self.log);
        others.retain(|other| !other.is_over(now));
        let is_known = others.iter().any(|other| other.id == task.id);

        if let Some(other) = others.iter().find(|other| other.overlaps(task)) {
            let message = format!("the task {} pulls the stream then: change that first", other.id);
            return Err(NodeError::new(ErrorCode::StreamBusy, message).into());
        }
        if task.runs_at(now) && pulled.is_some_and(|pulled| !task.owns(pulled)) {
            return Err(pulled_by_another());
        }
        if is_known {
            return Ok(());
        }
        let count = self.pulls.jobs.count() + waiting(&self.log);
        timed::check_capacity(&self.log, count, "live.pulls_max", self.pulls.per_node_max)
    }
}

/// The number of tasks that have no pull now, and will need a place for one.
pub(super) fn waiting(log: &LogClient) -> usize {
    let now = log.now();
    let tasks = timed::unfinished::<TimedPullJob>(log);
    tasks.iter().filter(|task| !task.is_over(now) && !task.runs_at(now)).count()
}

/// Starts running the tasks of the cluster.
pub(super) fn start(log: &LogClient, pulls: &JobQueue) -> Runner {
    Runner::start(log, Arc::new(Scheduler { pulls: pulls.clone() }))
}

struct Scheduler {
    pulls: JobQueue,
}

impl Scheduler {
    /// The source from which a stream is pulled.
    fn pulled(&self, stream: &StreamName) -> Option<Sealed> {
        self.pulls.job(stream.as_str())?.spec::<PullJob>()
    }

    /// Makes or removes the pull of a task, and returns whether the task is over. It reads the task
    /// again, so that an attempt which a change has outdated does not undo that change.
    async fn settle(&self, log: &LogClient, name: &str) -> Result<bool, Error> {
        let Some(task) = job(log, name).and_then(|job| job.spec::<TimedPullJob>()) else {
            return Ok(true);
        };
        let now = log.now();
        let stream = task.stream.as_str();
        let source = &task.work.source;

        let command = match (self.pulled(&task.stream), task.runs_at(now)) {
            (None, true) => Some(jobs::create::<PullJob>(stream, source, JobPolicy::default())),
            (Some(pulled), true) if pulled == *source => None,
            (Some(pulled), true) if task.owns(&pulled) => {
                Some(jobs::put::<PullJob>(stream, source, JobPolicy::default()))
            }
            (Some(_), true) => return Err(pulled_by_another()),
            (Some(pulled), false) if task.owns(&pulled) => Some(jobs::remove::<PullJob>(stream)),
            (_, false) => None,
        };
        if let Some(command) = command {
            // The pull ends with the makers of its task. They are gone if that has just ended.
            let thing = JobId::of::<TimedPullJob>(name).thing();
            let provenance = log.read(move |rows| endings::provenance_of(rows, &thing)).await?;
            if job(log, name).is_none() {
                return Ok(true);
            }
            self.pulls.submit_for(&provenance, &command).await?;
        }
        Ok(task.is_over(now))
    }
}

impl Worker for Scheduler {
    type Kind = TimedPullJob;

    async fn run(&self, attempt: Attempt<TimedPullJob>) -> AttemptEnd<TimedPullJob> {
        loop {
            match self.settle(&attempt.log, &attempt.name).await {
                Ok(true) => return AttemptEnd::Done(()),
                Ok(false) => {}
                Err(error) => return AttemptEnd::Retry(error.to_string()),
            }
            if attempt.cancel.run_until_cancelled(sleep(SETTLE_EVERY)).await.is_none() {
                return AttemptEnd::Release;
            }
        }
    }
}

fn job(log: &LogClient, name: &str) -> Option<Job> {
    log.state().jobs.get(&JobId::of::<TimedPullJob>(name)).cloned()
}

fn pulled_by_another() -> Error {
    let message = "the stream is pulled from another source: stop that pull first";
    NodeError::new(ErrorCode::StreamBusy, message).into()
}
