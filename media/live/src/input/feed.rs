//! Feeds a stream to sandboxed workers, one after the other.
//!
//! The stream never waits for a worker. What a worker cannot take is dropped, and a new one begins
//! with the next key frame.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use live_core::media::Unit;
use media_model::{Fault, FaultKind};
use media_sandbox::Child;
use media_steps::inspect::WorkerErrors;
use tokio::{
    io::AsyncWriteExt as _,
    sync::{OwnedSemaphorePermit, Semaphore, mpsc},
    time::Instant,
};

use crate::{
    input::fragments::{Fragments, Head, Piece},
    task::node,
};

/// Opens fragmented MP4 on standard input with its own times, and within bounds.
pub(crate) const INPUT: &str = "-copyts -protocol_whitelist pipe -max_pixels 35651584 \
    -analyzeduration 500000 -f mov -i pipe:0";
/// The bytes that wait for a worker.
const WAITING_BYTES_MAX: usize = 64 << 20;
/// Workers that may fail one after the other, each within `STEADY_AFTER`.
const FAILURES_MAX: u32 = 5;
const STEADY_AFTER: Duration = Duration::from_secs(60);

type Queued = (Piece, OwnedSemaphorePermit);

/// Takes the stream's units.
pub(crate) struct Feed {
    fragments: Fragments,
    queue: mpsc::Sender<Queued>,
    room: Arc<Semaphore>,
    /// Set when a worker has failed.
    needs_restart: Arc<AtomicBool>,
}

/// Gives them to the workers.
pub(crate) struct Inputs {
    pieces: mpsc::Receiver<Queued>,
    /// The head that ended the last worker's input.
    next: Option<Head>,
    needs_restart: Arc<AtomicBool>,
    failures: u32,
}

impl Feed {
    /// Up to `waiting_max` fragments of a quarter of a second wait for a worker.
    pub(crate) fn new(waiting_max: usize) -> (Self, Inputs) {
        let ((queue, pieces), needs_restart) = (mpsc::channel(waiting_max), Arc::default());
        let inputs =
            Inputs { pieces, next: None, needs_restart: Arc::clone(&needs_restart), failures: 0 };
        let room = Arc::new(Semaphore::new(WAITING_BYTES_MAX));
        (Self { fragments: Fragments::default(), queue, room, needs_restart }, inputs)
    }

    pub(crate) fn push(&mut self, unit: Unit) {
        if self.needs_restart.swap(false, Ordering::Relaxed) {
            self.fragments.restart();
        }
        self.fragments.push(unit);
        self.send();
    }

    /// The stream has ended.
    pub(crate) fn finish(mut self) {
        self.fragments.finish();
        self.send();
    }

    fn send(&mut self) {
        while let Some(piece) = self.fragments.pop() {
            let bytes = piece.bytes().len().try_into().unwrap_or(u32::MAX);
            let room = Arc::clone(&self.room).try_acquire_many_owned(bytes).ok();
            if room.is_none_or(|room| self.queue.try_send((piece, room)).is_err()) {
                node::refusals().increment(1);
                self.fragments.restart();
            }
        }
    }
}

impl Inputs {
    /// The beginning of the next worker's input. `None`: the feed has finished.
    pub(crate) async fn next_head(&mut self) -> Option<Head> {
        // Fragments without a head were for a worker that failed.
        while self.next.is_none() {
            if let (Piece::Head(head), _room) = self.pieces.recv().await? {
                self.next = Some(head);
            }
        }
        self.next.take()
    }

    /// Feeds a worker until the feed finishes, the next input begins, or it fails.
    ///
    /// # Errors
    /// It was cancelled, or too many workers have failed in a row.
    pub(crate) async fn run(
        &mut self,
        worker: Child,
        head: &Head,
        on_log: impl FnMut(&str) + Send,
    ) -> Result<(), Fault> {
        let began = Instant::now();
        let Err(fault) = self.feed(worker, head, on_log).await else {
            self.failures = 0;
            return Ok(());
        };
        self.failures = if began.elapsed() < STEADY_AFTER { self.failures + 1 } else { 1 };
        if self.failures == FAILURES_MAX || fault.kind == FaultKind::Cancelled {
            return Err(fault);
        }
        // No finding: the task shows its fault.
        tracing::warn!(%fault, "the worker of a live task failed; restarting");
        self.needs_restart.store(self.next.is_none(), Ordering::Relaxed);
        Ok(())
    }

    async fn feed(
        &mut self,
        mut worker: Child,
        head: &Head,
        mut on_log: impl FnMut(&str) + Send,
    ) -> Result<(), Fault> {
        let (stdin, mut errors) = (worker.take_stdin(), WorkerErrors::default());
        let feeding = async {
            let mut stdin = stdin?;
            stdin.write_all(&head.bytes).await.ok()?;
            loop {
                match self.pieces.recv().await? {
                    (Piece::Fragment(bytes), _room) => stdin.write_all(&bytes).await.ok()?,
                    (Piece::Head(head), _) => return self.next.replace(head),
                }
            }
        };
        let waiting = worker.wait(|line| {
            errors.read(line);
            on_log(line);
        });
        let early = || Err(Fault::new(FaultKind::WorkerDied, "the worker ended early"));
        let ended = {
            let mut waiting = std::pin::pin!(waiting);
            tokio::select! {
                _ = feeding => waiting.await,
                ended = &mut waiting => ended.and_then(|()| early()),
            }
        };
        ended.map_err(|fault| errors.explain(fault))
    }
}
