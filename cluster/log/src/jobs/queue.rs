//! The jobs of one kind with their runner, and the import of jobs that a node has in a file.

use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use futures_util::future::join_all;
use platform_runtime::spawn;
use proto::error::{ErrorCode, NodeError, Retry};
use state_machine::{
    endings::Provenance,
    jobs::{self, Job, JobCommand, JobId, JobKind, JobPolicy, Jobs},
};
use tokio_util::task::TaskTracker;

use super::{Runner, Worker};
use crate::{LogClient, timers::TICK};

/// How long a command waits for the import, which needs a leader.
const IMPORT_WITHIN: Duration = Duration::from_secs(5);

/// The cluster's jobs of one kind, and the runner that this node has for them.
#[derive(Clone)]
pub struct JobQueue {
    kind: &'static str,
    log: LogClient,
    runner: Runner,
    /// The task that imports a file of jobs, if there is one.
    importer: TaskTracker,
}

impl JobQueue {
    /// Starts a worker.
    pub fn start<W: Worker>(log: &LogClient, worker: Arc<W>) -> Self {
        let importer = TaskTracker::new();
        importer.close();
        Self { kind: W::Kind::KIND, log: log.clone(), runner: Runner::start(log, worker), importer }
    }

    /// Starts a worker, and imports the jobs of a data folder that keeps them in `file`. `saved`
    /// has the name and the spec of each. The file is removed once the cluster has them all.
    pub fn start_with_import<W: Worker>(
        log: &LogClient,
        worker: Arc<W>,
        file: PathBuf,
        saved: Vec<(String, <W::Kind as JobKind>::Spec)>,
    ) -> Self {
        let policy = JobPolicy { prefer: Some(log.node()), ..JobPolicy::default() };
        let commands =
            saved.into_iter().map(|(name, spec)| jobs::create::<W::Kind>(&name, &spec, policy));

        let queue = Self::start(log, worker);
        queue.importer.spawn(spawn::boxed(import(log.clone(), commands.collect(), file)));
        queue
    }

    /// Submits a command, and returns the job as it was before.
    ///
    /// # Errors
    /// A limit is reached, or the log refused it.
    pub async fn submit(&self, command: &JobCommand) -> Result<Option<Box<Job>>, NodeError> {
        self.submit_for(&Provenance::default(), command).await
    }

    /// As [`Self::submit`]. A job that it queues ends with the makers behind its request.
    ///
    /// # Errors
    /// As [`Self::submit`].
    pub async fn submit_for(
        &self,
        provenance: &Provenance,
        command: &JobCommand,
    ) -> Result<Option<Box<Job>>, NodeError> {
        // The import, or its repetition after a crash, would bring back a job that this removes.
        let imported = tokio::time::timeout(IMPORT_WITHIN, self.importer.wait()).await;
        imported
            .map_err(|_| NodeError { retry: Retry::After(TICK), ..ErrorCode::NoLeader.into() })?;

        Ok(self.log.submit_for::<Jobs>(provenance, command).await?)
    }

    /// A job.
    #[must_use]
    pub fn job(&self, name: &str) -> Option<Job> {
        self.log.state().jobs.get(&JobId { kind: self.kind.into(), name: name.into() }).cloned()
    }

    /// Every job, by name.
    #[must_use]
    pub fn jobs(&self) -> Vec<Job> {
        self.log.state().jobs.of_kind(self.kind).cloned().collect()
    }

    /// The number of jobs.
    #[must_use]
    pub fn count(&self) -> usize {
        self.log.state().jobs.count(self.kind)
    }

    /// The runner on this node.
    #[must_use]
    pub fn runner(&self) -> Runner {
        self.runner.clone()
    }

    /// The log that holds the jobs.
    #[must_use]
    pub fn log(&self) -> LogClient {
        self.log.clone()
    }
}

/// Queues the jobs of a file, and removes it. After a failure it stays, for the next start.
async fn import(log: LogClient, commands: Vec<JobCommand>, file: PathBuf) {
    let submissions = commands.iter().map(|command| log.submit_until_applied::<Jobs>(command));
    if let Some(error) = join_all(submissions).await.into_iter().find_map(Result::err) {
        // No finding: the file stays, and the next start tries again.
        tracing::error!(?file, %error, "some saved jobs were not imported");
        return;
    }

    let _has_panicked = spawn::blocking(move || {
        if let Err(error) = remove_durably(&file) {
            // No finding: the next start tries again.
            tracing::error!(?file, %error, "a file of imported jobs was not removed");
        }
    })
    .await;
}

/// Removes a file of jobs and its unfinished replacement. If it came back after a power failure, so
/// would the jobs that were stopped since.
fn remove_durably(file: &Path) -> io::Result<()> {
    for path in [file, &file.with_extension("new")] {
        match fs::remove_file(path) {
            Ok(()) => fs::File::open(path.with_file_name("."))?.sync_all()?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}
