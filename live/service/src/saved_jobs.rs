//! A job queue that survives restarts at every level.
//!
//! Without `Rule::Jobs` its jobs are this node's own, and a file holds them as a JSON object by
//! name. At the raise they move into the log, and the file is removed.

use std::{
    collections::BTreeMap,
    fs::{self, OpenOptions},
    io::{self, Write as _},
    os::unix::fs::OpenOptionsExt as _,
    path::{Path, PathBuf},
    sync::Arc,
};

use parking_lot::Mutex;
use platform_http::{Error, Provenance};
use platform_log::jobs::JobQueue;
use proto::error::NodeError;
use serde::{Serialize, de::DeserializeOwned};
use state_machine::jobs::{Job, JobCommand};

type ToEntry<T> = Box<dyn Fn(&Job) -> Option<T> + Send + Sync>;

/// A queue and its file, whose entries are `T`.
pub(crate) struct SavedJobs<T> {
    pub(crate) queue: JobQueue,
    /// Locked while the file changes.
    file: Mutex<PathBuf>,
    to_entry: ToEntry<T>,
}

impl<T: Serialize + 'static> SavedJobs<T> {
    /// Takes a queue that was started with the jobs of [`read`].
    pub(crate) fn new(queue: JobQueue, file: PathBuf, to_entry: ToEntry<T>) -> Arc<Self> {
        let jobs = Arc::new(Self { queue, file: Mutex::new(file), to_entry });
        let imported = Arc::clone(&jobs);
        spawn::task(async move {
            if imported.queue.is_replicated().wait_for(|is| *is).await.is_ok() {
                // A failure is logged, and the next change tries again.
                let _ = imported.save().await;
            }
        });
        jobs
    }

    /// Refuses a new job if there are `per_node`, the value of `key`, for each node that could run
    /// them. `reserved` places are kept for tasks.
    pub(crate) fn check_capacity(
        &self,
        name: &str,
        key: &str,
        per_node: usize,
        reserved: usize,
    ) -> Result<(), Error> {
        let limit = per_node * self.queue.log().reachable().len();
        if self.queue.count() + reserved < limit || self.queue.job(name).is_some() {
            return Ok(());
        }
        let message = format!("{key} is reached: {per_node} for each node, {limit} in all");
        Err(NodeError { message, ..platform_http::overloaded() }.into())
    }

    /// Applies a command durably, and returns the job as it was before.
    pub(crate) async fn submit(
        self: &Arc<Self>,
        command: &JobCommand,
    ) -> Result<Option<Box<Job>>, Error> {
        self.submit_for(&Provenance::default(), command).await
    }

    /// As [`Self::submit`]. A job that it queues ends with the makers behind its request.
    pub(crate) async fn submit_for(
        self: &Arc<Self>,
        provenance: &Provenance,
        command: &JobCommand,
    ) -> Result<Option<Box<Job>>, Error> {
        let before = self.queue.submit_for(provenance, command).await?;
        Arc::clone(self).save().await?;
        Ok(before)
    }

    async fn save(self: Arc<Self>) -> Result<(), Error> {
        let saved = spawn::blocking(move || {
            let file = self.file.lock();
            let is_replicated = *self.queue.is_replicated().borrow();
            let saved = if is_replicated { remove(&file) } else { self.write(&file) };
            saved.map_err(|error| {
                tracing::error!(file = %file.display(), %error, "could not update the saved jobs");
                Error::Internal
            })
        });
        saved.await.unwrap_or(Err(Error::Internal))
    }

    /// Writes the file atomically. Only the node's user can read it, because URLs contain keys and
    /// passwords.
    fn write(&self, file: &Path) -> io::Result<()> {
        let entry = |job: Job| (self.to_entry)(&job).map(|entry| (job.id.name, entry));
        let entries: BTreeMap<_, _> = self.queue.jobs().into_iter().filter_map(entry).collect();
        let path = file.with_extension("new");
        let mut options = OpenOptions::new();
        let mut new = options.write(true).create(true).truncate(true).mode(0o600).open(&path)?;
        new.write_all(&serde_json::to_vec(&entries)?)?;
        new.sync_all()?;
        fs::rename(&path, file)
    }
}

/// The entries of a file; none if it does not exist.
pub(crate) fn read<T: DeserializeOwned>(file: &Path) -> io::Result<BTreeMap<String, T>> {
    match fs::read(file) {
        Ok(text) => Ok(serde_json::from_slice(&text)?),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(BTreeMap::new()),
        Err(error) => Err(error),
    }
}

/// Removes a file durably: if it came back, so would jobs that were stopped since.
fn remove(file: &Path) -> io::Result<()> {
    for path in [file, &file.with_extension("new")] {
        match fs::remove_file(path) {
            Ok(()) => fs::File::open(path.with_file_name("."))?.sync_all()?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}
