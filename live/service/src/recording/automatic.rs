//! Tells the cluster which node records a stream without a request. The library needs that for
//! its clips, and to know when an asset is whole.
//!
//! The job only follows the recording, which never waits for it, and ends with it.

use std::{sync::Arc, time::Duration};

use cluster_log::{
    LogClient,
    jobs::{Attempt, AttemptEnd, Runner, Worker},
};
use futures_util::future::join_all;
use live_origin::StreamRegistry;
use platform_runtime::spawn;
use proto::id::StreamName;
use state_machine::jobs::{self, Job, JobId, JobKind, JobPolicy, Jobs};
use tokio::time::sleep;

use crate::automatic_outputs::Decision;

/// How often a node that records looks whether the jobs are still there: while it was cut off,
/// another may have ended them.
const LOOK_EVERY: Duration = Duration::from_secs(5);

/// A recording by a rule or by the back end's answer. It is named as its stream.
pub(super) struct AutomaticRecordingJob;

impl JobKind for AutomaticRecordingJob {
    const KIND: &'static str = "automatic-recording";
    type Spec = ();
    type Checkpoint = ();
    type Output = ();
}

/// The job of a stream that is being recorded so.
pub(super) fn job(log: &LogClient, stream: &str) -> Option<Job> {
    let id = JobId::of::<AutomaticRecordingJob>(stream);
    log.state().jobs.get(&id).filter(|job| !job.is_finished()).cloned()
}

/// Starts making and holding the jobs of this node's recordings.
pub(super) fn start(log: &LogClient, registry: &StreamRegistry, decision: &Decision) -> Runner {
    let holder = Arc::new(JobHolder {
        log: log.clone(),
        registry: registry.clone(),
        decision: decision.clone(),
    });
    spawn::task(Arc::clone(&holder).make_jobs());
    Runner::start(log, holder)
}

struct JobHolder {
    log: LogClient,
    registry: StreamRegistry,
    decision: Decision,
}

impl JobHolder {
    fn records(&self, stream: &StreamName) -> bool {
        let is_wanted = self.decision.borrow().get(stream).is_some_and(|outputs| outputs.record);
        is_wanted && self.registry.publisher_of(stream).is_some()
    }

    async fn make_jobs(self: Arc<Self>) {
        let mut decision = self.decision.clone();
        let mut changes = self.registry.changes();
        let prefer = Some(self.log.node());

        loop {
            let mut streams: Vec<_> = decision.borrow_and_update().keys().cloned().collect();
            streams.retain(|stream| self.records(stream));
            let missing = streams.iter().filter(|it| job(&self.log, it.as_str()).is_none());
            let create = |stream: &StreamName| {
                let policy = JobPolicy { keep_for: Duration::ZERO, prefer, ..JobPolicy::default() };
                let command = jobs::create::<AutomaticRecordingJob>(stream.as_str(), &(), policy);
                self.log.submit::<Jobs>(&command)
            };
            // What fails is still missing at the next look.
            let submitted: Vec<_> = missing.map(create).collect();
            join_all(submitted).await;

            tokio::select! {
                changed = decision.changed() => if changed.is_err() { return },
                Ok(()) = changes.changed() => {}
                () = sleep(LOOK_EVERY), if !streams.is_empty() => {}
            }
        }
    }
}

impl Worker for JobHolder {
    type Kind = AutomaticRecordingJob;

    /// Any node ends the job of one that has died, unless the stream has a new origin.
    fn can_run(&self, stream: &str, (): &()) -> bool {
        self.registry.announced_by(&stream.into()).is_none()
    }

    async fn run(&self, attempt: Attempt<AutomaticRecordingJob>) -> AttemptEnd<Self::Kind> {
        let stream = StreamName::from(attempt.name.as_str());
        let mut decision = self.decision.clone();
        let mut changes = self.registry.changes();

        while self.records(&stream) {
            tokio::select! {
                () = attempt.cancel.cancelled() => return AttemptEnd::Release,
                Ok(()) = decision.changed() => {}
                Ok(()) = changes.changed() => {}
            }
        }
        AttemptEnd::Done(())
    }
}
