//! A child process that speaks the worker protocol, and non-blocking pipes to it.

use std::{io, path::Path, process::Stdio};

use bytes::BytesMut;
use live_core::worker_protocol::{self, FromMixer, WireError};
use platform_runtime::{spawn, worker::mixer_command};
use proto::id::EgressId;
use serde::{Serialize, de::DeserializeOwned};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    process::{Child, ChildStderr, ChildStdin, ChildStdout},
};

/// Written bytes that are kept before the rest of the buffer is moved to its front.
const WRITTEN_BYTES_MAX: usize = 1 << 20;
/// Longest line of a worker that is logged, in bytes.
const LOG_LINE_BYTES_MAX: usize = 512;

/// I/O progress on the pipes of a worker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PipeEvent {
    /// Something was written.
    Out,
    /// Output arrived: call [`WorkerProcess::receive`].
    In,
    /// The worker has closed its end.
    Closed,
}

/// A running worker. It is killed when this is dropped.
pub struct WorkerProcess {
    child: Child,
    stdin: Option<ChildStdin>,
    stdout: ChildStdout,
    /// What is to be written, and how much of it was.
    pending: Vec<u8>,
    written: usize,
    incoming: BytesMut,
}

impl WorkerProcess {
    /// Starts a worker. Its standard error is logged.
    ///
    /// # Errors
    /// The program cannot be started.
    pub fn start(program: &Path, args: &[&str], egress: Option<&EgressId>) -> io::Result<Self> {
        let mut child = mixer_command(program).args(args).stdin(Stdio::piped()).spawn()?;
        let closed = || io::Error::other("the worker has no pipes");
        let stdout = child.stdout.take().ok_or_else(closed)?;
        if let Some(stderr) = child.stderr.take() {
            spawn::task(log(stderr, egress.map(EgressId::to_string)));
        }
        Ok(Self {
            stdin: child.stdin.take(),
            stdout,
            child,
            pending: Vec::new(),
            written: 0,
            incoming: BytesMut::new(),
        })
    }

    /// Waits for I/O progress. Cancel safe.
    pub async fn next_event(&mut self) -> PipeEvent {
        let unwritten = self.pending.get(self.written..).unwrap_or_default();
        let writes = async {
            match &mut self.stdin {
                Some(stdin) if !unwritten.is_empty() => stdin.write(unwritten).await,
                Some(_) | None => std::future::pending().await,
            }
        };
        tokio::select! {
            read = self.stdout.read_buf(&mut self.incoming) => match read {
                Ok(0) | Err(_) => PipeEvent::Closed,
                Ok(_) => PipeEvent::In,
            },
            written = writes => match written {
                Ok(count) => {
                    self.written += count;
                    PipeEvent::Out
                }
                // It is going; what it still says is heard before its end is.
                Err(_) => {
                    self.stdin = None;
                    PipeEvent::Out
                }
            },
        }
    }

    /// The next message that has come whole.
    ///
    /// # Errors
    /// The worker speaks another protocol version.
    pub fn receive(&mut self) -> Result<Option<FromMixer>, WireError> {
        self.receive_as()
    }

    /// The same for a worker with messages of its own.
    pub(super) fn receive_as<M: DeserializeOwned>(&mut self) -> Result<Option<M>, WireError> {
        worker_protocol::read(&mut self.incoming)
    }

    /// Bytes that wait to be written.
    #[must_use]
    pub const fn backlog(&self) -> usize {
        self.pending.len() - self.written
    }

    /// Closes the worker's input, and drops what was not written.
    pub fn close_input(&mut self) {
        self.stdin = None;
    }

    /// Queues a message. The caller limits the [`Self::backlog`].
    pub fn send(&mut self, message: &impl Serialize) {
        if self.written == self.pending.len() {
            self.pending.clear();
            self.written = 0;
        } else if self.written > WRITTEN_BYTES_MAX {
            self.pending.drain(..self.written);
            self.written = 0;
        }
        if let Err(error) = worker_protocol::write(message, &mut self.pending) {
            // No finding: only a bug can cause it.
            tracing::error!(%error, "could not encode a message to a worker");
        }
    }

    /// Ends the worker, one way or the other.
    pub async fn close(mut self) {
        self.close_input();
        // It is gone already, or is killed here; either way it is waited for, so that nothing of it
        // stays.
        let _ = self.child.kill().await;
    }
}

/// Logs a worker's standard error. Its errors stay errors; the rest matters only for an egress.
async fn log(stderr: ChildStderr, egress: Option<String>) {
    let mut lines = BufReader::new(stderr).lines();
    while let Ok(Some(line)) = lines.next_line().await {
        let end = line.floor_char_boundary(LOG_LINE_BYTES_MAX);
        let line = line.get(..end).unwrap_or_default();
        if line.split_whitespace().nth(1) == Some("ERROR") {
            tracing::error!(egress, "mixer: {line}");
        } else if egress.is_some() {
            tracing::info!(egress, "mixer: {line}");
        }
    }
}
