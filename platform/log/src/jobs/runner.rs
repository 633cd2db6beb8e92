//! The job runner: claims the jobs of one kind and runs an attempt for each lease.

use std::{
    collections::{BTreeMap, BTreeSet},
    panic::AssertUnwindSafe,
    sync::Arc,
    time::Duration,
};

use futures_util::FutureExt as _;
use proto::error::{ErrorCode, NodeError};
use state_machine::jobs::{
    AttemptReport, Job, JobAction, JobCommand, JobId, JobKind, JobStatus, Jobs, Leased as _,
};
use tokio::{sync::Notify, task::JoinSet};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use super::{LeaseKeeper, lease_keeper::CLAIMS_MAX};
use crate::{LogClient, Subscription, Update};

/// How long other nodes leave a queued job to its preferred node.
const HEAD_START: Duration = Duration::from_secs(1);
/// A cancelled attempt is dropped if it has not ended by then.
const CANCEL_WITHIN: Duration = Duration::from_secs(3);

/// Does the jobs of one kind.
pub trait Worker: Send + Sync + 'static {
    /// The kind.
    type Kind: JobKind;

    /// Whether this node could do a job now. Asked before each claim, several times a second.
    fn can_run(&self, _name: &str, _spec: &<Self::Kind as JobKind>::Spec) -> bool {
        true
    }

    /// Makes one attempt, and ends it soon after [`Attempt::cancel`]. An earlier attempt may have
    /// done any part of the work, and on a node that is cut off may go on for a few seconds.
    fn run(
        &self,
        attempt: Attempt<Self::Kind>,
    ) -> impl Future<Output = AttemptEnd<Self::Kind>> + Send;
}

/// One lease of a job.
pub struct Attempt<K: JobKind> {
    /// The job's name.
    pub name: String,
    /// What is to be done.
    pub spec: K::Spec,
    /// How far earlier attempts came.
    pub checkpoint: Option<K::Checkpoint>,
    /// The epoch of the lease.
    pub epoch: u64,
    /// Fires when the lease is lost, the job is removed, or the node stops.
    pub cancel: CancellationToken,
    /// The log that holds the job.
    pub log: LogClient,
}

impl<K: JobKind> Attempt<K> {
    /// Stores a checkpoint durably.
    ///
    /// # Errors
    /// It is too large, or the lease is lost.
    pub async fn save(&self, checkpoint: &K::Checkpoint) -> Result<(), NodeError> {
        let report = AttemptReport::checkpoint::<K>(checkpoint);
        let action = JobAction::Report { epoch: self.epoch, report };
        let command = JobCommand { job: JobId::of::<K>(&self.name), action };
        let job = self.log.submit_until_applied::<Jobs>(&command).await?;
        let held = job.and_then(|job| job.lease()).filter(|lease| lease.epoch == self.epoch);
        held.map(drop).ok_or_else(|| NodeError::new(ErrorCode::NotFound, "the job's lease is lost"))
    }
}

/// How an attempt ended.
pub enum AttemptEnd<K: JobKind> {
    /// The job is done.
    Done(K::Output),
    /// It failed, and is tried again after a back-off.
    Retry(String),
    /// It failed for good.
    GiveUp(String),
    /// It was cancelled, or is for another node to continue.
    Release,
}

/// The handle of a running worker. Cheap to clone; dropping it stops nothing.
#[derive(Clone, Debug)]
pub struct Runner {
    stop: CancellationToken,
    wake: Arc<Notify>,
    task: TaskTracker,
}

impl Runner {
    /// Runs a worker's jobs on this node.
    pub fn start<W: Worker>(log: &LogClient, worker: Arc<W>) -> Self {
        for outcome in ["done", "failed", "released"] {
            attempts_total(W::Kind::KIND, outcome).increment(0);
        }
        let runner =
            Self { stop: CancellationToken::new(), wake: Arc::default(), task: TaskTracker::new() };
        let attempts = Attempts {
            log: log.clone(),
            worker,
            changes: Subscription::new(log),
            keeper: LeaseKeeper::new(log.clone(), W::Kind::KIND),
            claiming: BTreeSet::new(),
            running: BTreeMap::new(),
            tasks: JoinSet::new(),
        };
        runner.task.spawn(attempts.run(runner.clone()));
        runner.task.close();
        runner
    }

    /// Asks [`Worker::can_run`] again at once.
    pub fn wake(&self) {
        self.wake.notify_one();
    }

    /// Ends this node's attempts and releases their jobs.
    pub async fn stop(&self) {
        self.stop.cancel();
        self.task.wait().await;
    }
}

struct Attempts<W> {
    log: LogClient,
    worker: Arc<W>,
    changes: Subscription<Jobs, JobId>,
    keeper: LeaseKeeper<Jobs>,
    /// Jobs whose claim has no outcome yet.
    claiming: BTreeSet<JobId>,
    /// Attempts with their epochs. A job's next attempt here waits for the end of its last one.
    running: BTreeMap<JobId, (u64, CancellationToken)>,
    tasks: JoinSet<JobId>,
}

impl<W: Worker> Attempts<W> {
    async fn run(mut self, handle: Runner) {
        let mut is_idle = false;
        loop {
            let is_news = tokio::select! {
                update = self.changes.next() => self.take_updates(update),
                () = self.keeper.tick(), if !is_idle => true,
                () = handle.wake.notified() => true,
                Some(Ok(id)) = self.tasks.join_next() => self.running.remove(&id).is_some(),
                () = handle.stop.cancelled() => break,
            };
            if is_news {
                self.reconcile();
                is_idle = self.is_idle();
            }
        }
        self.running.values().for_each(|(_, cancel)| cancel.cancel());
        while self.tasks.join_next().await.is_some() {}
        self.keeper.release_all().await;
    }

    /// Whether there is no job to run or to claim. Every change of a job is an event, and this node
    /// gets a lease only by its own claim, so it needs no tick until then.
    fn is_idle(&self) -> bool {
        let has_queued = self.log.state().jobs.queued(W::Kind::KIND).next().is_some();
        !has_queued && self.running.is_empty() && self.claiming.is_empty() && self.keeper.is_idle()
    }

    /// Whether a job of this kind changed. A claim without effect is repeated only at the next
    /// tick.
    fn take_updates(&mut self, first: Update<Jobs, JobId>) -> bool {
        let (mut next, mut is_news) = (Some(first), false);
        while let Some(update) = next {
            match update {
                Update::Events { events, .. } => {
                    is_news |= events.iter().any(|id| id.kind == W::Kind::KIND);
                }
                Update::Done(id, _) => _ = self.claiming.remove(&id),
                Update::Gap => is_news = true,
            }
            next = self.changes.try_next();
        }
        is_news
    }

    fn reconcile(&mut self) {
        let state = self.log.state();
        for (id, (epoch, cancel)) in &self.running {
            if state.jobs.get(id).and_then(|job| self.held_epoch(job)) != Some(*epoch) {
                cancel.cancel();
            }
        }

        let own = state.jobs.held_by(self.log.node(), W::Kind::KIND);
        for job in own.chain(state.jobs.queued(W::Kind::KIND)) {
            if self.running.contains_key(&job.id) || self.claiming.contains(&job.id) {
                continue;
            }
            if let Some(epoch) = self.held_epoch(job) {
                self.begin(job, epoch);
            } else if self.claiming.len() < CLAIMS_MAX && self.may_claim(job) {
                self.submit(&Jobs::claim(job.id.clone(), self.log.node(), None));
            }
        }
    }

    fn submit(&mut self, command: &JobCommand) {
        self.claiming.insert(command.job.clone());
        self.changes.submitter().submit::<Jobs>(command, command.job.clone());
    }

    fn held_epoch(&self, job: &Job) -> Option<u64> {
        job.lease().filter(|lease| self.keeper.holds(*lease)).map(|lease| lease.epoch)
    }

    fn runnable(&self, job: &Job) -> Option<<W::Kind as JobKind>::Spec> {
        job.spec::<W::Kind>().filter(|spec| self.worker.can_run(&job.id.name, spec))
    }

    fn may_claim(&self, job: &Job) -> bool {
        let JobStatus::Queued { not_before } = job.status else { return false };
        if !self.keeper.is_active() || self.runnable(job).is_none() {
            return false;
        }
        let is_rival = |node| node != self.log.node() && self.log.reachable().contains(&node);
        if job.policy.prefer.is_some_and(is_rival) {
            return not_before + HEAD_START <= self.log.log_time();
        }
        // Without a back-off the claim does not wait for this node's clock to reach the leader's.
        job.failures == 0 || not_before <= self.log.log_time()
    }

    fn begin(&mut self, job: &Job, epoch: u64) {
        let Some(spec) = self.runnable(job) else {
            return self.submit(&Jobs::release(job.id.clone(), epoch));
        };
        let (name, cancel) = (job.id.name.clone(), CancellationToken::new());
        tracing::info!(kind = W::Kind::KIND, name, epoch, attempt = job.attempts, "job started");
        self.running.insert(job.id.clone(), (epoch, cancel.clone()));
        let (checkpoint, log) = (job.checkpoint::<W::Kind>(), self.log.clone());
        let attempt = Attempt { name, spec, checkpoint, epoch, cancel: cancel.child_token(), log };
        let (id, work) = (job.id.clone(), attempt_and_report(Arc::clone(&self.worker), attempt));
        self.tasks.spawn(async move {
            let overdue = cancel.cancelled().then(|()| tokio::time::sleep(CANCEL_WITHIN));
            tokio::select! { () = work => {}, () = overdue => {} }
            id
        });
    }
}

async fn attempt_and_report<W: Worker>(worker: Arc<W>, attempt: Attempt<W::Kind>) {
    let (kind, job) = (W::Kind::KIND, JobId::of::<W::Kind>(&attempt.name));
    let (log, epoch, cancel) = (attempt.log.clone(), attempt.epoch, attempt.cancel.clone());
    // The work is outside the span's scope: an attempt may propose for weeks.
    let mut span = platform_traces::Span::root("job");
    span.set("stoa.job.kind", kind);
    span.set_number("stoa.job.epoch", epoch);
    let (outcome, report) = match AssertUnwindSafe(worker.run(attempt)).catch_unwind().await {
        Ok(AttemptEnd::Done(output)) => ("done", AttemptReport::done::<W::Kind>(&output)),
        Ok(AttemptEnd::Retry(error)) => ("failed", AttemptReport::Failed(error)),
        Ok(AttemptEnd::GiveUp(error)) => ("failed", AttemptReport::Finished(Err(error))),
        Ok(AttemptEnd::Release) => ("released", AttemptReport::Released),
        Err(_) => ("failed", AttemptReport::Failed("the worker panicked".to_owned())),
    };
    attempts_total(kind, outcome).increment(1);
    span.set("stoa.job.outcome", outcome);
    if let AttemptReport::Failed(error) | AttemptReport::Finished(Err(error)) = &report {
        tracing::warn!(kind, name = job.name, error, "job attempt failed");
        span.fail(outcome);
    }
    // The lease of a cancelled attempt is gone, or is the keeper's to renew or release.
    if report != AttemptReport::Released || !cancel.is_cancelled() {
        let command = JobCommand { job, action: JobAction::Report { epoch, report } };
        let _ = span.as_parent().scope(log.submit_until_applied::<Jobs>(&command)).await;
    }
}

fn attempts_total(kind: &'static str, outcome: &'static str) -> metrics::Counter {
    metrics::counter!("stoa_job_attempts_total", "kind" => kind, "outcome" => outcome)
}
