//! Recordings on request: jobs that follow their stream from node to node.
//!
//! Every node keeps a recorder ready for every job, and a recorder writes only what is published to
//! its own node. The publisher thus excludes other writers, and the lease only tells the cluster
//! where the job runs. No frame waits for a claim, and a node without a leader goes on recording.

use std::{collections::BTreeMap, io, path::Path, sync::Arc, time::Duration};

use futures_util::future::join_all;
use live_origin::{
    StreamRegistry,
    record::{Recording, Recordings},
};
use platform_http::Error;
use platform_log::{
    LogClient,
    jobs::{Attempt, AttemptEnd, JobQueue, Worker},
};
use proto::{id::StreamName, recorded_file::RecordingSource};
use state_machine::jobs::{self, Job, JobKind, Jobs, Policy};
use tokio::{sync::Mutex, time::timeout};

use super::{
    spec::RecordingSpec,
    thumbnails::{ThumbnailJob, Thumbnailer},
};
use crate::saved_jobs::{self, SavedJobs};

/// How long the request that ends a recording waits for its file to get a second copy.
const STORED_WITHIN: Duration = Duration::from_secs(10);
/// The file that holds the specs at level 0.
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

/// The recordings on request of the cluster; at level 0, of this node.
pub(crate) struct RecordingJobs {
    jobs: Arc<SavedJobs<RecordingSpec>>,
    per_node_max: usize,
    recordings: Recordings,
    pub(super) thumbnailer: Thumbnailer,
    /// Locked until the files of removed recorders are finished.
    recorders: Mutex<BTreeMap<StreamName, Recorder>>,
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
    ) -> io::Result<Arc<Self>> {
        let file = data.join(FILE);
        let kept: Vec<_> = saved_jobs::read(&file)?
            .iter()
            .map(|(stream, spec)| jobs::create::<RecordingJob>(stream, spec, Policy::default()))
            .collect();
        let queue = JobQueue::start(log, Arc::new(OriginLease(registry.clone())), &kept);
        let jobs = SavedJobs::new(queue, file, Box::new(Job::spec::<RecordingJob>));
        let (recordings, recorders) = (recordings.clone(), Mutex::default());
        let this = Arc::new(Self { jobs, per_node_max, recordings, thumbnailer, recorders });
        tokio::spawn(Arc::clone(&this).follow());
        Ok(this)
    }

    /// Records a stream whenever it is live, and returns whether that is new. Called again with
    /// another spec, it is recorded like that in a new file; without one, nothing changes.
    pub(super) async fn begin(
        &self,
        stream: &str,
        spec: Option<RecordingSpec>,
    ) -> Result<bool, Error> {
        self.jobs.check_capacity(stream, "live.recorded_max", self.per_node_max)?;
        let policy = Policy::default();
        let command = match spec {
            Some(spec) => jobs::put::<RecordingJob>(stream, &spec, policy),
            None => jobs::create::<RecordingJob>(stream, &RecordingSpec::default(), policy),
        };
        let before = self.jobs.submit(&command).await?;
        self.reconcile().await;
        Ok(before.is_none())
    }

    /// Ends a recording; a file on this node is finished on return. `false`: there was none.
    pub(super) async fn end(&self, stream: &str) -> Result<bool, Error> {
        let before = self.jobs.submit(&jobs::remove::<RecordingJob>(stream)).await?;
        self.reconcile().await;

        let source = RecordingSource { stream: Some(stream.into()), ..RecordingSource::default() };
        let _ = timeout(STORED_WITHIN, self.recordings.until_announced(&source)).await;
        Ok(before.is_some())
    }

    /// The job of a stream.
    pub(crate) fn job(&self, stream: &str) -> Option<Job> {
        self.jobs.queue.job(stream)
    }

    /// What is recorded.
    pub(super) fn streams(&self) -> Vec<StreamName> {
        self.jobs.queue.jobs().into_iter().map(|job| job.id.name.into()).collect()
    }

    /// Releases this node's leases.
    pub(crate) async fn stop(&self) {
        self.jobs.queue.runner().stop().await;
    }

    /// Follows the jobs, in whichever log holds them.
    async fn follow(self: Arc<Self>) {
        let mut is_replicated = self.jobs.queue.is_replicated();
        loop {
            let mut updates = self.jobs.queue.log().subscribe::<Jobs>();
            self.reconcile().await;
            tokio::select! {
                _ = updates.next() => {}
                Ok(()) = is_replicated.changed() => {}
            }
        }
    }

    /// Gives each job a recorder, and finishes the others.
    async fn reconcile(&self) {
        let mut recorders = self.recorders.lock().await;
        let mut old = std::mem::take(&mut *recorders);
        for job in self.jobs.queue.jobs() {
            let Some(spec) = job.spec::<RecordingJob>() else { continue };
            let stream = StreamName::from(job.id.name);
            let is_same = old.get(&stream).is_some_and(|recorder| recorder.spec == spec);
            let kept = if is_same { old.remove(&stream) } else { None };
            let recorder = kept.unwrap_or_else(|| self.recorder(&stream, spec));
            recorders.insert(stream, recorder);
        }
        // A successor has begun with the newest key frame: nothing is lost between the two.
        join_all(old.into_values().map(|recorder| recorder.recording.stop())).await;
    }

    fn recorder(&self, stream: &StreamName, spec: RecordingSpec) -> Recorder {
        let recording = self.recordings.start(stream, spec.clone().options());
        let every = spec.screenshots_every();
        let _screenshots = every.and_then(|every| self.thumbnailer.start_job(stream, every));
        Recorder { spec, recording, _screenshots }
    }
}
