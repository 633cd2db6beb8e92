//! The bounded queue of uploads, and the steps that each goes through.

use std::{
    io,
    num::NonZero,
    path::{Path, PathBuf},
    sync::Arc,
    thread,
};

use platform_formats::Kind;
use platform_runtime::spawn;
use tokio::sync::Semaphore;

use crate::files::intake::{Error, Prepared, disk, worker};

/// Uploads that are being prepared or wait for it.
pub(crate) const QUEUE_MAX: usize = 128;
/// Uploads that are inspected and copied at once, each on a blocking thread.
const CLEANERS_MAX: usize = 4;
/// Worker processes at once, however many cores there are: each may take 512 MB.
const WORKERS_MAX: usize = 4;

/// Prepares uploads, a few at a time. Clones share one queue.
#[derive(Clone, Debug)]
pub struct Intake {
    worker: Option<PathBuf>,
    queue: Arc<Semaphore>,
    cleaners: Arc<Semaphore>,
    workers: Arc<Semaphore>,
}

impl Intake {
    /// `worker` is the path of `stoa-mixer`. Without one there are no thumbnails and blurhashes,
    /// and only MP4 and QuickTime files have a duration.
    pub fn new(worker: Option<PathBuf>) -> Self {
        let cores = thread::available_parallelism().map_or(1, NonZero::get);
        let permits = |count| Arc::new(Semaphore::new(count));
        Self {
            worker,
            queue: permits(QUEUE_MAX),
            cleaners: permits(CLEANERS_MAX),
            // Two at least, so that one slow file does not hold up all others.
            workers: permits((cores / 2).clamp(2, WORKERS_MAX)),
        }
    }

    /// Prepares the complete file `upload`, which is only read. New files are written and synced
    /// in `folder`, which exists and serves this upload alone; a repeated call overwrites them.
    /// Dropping the future ends the worker.
    ///
    /// # Errors
    /// [`Error::Busy`] at once if the queue is full, [`Error::Damaged`], [`Error::Io`]. A worker
    /// that fails is no error: see [`Prepared::thumbnails_failed`].
    pub async fn prepare(&self, upload: &Path, folder: &Path) -> Result<Prepared, Error> {
        let _place = self.queue.try_acquire().map_err(|_| Error::Busy)?;
        let (from, into) = (upload.to_owned(), folder.to_owned());
        let mut prepared = self.blocking(move || disk::clean(&from, &into)).await?;
        let kind = prepared.media_type.kind();
        let Some(program) = self.worker.as_ref().filter(|_| kind != Kind::Document) else {
            return Ok(prepared);
        };
        let answer = self.ask_worker(program, &prepared).await?;
        prepared.size = prepared.size.or(answer.size);
        prepared.duration_ms = prepared.duration_ms.or(answer.duration_ms);
        prepared.blurhash = answer.blurhash;
        for image in answer.images {
            let into = folder.to_owned();
            let written = self.blocking(move || Ok(disk::write_thumbnail(&image, &into)?)).await?;
            prepared.thumbnails.push(written);
        }
        prepared.thumbnails_failed = kind != Kind::Audio && prepared.thumbnails.is_empty();
        Ok(prepared)
    }

    /// The worker's answer; an empty one if it fails.
    async fn ask_worker(&self, program: &Path, file: &Prepared) -> Result<worker::Answer, Error> {
        let _turn = self.workers.acquire().await.map_err(|_| Error::Busy)?;
        let input = tokio::fs::File::open(&file.path).await?.into_std().await;
        Ok(worker::run(program, input).await.unwrap_or_else(|failure| {
            failure.log(file.media_type);
            worker::Answer::default()
        }))
    }

    async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        // The thread holds the permit, because it goes on when the caller gives up.
        let turn = Arc::clone(&self.cleaners).acquire_owned().await.map_err(|_| Error::Busy)?;
        let thread = spawn::blocking(move || {
            let _turn = turn;
            work()
        });
        thread.await.map_err(io::Error::other)?
    }
}
