//! Recordings on request: jobs that follow their stream from node to node.
//!
//! Every node keeps a recorder ready for every job, and a recorder writes only what is published to
//! its own node. The publisher thus excludes other writers, and the lease only tells the cluster
//! where the job runs. No frame waits for a claim, and a node without a leader goes on recording.

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    path::Path,
    sync::Arc,
    time::Duration,
};

use cluster_http::Error;
use cluster_log::{
    Demand, LogClient,
    jobs::{Attempt, AttemptEnd, JobQueue, Runner, Worker},
};
use futures_util::future::join_all;
use live_origin::{
    StreamRegistry,
    record::{Recording, Recordings},
    registry::FaultStage,
};
use platform_runtime::spawn;
use proto::{
    application::Limit,
    error::{ErrorCode, NodeError},
    id::StreamName,
    recorded_file::RecordingSource,
};
use state_machine::jobs::{self, Job, JobKind, JobPolicy, Jobs};
use tokio::{
    sync::Mutex,
    time::{sleep, timeout},
};

use super::{
    automatic::{self, AutomaticRecordingJob},
    spec::RecordingSpec,
    thumbnails::{ThumbnailJob, Thumbnailer},
    timed,
};
use crate::{
    automatic_outputs::{Decision, STORE_IS_FULL},
    saved_jobs,
};

/// How long the request that ends a recording waits for its file to get a second copy.
const STORED_WITHIN: Duration = Duration::from_secs(10);
/// How often recorders are held against `stored_bytes`, whose meter has no event.
const CHECK_QUOTAS_EVERY: Duration = Duration::from_secs(10);
/// A file of specs by stream, which is imported into the log and then removed.
const FILE: &str = "recording.json";

/// A recording on request. It is named as its stream.
struct RecordingJob;

impl JobKind for RecordingJob {
    const KIND: &'static str = "recording";
    type Spec = RecordingSpec;
    type Checkpoint = ();
    type Output = ();
}

/// Holds the lease of a job while its stream is published to this node.
struct OriginLease(StreamRegistry);

impl Worker for OriginLease {
    type Kind = RecordingJob;

    fn can_run(&self, stream: &str, _: &RecordingSpec) -> bool {
        self.0.publisher_of(&stream.into()).is_some()
    }

    async fn run(&self, attempt: Attempt<RecordingJob>) -> AttemptEnd<RecordingJob> {
        let mut changes = self.0.changes();
        let unpublished = async {
            while self.can_run(&attempt.name, &attempt.spec) && changes.changed().await.is_ok() {}
        };
        attempt.cancel.run_until_cancelled(unpublished).await;
        AttemptEnd::Release
    }
}

/// This node's recorder for one job. It ends on drop.
struct Recorder {
    spec: RecordingSpec,
    recording: Recording,
    _screenshots: Option<ThumbnailJob>,
}

/// The recordings on request of the cluster.
pub(crate) struct RecordingJobs {
    jobs: JobQueue,
    pub(super) per_node_max: usize,
    log: LogClient,
    /// The streams that this node records without a request.
    automatic: Decision,
    automatic_runner: Runner,
    timed_runner: Runner,
    recordings: Recordings,
    pub(super) thumbnailer: Thumbnailer,
    registry: StreamRegistry,
    /// Locked until the files of removed recorders are finished. `None`: the stream's application
    /// may store no more.
    recorders: Mutex<BTreeMap<StreamName, Option<Recorder>>>,
}

impl RecordingJobs {
    /// Starts this node's recorders.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(crate) fn open(
        log: &LogClient,
        registry: &StreamRegistry,
        recordings: &Recordings,
        thumbnailer: Thumbnailer,
        data: &Path,
        per_node_max: usize,
        automatic: Decision,
    ) -> io::Result<Arc<Self>> {
        let file = data.join(FILE);
        let saved = saved_jobs::read::<RecordingSpec>(&file)?.into_iter().collect();
        let lease = Arc::new(OriginLease(registry.clone()));
        let jobs = JobQueue::start_with_import(log, lease, file, saved);
        let this = Arc::new(Self {
            jobs,
            per_node_max,
            log: log.clone(),
            automatic_runner: automatic::start(log, registry, &automatic),
            timed_runner: timed::start(log, registry),
            automatic,
            recordings: recordings.clone(),
            thumbnailer,
            registry: registry.clone(),
            recorders: Mutex::default(),
        });
        spawn::task(Arc::clone(&this).follow());
        Ok(this)
    }

    /// Records a stream whenever it is live, and returns whether that is new. Called again with
    /// another spec, it is recorded like that in a new file; without one, nothing changes.
    pub(super) async fn begin(
        &self,
        stream: &str,
        spec: Option<RecordingSpec>,
    ) -> Result<bool, Error> {
        if !self.streams().iter().any(|recorded| recorded.as_str() == stream) {
            self.log.permit(stream, Demand::Storage)?;
        }
        let reserved = timed::count(&self.log);
        saved_jobs::check_capacity(
            &self.jobs,
            stream,
            "live.recorded_max",
            self.per_node_max,
            reserved,
        )?;
        let policy = JobPolicy::default();
        let command = match spec {
            Some(spec) => jobs::put::<RecordingJob>(stream, &spec, policy),
            None => jobs::create::<RecordingJob>(stream, &RecordingSpec::default(), policy),
        };
        let before = self.jobs.submit(&command).await?;
        self.reconcile().await;
        Ok(before.is_none())
    }

    /// Withdraws the request to record; a file on this node is finished on return, unless the
    /// stream is also recorded without a request. `false`: there was none.
    pub(super) async fn end(&self, stream: &str) -> Result<bool, Error> {
        let before = self.jobs.submit(&jobs::remove::<RecordingJob>(stream)).await?;
        self.reconcile().await;
        if automatic::job(&self.log, stream).or_else(|| timed::job(&self.log, stream)).is_some() {
            // The recording goes on without the request, so there is no end to wait for.
            if before.is_some() {
                return Ok(true);
            }
            let message = "the stream is recorded by live.outputs, by the back end's answer, by \
                           its owner's switch or by a task; that ends with its publisher, the \
                           switch or the task";
            return Err(NodeError::new(ErrorCode::StreamBusy, message).into());
        }

        let source = RecordingSource { stream: Some(stream.into()), ..RecordingSource::default() };
        let _ = timeout(STORED_WITHIN, self.recordings.until_announced(&source)).await;
        Ok(before.is_some())
    }

    /// The job of a stream.
    pub(crate) fn job(&self, stream: &str) -> Option<Job> {
        self.untimed(stream).or_else(|| timed::job(&self.log, stream))
    }

    /// The job of a stream that is recorded by a request, a rule or an answer.
    pub(super) fn untimed(&self, stream: &str) -> Option<Job> {
        self.jobs.job(stream).or_else(|| automatic::job(&self.log, stream))
    }

    /// The number of streams that are recorded by a request.
    pub(super) fn request_count(&self) -> usize {
        self.jobs.count()
    }

    /// Whether this node records a stream while it is published here.
    pub(crate) fn records(&self, stream: &StreamName) -> bool {
        let is_automatic = self.automatic.borrow().get(stream).is_some_and(|it| it.record);
        let is_timed = || timed::job(&self.log, stream.as_str()).is_some();
        is_automatic || self.jobs.job(stream.as_str()).is_some() || is_timed()
    }

    /// What is recorded.
    pub(super) fn streams(&self) -> Vec<StreamName> {
        let state = self.log.state();
        let automatic = state.jobs.of_kind(AutomaticRecordingJob::KIND);
        let mut jobs = self.jobs.jobs();
        jobs.extend(automatic.filter(|job| !job.is_finished()).cloned());

        let mut streams: BTreeSet<StreamName> =
            jobs.into_iter().map(|job| job.id.name.into()).collect();
        streams.extend(timed::running(&self.log).map(|(stream, _)| stream));
        streams.into_iter().collect()
    }

    /// Releases this node's leases.
    pub(crate) async fn stop(&self) {
        let runner = self.jobs.runner();
        tokio::join!(runner.stop(), self.automatic_runner.stop(), self.timed_runner.stop());
    }

    /// Keeps the recorders in line with the jobs.
    async fn follow(self: Arc<Self>) {
        let mut automatic = self.automatic.clone();
        loop {
            let mut updates = self.log.subscribe::<Jobs>();
            // Before the recorders are made, so that no time passes unnoticed in between.
            let next_time = timed::next_change(&self.log);
            self.reconcile().await;
            tokio::select! {
                () = next_time => {}
                () = sleep(CHECK_QUOTAS_EVERY) => {}
                _ = updates.next() => {}
                Ok(()) = automatic.changed() => {}
            }
        }
    }

    /// Gives each job a recorder, and finishes the others. At its application's `stored_bytes`, a
    /// stream keeps its recorder only until its broadcast ends.
    pub(super) async fn reconcile(&self) {
        let mut recorders = self.recorders.lock().await;
        let mut old = std::mem::take(&mut *recorders);
        for (stream, spec) in self.specs() {
            let before = old.get(&stream).and_then(Option::as_ref);
            let is_live = self.registry.publisher_of(&stream).is_some();
            let is_running = is_live && before.is_some();
            if !is_running && self.is_store_full(&stream) {
                // Again and again, because a new publisher begins without faults.
                let fault = is_live.then(|| STORE_IS_FULL.to_owned());
                self.registry.set_fault(&stream, FaultStage::Recording, fault);
                recorders.insert(stream, None);
                continue;
            }
            let is_same = before.is_some_and(|recorder| recorder.spec == spec);
            let kept = if is_same { old.remove(&stream).flatten() } else { None };
            let recorder = kept.unwrap_or_else(|| self.recorder(&stream, spec));
            recorders.insert(stream, Some(recorder));
        }

        for (stream, recorder) in &old {
            if recorder.is_none() && !matches!(recorders.get(stream), Some(None)) {
                self.registry.set_fault(stream, FaultStage::Recording, None);
            }
        }
        // A successor has begun with the newest key frame: nothing is lost between the two.
        join_all(old.into_values().flatten().map(|recorder| recorder.recording.stop())).await;
    }

    fn is_store_full(&self, stream: &StreamName) -> bool {
        let state = self.log.state();
        let owner = state.applications.owner(stream.as_str());
        owner.is_some_and(|owner| owner.is_exhausted(Limit::StoredBytes, self.log.log_time()))
    }

    /// What is to be recorded. A request goes before a rule, and that before a task, so that each
    /// stream has one recorder.
    fn specs(&self) -> BTreeMap<StreamName, RecordingSpec> {
        let mut specs: BTreeMap<_, _> = timed::running(&self.log).collect();
        for (stream, _) in self.automatic.borrow().iter().filter(|(_, outputs)| outputs.record) {
            specs.insert(stream.clone(), RecordingSpec::default());
        }
        for job in self.jobs.jobs() {
            if let Some(spec) = job.spec::<RecordingJob>() {
                specs.insert(job.id.name.into(), spec);
            }
        }
        specs
    }

    fn recorder(&self, stream: &StreamName, spec: RecordingSpec) -> Recorder {
        let state = self.log.state();
        let options = spec.clone().options(stream, &state.applications);
        let recording = self.recordings.start(stream, options);
        let every = spec.screenshots_every();
        let _screenshots = every.and_then(|every| self.thumbnailer.start_job(stream, every));
        Recorder { spec, recording, _screenshots }
    }
}
