//! Recordings for a span of time.
//!
//! As for a recording on request, every node keeps a recorder ready while the time lasts, by its
//! own clock, and the lease only tells the cluster where the stream is recorded. Tasks that overlap
//! share one recorder, so the end of one does not end another, or a request.

use std::{sync::Arc, time::Duration};

use cluster_http::{Error, Provenance};
use cluster_log::{
    Demand, LogClient,
    jobs::{Attempt, AttemptEnd, Runner, Worker},
};
use live_origin::StreamRegistry;
use proto::{
    error::{ErrorCode, NodeError},
    id::StreamName,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::jobs::{self, Job, JobId, JobKind, Jobs};
use tokio::time::sleep;

use super::{RecordingJobs, spec::RecordingSpec};
use crate::timed::{self, TimedTask};

/// The longest wait without a look at the wall clock, which may be set meanwhile.
const WAIT_MAX: Duration = Duration::from_mins(1);

/// How a stream is recorded. Jobs store it, so its fields keep their order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimedRecording {
    /// Only the audio.
    pub audio_only: bool,
    /// Minutes after which a new file begins; `None`: as usual.
    pub file_minutes: Option<u32>,
    /// When it was stopped before its end.
    pub stopped_at: Option<LogTime>,
}

/// The timed recordings of a cluster, for callers whose rights were checked. Cheap to clone.
#[derive(Clone)]
pub struct TimedRecordings {
    pub(crate) log: LogClient,
    pub(crate) recordings: Arc<RecordingJobs>,
}

type Task = TimedTask<TimedRecording>;

struct TimedRecordingJob;

impl JobKind for TimedRecordingJob {
    const KIND: &'static str = "timed-recording";
    type Spec = Task;
    type Checkpoint = ();
    type Output = ();
}

impl Task {
    fn is_over(&self, now: LogTime) -> bool {
        self.work.stopped_at.is_some() || self.time.end <= now
    }

    fn runs_at(&self, now: LogTime) -> bool {
        self.time.start <= now && !self.is_over(now)
    }

    fn spec(&self) -> RecordingSpec {
        RecordingSpec::of_files(self.work.audio_only, self.work.file_minutes)
    }
}

impl TimedRecordings {
    /// The recordings that were not deleted.
    #[must_use]
    pub fn list(&self) -> Vec<Task> {
        timed::listed::<_, TimedRecordingJob>(&self.log)
    }

    /// Records a stream whenever it is published within the task's time.
    ///
    /// # Errors
    /// A limit is reached, or the stream is recorded with other settings then.
    pub async fn add(&self, task: &Task) -> Result<(), Error> {
        let stream = task.stream.as_str();
        let mut others = timed::unfinished::<TimedRecordingJob>(&self.log);
        others.retain(|other| !other.is_over(self.log.now()));

        self.log.permit(stream, Demand::Storage)?;
        let count = others.len() + self.recordings.request_count();
        timed::check_capacity(&self.log, count, "live.recorded_max", self.recordings.per_node_max)?;

        // A stream has one recorder, and the settings of a request or a rule go first.
        let spec = task.spec();
        let yields = spec != RecordingSpec::default() && self.recordings.untimed(stream).is_some();
        if yields || others.iter().any(|other| other.overlaps(task) && other.spec() != spec) {
            let message = "the stream is recorded with other settings then: stop that first";
            return Err(NodeError::new(ErrorCode::StreamBusy, message).into());
        }

        timed::create::<_, TimedRecordingJob>(&self.log, &Provenance::default(), task).await?;
        self.recordings.reconcile().await;
        Ok(())
    }

    /// Ends a recording before its time. It is still listed.
    ///
    /// # Errors
    /// The log is unavailable.
    pub async fn stop(&self, mut task: Task) -> Result<(), Error> {
        let now = self.log.now();
        if task.is_over(now) {
            return Ok(());
        }
        task.work.stopped_at = Some(now);

        let command = jobs::put::<TimedRecordingJob>(&task.job_name(), &task, task.policy());
        self.log.submit::<Jobs>(&command).await?;
        self.recordings.reconcile().await;
        Ok(())
    }

    /// Forgets a recording. One that is running goes on until its publisher leaves, or its time
    /// ends.
    ///
    /// # Errors
    /// The log is unavailable.
    pub async fn delete(&self, mut task: Task) -> Result<(), Error> {
        task.is_deleted = true;
        let name = task.job_name();
        let command = if task.runs_at(self.log.now()) {
            jobs::put::<TimedRecordingJob>(&name, &task, task.policy())
        } else {
            jobs::remove::<TimedRecordingJob>(&name)
        };
        self.log.submit::<Jobs>(&command).await?;
        Ok(())
    }
}

/// The number of tasks that are not over. Each has a place among the cluster's recordings.
pub(super) fn count(log: &LogClient) -> usize {
    let now = log.now();
    timed::unfinished::<TimedRecordingJob>(log).iter().filter(|task| !task.is_over(now)).count()
}

/// The streams whose time it is, each with its settings.
pub(super) fn running(
    log: &LogClient,
) -> impl Iterator<Item = (StreamName, RecordingSpec)> + use<> {
    let now = log.now();
    let tasks = timed::unfinished::<TimedRecordingJob>(log).into_iter();
    tasks.filter(move |task| task.runs_at(now)).map(|task| (task.stream.clone(), task.spec()))
}

/// A job by which a stream is recorded now. Of several, it is one with a lease.
pub(super) fn job(log: &LogClient, stream: &str) -> Option<Job> {
    let state = log.state();
    let tasks = timed::unfinished::<TimedRecordingJob>(log).into_iter();
    let running = tasks.filter(|task| task.stream.as_str() == stream && task.runs_at(log.now()));
    let id = |task: Task| JobId::of::<TimedRecordingJob>(&task.job_name());
    let jobs = running.filter_map(|task| state.jobs.get(&id(task)));
    jobs.max_by_key(|job| job.lease().is_some()).cloned()
}

/// Ends when [`running`] may have changed by the clock alone.
pub(super) fn next_change(log: &LogClient) -> impl Future<Output = ()> + use<> {
    let now = log.now();
    let tasks = timed::unfinished::<TimedRecordingJob>(log).into_iter();
    let times = tasks.flat_map(|task| [task.time.start, task.time.end]);
    let wait = times.filter(|at| *at > now).min().map(|at| at.since(now).min(WAIT_MAX));
    let timer = wait.map(sleep);
    async move {
        match timer {
            Some(timer) => timer.await,
            None => std::future::pending().await,
        }
    }
}

/// Starts holding the jobs of the streams that are published to this node.
pub(super) fn start(log: &LogClient, registry: &StreamRegistry) -> Runner {
    Runner::start(log, Arc::new(JobHolder { log: log.clone(), registry: registry.clone() }))
}

struct JobHolder {
    log: LogClient,
    registry: StreamRegistry,
}

impl JobHolder {
    fn is_recording(&self, task: &Task) -> bool {
        task.runs_at(self.log.now()) && self.registry.publisher_of(&task.stream).is_some()
    }

    fn is_done(&self, task: &Task) -> bool {
        let is_published =
            self.is_recording(task) || self.registry.announced_by(&task.stream).is_some();
        task.is_over(self.log.now()) || (task.is_deleted && !is_published)
    }
}

impl Worker for JobHolder {
    type Kind = TimedRecordingJob;

    fn can_run(&self, _: &str, task: &Task) -> bool {
        self.is_recording(task) || self.is_done(task)
    }

    async fn run(&self, attempt: Attempt<TimedRecordingJob>) -> AttemptEnd<TimedRecordingJob> {
        let task = &attempt.spec;
        let mut changes = self.registry.changes();
        while self.is_recording(task) {
            let left = task.time.end.since(self.log.now());
            tokio::select! {
                () = attempt.cancel.cancelled() => return AttemptEnd::Release,
                Ok(()) = changes.changed() => {}
                () = sleep(left.min(WAIT_MAX)) => {}
            }
        }
        if self.is_done(task) { AttemptEnd::Done(()) } else { AttemptEnd::Release }
    }
}
