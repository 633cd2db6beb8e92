//! Supervised transcoders: one `stoa-mixer` process for one track, within a node's limit.

use std::{
    future::poll_fn,
    path::Path,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use live_core::worker_protocol::WireError;
use platform_runtime::spawn;
use proto::backoff::Backoff;
use serde::{Serialize, de::DeserializeOwned};
use tokio::{
    sync::{
        OwnedSemaphorePermit, Semaphore,
        mpsc::{self, error::TryRecvError},
    },
    time::Instant,
};

use super::{PipeEvent, RestartPolicy, Supervisor, WorkerProcess};

/// Messages that may wait for the process, or for its reader: two seconds or more.
const MESSAGES_MAX: usize = 128;
/// A process that takes nothing from its full queue for this long hangs, and is replaced.
const HANGS_AFTER: Duration = Duration::from_secs(5);
/// Pause before a transcoder that was refused asks again.
const ASK_AGAIN_AFTER: Duration = Duration::from_secs(2);
/// So many failures in a row are a fault. Fewer are bridged by a restart.
const FAILURES_MAX: u32 = 3;
const RESTARTS: RestartPolicy = RestartPolicy {
    backoff: Backoff::new(Duration::from_millis(100), Duration::from_secs(10)),
    steady_after: Duration::from_secs(2),
};

/// Why a track is not transcoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TranscoderFault {
    /// The node has no mixer.
    #[error("the program stoa-mixer is not installed")]
    NoProgram,
    /// The pool is exhausted.
    #[error("the node already transcodes as many streams as it may")]
    Limit,
    /// The process failed several times in a row.
    #[error("stoa-mixer keeps failing")]
    Failing,
}

/// A node's allowance of transcoders for one purpose. Cheap to clone.
#[derive(Clone, Debug)]
pub struct TranscoderPool {
    program: Option<Arc<Path>>,
    permits: Arc<Semaphore>,
}

impl TranscoderPool {
    /// A pool of at most `limit` processes of the mixer, if there is one.
    #[must_use]
    pub fn new(program: Option<&Path>, limit: usize) -> Self {
        let permits = Arc::new(Semaphore::new(limit.min(Semaphore::MAX_PERMITS)));
        Self { program: program.map(Arc::from), permits }
    }

    /// Whether the node has a mixer.
    #[must_use]
    pub const fn has_program(&self) -> bool {
        self.program.is_some()
    }
}

impl Default for TranscoderPool {
    /// A pool without a mixer.
    fn default() -> Self {
        Self::new(None, 0)
    }
}

/// The transcoder of one track, which takes `Input` and makes `Output`. Its owner starts it
/// whenever it [is due](Self::is_due). The process ends when this is dropped.
#[derive(Debug)]
pub struct Transcoder<Input, Output> {
    pool: TranscoderPool,
    /// Kept through restarts, so that no other stream takes the place meanwhile.
    permit: Option<OwnedSemaphorePermit>,
    process: Option<Running<Input, Output>>,
    supervisor: Supervisor,
    refused_at: Option<Instant>,
    fault: Option<TranscoderFault>,
}

#[derive(Debug)]
struct Running<Input, Output> {
    inputs: mpsc::Sender<Input>,
    outputs: mpsc::Receiver<Output>,
    has_answered: bool,
    full_since: Option<Instant>,
}

impl<Input, Output> Transcoder<Input, Output>
where
    Input: Serialize + Send + 'static,
    Output: DeserializeOwned + Send + 'static,
{
    /// A transcoder that does not run yet.
    #[must_use]
    pub fn new(pool: TranscoderPool) -> Self {
        let exits = metrics::counter!("stoa_live_transcoder_exits_total");
        let supervisor = Supervisor::new(RESTARTS, exits);
        Self { pool, permit: None, process: None, supervisor, refused_at: None, fault: None }
    }

    /// Whether there is a process.
    #[must_use]
    pub const fn is_running(&self) -> bool {
        self.process.is_some()
    }

    /// Whether there is no process, and the pause after a failure or a refusal is over.
    pub fn is_due(&mut self) -> bool {
        !self.is_running()
            && self.refused_at.is_none_or(|at| at.elapsed() >= ASK_AGAIN_AFTER)
            && self.supervisor.try_start()
    }

    /// Why it does not work, if that lasts.
    #[must_use]
    pub const fn fault(&self) -> Option<TranscoderFault> {
        self.fault
    }

    /// Starts the mixer with `args`, if it can, and gives it `backlog` before anything else.
    pub fn start(&mut self, args: &[&str], backlog: &[Input]) {
        let program = match self.reserve() {
            Ok(program) => program,
            Err(fault) => {
                self.fault = Some(fault);
                self.refused_at = Some(Instant::now());
                return;
            }
        };
        self.fault = self.fault.filter(|fault| *fault == TranscoderFault::Failing);

        let mut process = match WorkerProcess::start(&program, args, None) {
            Ok(process) => process,
            Err(error) => {
                tracing::error!(%error, worker = %program.display(), "transcoder failed to start");
                crate::failures::MIXER_FAILING
                    .occurred("start", format_args!("stoa-mixer does not start: {error}"));
                return self.on_failure();
            }
        };
        backlog.iter().for_each(|input| process.send(input));

        let (inputs, to_write) = mpsc::channel(MESSAGES_MAX);
        let (read, outputs) = mpsc::channel(MESSAGES_MAX);
        spawn::task(async move {
            if let Err(error) = pump(&mut process, to_write, read).await {
                tracing::error!(%error, "transcoder speaks another protocol version");
                crate::failures::MIXER_FAILING
                    .occurred("version", format_args!("stoa-mixer is of another version: {error}"));
            }
            process.close().await;
        });
        self.process = Some(Running { inputs, outputs, has_answered: false, full_since: None });
    }

    /// Ends the process, and gives its place back.
    pub fn stop(&mut self) {
        self.process = None;
        self.permit = None;
        self.refused_at = None;
        self.fault = None;
    }

    /// Hands a message over. `false`: there is no process, or it does not keep up.
    pub fn push(&mut self, input: Input) -> bool {
        let Some(process) = &mut self.process else { return false };
        if process.inputs.try_send(input).is_ok() {
            process.full_since = None;
            return true;
        }

        metrics::counter!("stoa_live_transcoder_frames_dropped_total").increment(1);
        if process.full_since.get_or_insert_with(Instant::now).elapsed() >= HANGS_AFTER {
            // No finding: the stream's health shows it.
            tracing::warn!("transcoder hangs, and is replaced");
            self.on_failure();
        }
        false
    }

    /// Waits for the next message; `None`: the process has just ended. Without a process it waits
    /// for ever. Cancel safe.
    pub async fn next(&mut self) -> Option<Output> {
        poll_fn(|context| self.poll_next(context)).await
    }

    /// Polls as [`Self::next`] waits.
    pub fn poll_next(&mut self, context: &mut Context<'_>) -> Poll<Option<Output>> {
        let Some(process) = &mut self.process else { return Poll::Pending };
        let polled = process.outputs.poll_recv(context);
        polled.map(|output| self.on_output(output))
    }

    /// The next message, if one has come.
    pub fn try_next(&mut self) -> Option<Output> {
        match self.process.as_mut()?.outputs.try_recv() {
            Err(TryRecvError::Empty) => None,
            received => self.on_output(received.ok()),
        }
    }

    fn reserve(&mut self) -> Result<Arc<Path>, TranscoderFault> {
        let Some(program) = self.pool.program.clone() else {
            let text = "A stream is not transcoded, because stoa-mixer is missing";
            crate::failures::MIXER_FAILING.occurred("missing", text);
            return Err(TranscoderFault::NoProgram);
        };
        if self.permit.is_none() {
            self.permit = Arc::clone(&self.pool.permits).try_acquire_owned().ok();
        }
        if self.permit.is_none() {
            metrics::counter!("stoa_live_transcoders_refused_total").increment(1);
            return Err(TranscoderFault::Limit);
        }
        Ok(program)
    }

    fn on_output(&mut self, output: Option<Output>) -> Option<Output> {
        if let (Some(process), Some(_)) = (&mut self.process, &output) {
            process.has_answered = true;
            self.fault = None;
        } else {
            self.on_failure();
        }
        output
    }

    fn on_failure(&mut self) {
        let had_worked = self.process.take().is_some_and(|process| process.has_answered);
        if self.supervisor.failed(had_worked) >= FAILURES_MAX {
            self.fault = Some(TranscoderFault::Failing);
        }
    }
}

/// Passes messages in and out, until the process or its owner is gone.
async fn pump<Input: Serialize, Output: DeserializeOwned>(
    process: &mut WorkerProcess,
    mut inputs: mpsc::Receiver<Input>,
    outputs: mpsc::Sender<Output>,
) -> Result<(), WireError> {
    loop {
        tokio::select! {
            Some(input) = inputs.recv(), if process.backlog() == 0 => process.send(&input),
            event = process.next_event() => if event == PipeEvent::Closed { return Ok(()) },
            () = outputs.closed() => return Ok(()),
        }
        while let Some(output) = process.receive_as()? {
            let _closed = outputs.send(output).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::{Transcoder, TranscoderFault, TranscoderPool};

    /// `cat` answers each message with itself.
    fn pool_of(program: &str) -> TranscoderPool {
        TranscoderPool::new(Some(Path::new(program)), 1)
    }

    #[tokio::test]
    async fn the_backlog_comes_first_and_a_stopped_transcoder_frees_its_place() {
        let pool = pool_of("cat");
        let mut first = Transcoder::<u32, u32>::new(pool.clone());
        let mut second = Transcoder::<u32, u32>::new(pool);

        first.start(&[], &[1]);
        assert!(first.push(2));
        assert_eq!([first.next().await, first.next().await], [Some(1), Some(2)]);

        second.start(&[], &[]);
        assert_eq!(second.fault(), Some(TranscoderFault::Limit));
        assert!(!second.push(3));

        first.stop();
        second.start(&[], &[4]);
        assert_eq!((second.fault(), second.next().await), (None, Some(4)));
    }

    #[tokio::test]
    async fn a_process_that_exits_keeps_its_place_and_is_a_fault_the_third_time() {
        let pool = pool_of("true");
        let mut transcoder = Transcoder::<u32, u32>::new(pool.clone());

        for fault in [None, None, Some(TranscoderFault::Failing)] {
            transcoder.start(&[], &[]);
            assert_eq!(transcoder.next().await, None);
            assert_eq!((transcoder.is_running(), transcoder.fault()), (false, fault));
            assert_eq!(pool.permits.available_permits(), 0);
        }
    }
}
