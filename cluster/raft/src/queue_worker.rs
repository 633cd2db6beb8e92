//! Workers that serve a queue with blocking calls: the log's writer and the applier.

use std::{io, thread};

use platform_runtime::spawn;
use tokio::sync::{mpsc, oneshot};

use crate::clock::TimeSource;

/// Takes tasks from its queue, one after the other, and may block on each.
pub(crate) trait QueueWorker: Sized + Send + 'static {
    type Task: Send + 'static;

    fn queue(&mut self) -> &mut mpsc::Receiver<Self::Task>;

    /// Does one task. `None` ends the worker.
    fn work(self, task: Self::Task) -> Option<Self>;
}

/// A running [`QueueWorker`].
pub(crate) struct WorkerHandle(oneshot::Receiver<()>);

impl WorkerHandle {
    /// Blocks until the worker has ended or panicked, and was dropped.
    pub(crate) fn join(self) {
        let _closed = self.0.blocking_recv();
    }
}

/// Runs a worker until it ends or its queue closes.
///
/// On the machine's time it has a thread of its own. A paused clock would not know of that thread,
/// and skip to the next timeout during every write. It does wait for the runtime's blocking pool,
/// so on the runtime's time each task runs there.
///
/// # Errors
/// The system refuses a thread.
pub(crate) fn spawn(
    name: &str,
    time: TimeSource,
    worker: impl QueueWorker,
) -> io::Result<WorkerHandle> {
    let (running, ended) = oneshot::channel();
    match time {
        TimeSource::Machine => {
            thread::Builder::new().name(name.to_owned()).spawn(move || {
                run_on_this_thread(worker);
                drop(running);
            })?;
        }
        TimeSource::Runtime { .. } => {
            spawn::task(async move {
                run_on_the_blocking_pool(worker).await;
                drop(running);
            });
        }
    }
    Ok(WorkerHandle(ended))
}

fn run_on_this_thread(mut worker: impl QueueWorker) {
    while let Some(task) = worker.queue().blocking_recv() {
        let Some(next) = worker.work(task) else { return };
        worker = next;
    }
}

async fn run_on_the_blocking_pool(mut worker: impl QueueWorker) {
    while let Some(task) = worker.queue().recv().await {
        let Ok(Some(next)) = spawn::blocking(move || worker.work(task)).await else { return };
        worker = next;
    }
}
