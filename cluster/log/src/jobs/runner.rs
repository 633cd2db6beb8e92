//! The job runner: claims the jobs of one kind and runs an attempt for each lease.

use std::{
    collections::{BTreeMap, BTreeSet},
    panic::AssertUnwindSafe,
    sync::Arc,
    time::Duration,
};

use futures_util::{FutureExt as _, future::BoxFuture};
use platform_runtime::spawn;
use proto::error::{ErrorCode, NodeError};
use state_machine::jobs::{
    AttemptReport, Job, JobAction, JobCommand, JobId, JobKind, Jobs, Leased as _,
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

    /// The stream or the library for which a job works on and on. While that belongs to an
    /// application that is shut out, the job's attempt is cancelled, and no node claims it.
    fn works_for(&self, _job: &Job) -> Option<String> {
        None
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

/// A [`Worker`] without its types, so that the runner is compiled once for all kinds of jobs.
trait AnyWorker: Send + Sync {
    /// Whether the job's spec can be read, and this node could do it now.
    fn accepts(&self, job: &Job) -> bool;

    /// As [`Worker::works_for`].
    fn beneficiary(&self, job: &Job) -> Option<String>;

    /// An attempt that has not begun, and ends with its outcome's label and its report.
    /// `None`: this node cannot do the job.
    fn prepare(
        self: Arc<Self>,
        job: &Job,
        epoch: u64,
        cancel: CancellationToken,
        log: LogClient,
    ) -> Option<Work>;
}

type Work = BoxFuture<'static, (&'static str, AttemptReport)>;

impl<W: Worker> AnyWorker for W {
    fn accepts(&self, job: &Job) -> bool {
        runnable_spec(self, job).is_some()
    }

    fn beneficiary(&self, job: &Job) -> Option<String> {
        self.works_for(job)
    }

    fn prepare(
        self: Arc<Self>,
        job: &Job,
        epoch: u64,
        cancel: CancellationToken,
        log: LogClient,
    ) -> Option<Work> {
        let spec = runnable_spec(&*self, job)?;
        let checkpoint = job.checkpoint::<W::Kind>();
        let attempt = Attempt { name: job.id.name.clone(), spec, checkpoint, epoch, cancel, log };

        Some(Box::pin(async move {
            match W::run(&self, attempt).await {
                AttemptEnd::Done(output) => ("done", AttemptReport::done::<W::Kind>(&output)),
                AttemptEnd::Retry(error) => ("failed", AttemptReport::Failed(error)),
                AttemptEnd::GiveUp(error) => ("failed", AttemptReport::Finished(Err(error))),
                AttemptEnd::Release => ("released", AttemptReport::Released),
            }
        }))
    }
}

fn runnable_spec<W: Worker>(worker: &W, job: &Job) -> Option<<W::Kind as JobKind>::Spec> {
    job.spec::<W::Kind>().filter(|spec| worker.can_run(&job.id.name, spec))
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
        Self::start_kind(log, W::Kind::KIND, worker)
    }

    fn start_kind(log: &LogClient, kind: &'static str, worker: Arc<dyn AnyWorker>) -> Self {
        for outcome in ["done", "failed", "released"] {
            attempts_total(kind, outcome).increment(0);
        }
        let runner =
            Self { stop: CancellationToken::new(), wake: Arc::default(), task: TaskTracker::new() };
        let attempts = Attempts {
            log: log.clone(),
            kind,
            worker,
            changes: Subscription::new(log),
            keeper: LeaseKeeper::new(log.clone(), kind),
            claiming: BTreeSet::new(),
            running: BTreeMap::new(),
            tasks: JoinSet::new(),
        };
        runner.task.spawn(spawn::boxed(attempts.run(runner.clone())));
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

struct Attempts {
    log: LogClient,
    kind: &'static str,
    worker: Arc<dyn AnyWorker>,
    changes: Subscription<Jobs, JobId>,
    keeper: LeaseKeeper<Jobs>,
    /// Jobs whose claim has no outcome yet.
    claiming: BTreeSet<JobId>,
    /// Attempts with their epochs. A job's next attempt here waits for the end of its last one.
    running: BTreeMap<JobId, (u64, CancellationToken)>,
    tasks: JoinSet<JobId>,
}

impl Attempts {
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
        let has_queued = self.log.state().jobs.queued(self.kind).next().is_some();
        !has_queued && self.running.is_empty() && self.claiming.is_empty() && self.keeper.is_idle()
    }

    /// Whether a job of this kind changed. A claim without effect is repeated only at the next
    /// tick.
    fn take_updates(&mut self, first: Update<Jobs, JobId>) -> bool {
        let (mut next, mut is_news) = (Some(first), false);
        while let Some(update) = next {
            match update {
                Update::Events { events, .. } => {
                    is_news |= events.iter().any(|id| id.kind == self.kind);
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
            let job = state.jobs.get(id).filter(|job| !self.is_shut_out(job));
            if job.and_then(|job| self.held_epoch(job)) != Some(*epoch) {
                cancel.cancel();
            }
        }

        let own = state.jobs.held_by(self.log.node(), self.kind);
        for job in own.chain(state.jobs.queued(self.kind)) {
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

    /// Whether a job must rest, because its application is shut out or its API key is withdrawn.
    fn is_shut_out(&self, job: &Job) -> bool {
        let state = self.log.state();
        let is_owner_shut_out =
            || self.worker.beneficiary(job).is_some_and(|it| state.applications.is_shut_out(&it));
        state.withdrawn_keys.has_paused_job(&job.id)
            || (state.applications.has_shut_out() && is_owner_shut_out())
    }

    fn may_claim(&self, job: &Job) -> bool {
        let Some(not_before) = job.free_from(self.log.log_time()) else { return false };
        if !self.keeper.is_active() || self.is_shut_out(job) || !self.worker.accepts(job) {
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
        let cancel = CancellationToken::new();
        let attempt_cancel = cancel.child_token();
        let worker = Arc::clone(&self.worker);
        let work = worker.prepare(job, epoch, attempt_cancel.clone(), self.log.clone());
        let Some(work) = work.filter(|_| !self.is_shut_out(job)) else {
            return self.submit(&Jobs::release(job.id.clone(), epoch));
        };
        let id = job.id.clone();
        let kind = self.kind;
        tracing::info!(kind, name = id.name, epoch, attempt = job.attempts, "job started");
        self.running.insert(id.clone(), (epoch, cancel.clone()));

        let log = self.log.clone();
        let work = attempt_and_report(work, kind, id.clone(), epoch, attempt_cancel, log);
        self.tasks.spawn(spawn::boxed(async move {
            let overdue = cancel.cancelled().then(|()| tokio::time::sleep(CANCEL_WITHIN));
            tokio::select! { () = work => {}, () = overdue => {} }
            id
        }));
    }
}

async fn attempt_and_report(
    work: Work,
    kind: &'static str,
    job: JobId,
    epoch: u64,
    cancel: CancellationToken,
    log: LogClient,
) {
    // The work is outside the span's scope: an attempt may propose for weeks.
    let mut span = platform_telemetry::traces::Span::root("job");
    span.set("stoa.job.kind", kind);
    span.set_number("stoa.job.epoch", epoch);
    let ended = AssertUnwindSafe(work).catch_unwind().await;
    let panicked = |_| ("failed", AttemptReport::Failed("the worker panicked".to_owned()));
    let (outcome, report) = ended.unwrap_or_else(panicked);
    attempts_total(kind, outcome).increment(1);
    span.set("stoa.job.outcome", outcome);
    if let AttemptReport::Failed(error) | AttemptReport::Finished(Err(error)) = &report {
        // No finding: the part that owns the job judges that.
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
