//! Joins of recordings: jobs for a node that can read all the files. An interrupted join starts
//! again from its first file.

use std::{io, sync::Arc, time::Duration};

use cluster_http::Error;
use cluster_log::{
    Demand, LogClient,
    jobs::{Attempt, AttemptEnd, JobQueue, Worker},
};
use live_origin::record::{FilePlace, Recordings};
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
    recorded_file::RecordedFile,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_machine::jobs::{self, Job, JobKind, JobPolicy, Jobs};
use tokio::time::timeout;

use crate::mint;

/// If no other node claims a join within this time, none has the files.
const CLAIM_WITHIN: Duration = Duration::from_secs(2);
/// How long a join waits for its node to come back.
const FINISH_WITHIN: Duration = Duration::from_hours(24);
/// How long a result is kept for the request that waits for it.
const KEEP_FOR: Duration = Duration::from_secs(60);
/// Failures of the disk or the object store after which a join is given up.
const FAILURES_MAX: u32 = 3;

/// A join. Its name is random.
struct JoinJob;

impl JobKind for JoinJob {
    const KIND: &'static str = "join";
    type Spec = JoinSpec;
    type Checkpoint = ();
    type Output = Result<RecordedFile, JoinFault>;
}

#[derive(Serialize, Deserialize)]
struct JoinSpec {
    recordings: Vec<String>,
    name: String,
    /// The recordings that neither the catalog nor the object store supplies.
    on_disk: Vec<String>,
    /// The node that is known to have those. Files of the same names elsewhere may differ.
    node: Option<NodeId>,
}

/// Why trying again would not help.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum JoinFault {
    /// A recording is not there.
    Missing(String),
    /// The recordings do not fit together.
    Incompatible(String),
    /// No node has the bytes of a recording.
    Lost(String),
    /// The disk has no room for the result.
    NoRoom(String),
}

/// An unfinished join, as it is listed.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "RecordingJoin")]
pub(super) struct PendingJoin {
    pub(super) id: String,
    pub(super) name: String,
    recordings: Vec<String>,
    /// The node that runs it now.
    #[schemars(with = "Option<u16>")]
    node: Option<NodeId>,
}

struct JoinWorker {
    recordings: Recordings,
    node: NodeId,
}

impl Worker for JoinWorker {
    type Kind = JoinJob;

    fn can_run(&self, _: &str, spec: &JoinSpec) -> bool {
        if let Some(node) = spec.node {
            return node == self.node;
        }
        let needed =
            if self.recordings.reads_shared_files() { &spec.on_disk } else { &spec.recordings };
        needed.iter().all(|name| self.recordings.is_on_disk(name))
    }

    async fn run(&self, Attempt { spec, cancel, .. }: Attempt<JoinJob>) -> AttemptEnd<JoinJob> {
        let joining = self.recordings.join(spec.recordings, spec.name);
        let error = match cancel.run_until_cancelled(joining).await {
            None => return AttemptEnd::Release,
            Some(Ok(file)) => return AttemptEnd::Done(Ok(file)),
            Some(Err(error)) => error,
        };
        let refusal = error.get_ref().and_then(|inner| inner.downcast_ref::<NodeError>());
        if refusal.is_some_and(|refusal| refusal.code == ErrorCode::FileLost) {
            return AttemptEnd::Done(Err(JoinFault::Lost(error.to_string())));
        }
        match error.kind() {
            io::ErrorKind::StorageFull => {
                AttemptEnd::Done(Err(JoinFault::NoRoom(error.to_string())))
            }
            io::ErrorKind::NotFound => AttemptEnd::Done(Err(JoinFault::Missing(error.to_string()))),
            io::ErrorKind::InvalidInput | io::ErrorKind::InvalidData => {
                AttemptEnd::Done(Err(JoinFault::Incompatible(error.to_string())))
            }
            _ => AttemptEnd::Retry(error.to_string()),
        }
    }
}

/// The joins of the cluster. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Joins {
    queue: JobQueue,
    recordings: Recordings,
}

impl Joins {
    pub(crate) fn start(log: &LogClient, recordings: &Recordings) -> Self {
        let worker = Arc::new(JoinWorker { recordings: recordings.clone(), node: log.node() });
        Self { queue: JobQueue::start(log, worker), recordings: recordings.clone() }
    }

    /// Interrupts this node's joins, and leaves them to another node or the next start.
    pub(crate) async fn stop(&self) {
        self.queue.runner().stop().await;
    }

    /// Queues a join and waits for its result. The join goes on if the caller gives up.
    pub(super) async fn join(
        &self,
        recordings: Vec<String>,
        name: String,
    ) -> Result<Result<RecordedFile, JoinFault>, Error> {
        self.queue.log().permit(&name, Demand::Storage)?;

        let (id, this) = (mint::job_name(), self.clone());
        let job = id.clone();
        let queued = spawn::task(async move { this.enqueue(&job, recordings, name).await });
        if let Some(missing) = queued.await.map_err(|_| Error::Internal)?? {
            return Ok(Err(JoinFault::Missing(format!("there is no recording {missing}"))));
        }
        let cancelled = || NodeError::new(ErrorCode::NotFound, "the join was cancelled");
        let job = self.until(&id, Job::is_finished).await.ok_or_else(cancelled)?;
        job.output::<JoinJob>().ok_or(Error::Internal)
    }

    pub(super) fn pending(&self) -> Vec<PendingJoin> {
        let listed = |job: Job| {
            let JoinSpec { recordings, name, .. } = job.spec::<JoinJob>()?;
            let node = job.lease().map(|lease| lease.node);
            Some(PendingJoin { id: job.id.name, name, recordings, node })
        };
        self.queue.jobs().into_iter().filter(|job| !job.is_finished()).filter_map(listed).collect()
    }

    /// Cancels a join. `false`: there was no unfinished one.
    pub(super) async fn cancel(&self, id: &str) -> Result<bool, Error> {
        let before = self.queue.submit(&jobs::remove::<JoinJob>(id)).await?;
        Ok(before.is_some_and(|job| !job.is_finished()))
    }

    /// Queues a job. If no node has all its files, returns one that this node lacks instead.
    async fn enqueue(
        &self,
        id: &str,
        recordings: Vec<String>,
        name: String,
    ) -> Result<Option<String>, Error> {
        let (mut on_disk, mut missing) = (Vec::new(), None);
        for name in &recordings {
            let place = self.recordings.locate(name).await.map_err(|error| {
                // No finding: the request fails, and its client is told.
                tracing::error!(%error, "recording storage failed");
                Error::Internal
            })?;
            if place.is_none() {
                missing.get_or_insert_with(|| name.clone());
            }
            if place != Some(FilePlace::Store) {
                on_disk.push(name.clone());
            }
        }
        let log = self.queue.log();
        if missing.is_some() && log.reachable().len() == 1 {
            return Ok(missing);
        }
        let prefer = missing.is_none().then(|| log.node());
        let node = prefer.filter(|_| !on_disk.is_empty());
        let policy = JobPolicy {
            failures_max: FAILURES_MAX,
            deadline: Some(log.log_time() + FINISH_WITHIN),
            keep_for: KEEP_FOR,
            prefer,
            ..JobPolicy::default()
        };
        let spec = JoinSpec { recordings, name, on_disk, node };
        self.queue.submit(&jobs::create::<JoinJob>(id, &spec, policy)).await?;
        let claimed = self.until(id, |job| job.attempts > 0);
        if missing.is_none() || timeout(CLAIM_WITHIN, claimed).await.is_ok() {
            return Ok(None);
        }
        self.cancel(id).await.map(|_| missing)
    }

    /// Waits until a job is as wanted; `None`: it is gone.
    async fn until(&self, id: &str, is: fn(&Job) -> bool) -> Option<Job> {
        loop {
            let mut updates = self.queue.log().subscribe::<Jobs>();
            let job = self.queue.job(id)?;
            if is(&job) {
                return Some(job);
            }
            updates.next().await;
        }
    }
}
