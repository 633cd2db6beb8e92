//! The switchers of this node: starts them where they are due, and reports them to the log.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use cluster_log::{
    LogClient, Update,
    jobs::{Attempt, AttemptEnd, Worker},
};
use live_core::failover::{Format, Input, Source};
use live_origin::StreamRegistry;
use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::id::StreamName;
use state_machine::jobs::{Job, JobId, JobKind as _, JobStatus, Jobs};
use tokio::{
    sync::watch,
    time::{MissedTickBehavior, interval},
};
use tokio_util::{sync::CancellationToken, task::AbortOnDropHandle};

use super::{
    job::{FailoverJob, Progress, Report, Spec},
    slates::Slates,
    switching::{Switching, switches},
};

/// Interval for looking for streams whose switcher on another node has gone.
const CHECK_EVERY: Duration = Duration::from_millis(100);
/// How long other nodes leave a stream without a switcher to the node of its encoder, which does
/// not take it if that encoder hangs.
const ENCODER_HEAD_START: Duration = Duration::from_secs(2);
/// How long a node that never saw a stream leaves it to those that did.
const WITNESS_HEAD_START: Duration = Duration::from_secs(10);

/// Follows the cluster's failovers.
pub(super) struct Switchers {
    log: LogClient,
    registry: StreamRegistry,
    slates: Arc<Slates>,
    entries: Mutex<BTreeMap<StreamName, Entry>>,
    stopped: CancellationToken,
}

/// A stream that has a failover, or an input or a switcher on this node.
struct Entry {
    /// `None`: it has no failover.
    spec: watch::Sender<Option<Arc<Spec>>>,
    /// `None`: no switcher here publishes the stream.
    progress: watch::Sender<Option<Progress>>,
    task: Option<AbortOnDropHandle<()>>,
    /// The epoch of the latest report of this process.
    reported_epoch: Option<u64>,
    /// Whether this process has seen the stream on air. After a restore, or a stop of all nodes,
    /// none has, and the stream has no viewers for whom a slate should go on air.
    is_witness: bool,
}

impl Switchers {
    pub(super) fn start(
        log: &LogClient,
        registry: &StreamRegistry,
        slates: &Arc<Slates>,
    ) -> Arc<Self> {
        for source in Input::ALL.map(Source::Input).into_iter().chain([Source::Slate]) {
            switches(source).increment(0);
        }
        let switchers = Arc::new(Self {
            log: log.clone(),
            registry: registry.clone(),
            slates: Arc::clone(slates),
            entries: Mutex::default(),
            stopped: CancellationToken::new(),
        });
        // Before any encoder is admitted, for it would take the name of its switcher.
        switchers.reload();
        spawn::task(Arc::clone(&switchers).follow());
        switchers
    }

    /// Ends them. Viewers wait for another node's.
    pub(super) fn stop(&self) {
        self.stopped.cancel();
        self.entries.lock().clear();
    }

    /// The state of a stream's switcher, if it is here.
    pub(super) fn progress(&self, stream: &str) -> Option<Progress> {
        self.entries.lock().get(stream)?.progress.borrow().clone()
    }

    /// Reads the failovers from the log.
    pub(super) fn reload(&self) {
        let mut entries = self.entries.lock();
        let state = self.log.state();
        let specs: BTreeMap<StreamName, Arc<Spec>> = state
            .jobs
            .of_kind(FailoverJob::KIND)
            .filter_map(|job| Some((job.id.name.as_str().into(), Arc::new(Spec::of(job)?))))
            .collect();

        for stream in specs.keys() {
            entries.entry(stream.clone()).or_insert_with(Entry::new);
        }
        for (stream, entry) in entries.iter() {
            entry.spec.send_replace(specs.get(stream).cloned());
        }
        let backups = specs.into_iter().map(|(stream, spec)| (stream, spec.settings.backup));
        self.registry.set_failovers(backups.collect());
    }

    async fn follow(self: Arc<Self>) {
        let mut updates = self.log.subscribe::<Jobs>();
        let mut changes = self.registry.changes();
        let mut checks = interval(CHECK_EVERY);
        checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        self.reload();
        loop {
            // An entry is added only after a change of the jobs or of the registry.
            let has_entries = !self.entries.lock().is_empty();
            tokio::select! {
                () = self.stopped.cancelled() => return,
                update = updates.next() => {
                    let is_news = match update {
                        Update::Events { events, .. } => events.iter().any(|id| self.is_news(id)),
                        Update::Gap => true,
                    };
                    if !is_news {
                        continue;
                    }
                    self.reload();
                }
                _ = changes.changed() => {}
                _ = checks.tick(), if has_entries => {}
            }
            self.start_due();
        }
    }

    /// Whether a job that has changed is a failover that this node knows differently. Most changes
    /// are reports.
    fn is_news(&self, id: &JobId) -> bool {
        if id.kind != FailoverJob::KIND {
            return false;
        }
        let spec = self.log.state().jobs.get(id).and_then(Spec::of);
        let entries = self.entries.lock();
        let known = entries.get(id.name.as_str()).and_then(|entry| entry.spec.borrow().clone());
        known.as_deref() != spec.as_ref()
    }

    /// Starts the switchers of streams that have an input here, and no publisher.
    fn start_due(&self) {
        let with_input = self.registry.with_input_here();
        let mut entries = self.entries.lock();
        entries.retain(|stream, entry| {
            entry.spec.borrow().is_some() || entry.is_running() || with_input.contains(stream)
        });
        for (stream, entry) in entries.iter_mut().filter(|(_, entry)| !entry.is_witness) {
            entry.is_witness = self.registry.is_published_anywhere(stream);
        }

        for stream in with_input {
            let entry = entries.entry(stream.clone()).or_insert_with(Entry::new);
            if !entry.is_running() && self.registry.is_switcher_due(&stream) {
                self.spawn(stream, entry, None);
            }
        }
    }

    /// Starts a switcher; with a format, one that takes over a stream which is on air.
    fn spawn(&self, stream: StreamName, entry: &mut Entry, resumed: Option<Format>) {
        if self.stopped.is_cancelled() {
            return;
        }
        let switching = Switching::new(
            stream,
            self.registry.clone(),
            Arc::clone(&self.slates),
            entry.spec.subscribe(),
            entry.progress.clone(),
            resumed,
        );
        entry.task = Some(AbortOnDropHandle::new(spawn::task(switching.run())));
    }

    /// Whether a stream was on air when its switcher died, and no encoder's node will go on.
    fn is_orphan(&self, stream: &str) -> bool {
        let state = self.log.state();
        let Some(job) = state.jobs.get(&JobId::of::<FailoverJob>(stream)) else { return false };
        let was_on_air = job.checkpoint::<FailoverJob>().is_some_and(|it| it.progress.is_some());
        if !was_on_air || self.registry.is_published_anywhere(&stream.into()) {
            return false;
        }

        let has_encoder = self.registry.has_publisher(&stream.into());
        let is_witness = self.entries.lock().get(stream).is_some_and(|entry| entry.is_witness);
        match job.status {
            JobStatus::Queued { not_before } if !is_witness => {
                not_before + WITNESS_HEAD_START <= self.log.log_time()
            }
            JobStatus::Queued { not_before } if has_encoder => {
                not_before + ENCODER_HEAD_START <= self.log.log_time()
            }
            JobStatus::Queued { .. } | JobStatus::Running(_) | JobStatus::Finished { .. } => true,
        }
    }

    /// Takes up a lease, and returns what is to be reported under it. If the former holder has died
    /// with the stream on air, a switcher here takes over.
    fn adopt(&self, attempt: &Attempt<FailoverJob>) -> Option<watch::Receiver<Option<Progress>>> {
        let stream = StreamName::from(attempt.name.as_str());
        let mut entries = self.entries.lock();
        let entry = entries.get_mut(&stream)?;

        // This process knows better than its own report, which it could not renew without a leader.
        let foreign =
            attempt.checkpoint.as_ref().filter(|it| Some(it.epoch) != entry.reported_epoch);
        let orphan = foreign.and_then(|it| it.progress.as_ref()).filter(|_| entry.is_witness);
        if let Some(progress) = orphan.filter(|_| !self.registry.is_published_anywhere(&stream)) {
            self.spawn(stream, entry, Some(progress.format));
        }
        entry.reported_epoch = Some(attempt.epoch);
        Some(entry.progress.subscribe())
    }
}

impl Worker for Switchers {
    type Kind = FailoverJob;

    fn can_run(&self, stream: &str, _: &String) -> bool {
        self.progress(stream).is_some() || self.is_orphan(stream)
    }

    fn works_for(&self, job: &Job) -> Option<String> {
        Some(job.id.name.clone())
    }

    async fn run(&self, attempt: Attempt<FailoverJob>) -> AttemptEnd<FailoverJob> {
        if let Some(progress) = self.adopt(&attempt) {
            attempt.cancel.run_until_cancelled(report(&attempt, progress)).await;
        }
        AttemptEnd::Release
    }
}

impl Entry {
    fn new() -> Self {
        Self {
            spec: watch::Sender::new(None),
            progress: watch::Sender::new(None),
            task: None,
            reported_epoch: None,
            is_witness: false,
        }
    }

    fn is_running(&self) -> bool {
        self.task.as_ref().is_some_and(|task| !task.is_finished())
    }
}

/// Saves each state of a switcher, until its stream is off or the lease is lost.
async fn report(attempt: &Attempt<FailoverJob>, mut states: watch::Receiver<Option<Progress>>) {
    loop {
        let progress = states.borrow_and_update().clone();
        let is_off = progress.is_none();
        let is_saved = attempt.save(&Report { epoch: attempt.epoch, progress }).await.is_ok();
        if is_off || !is_saved || states.changed().await.is_err() {
            return;
        }
    }
}
