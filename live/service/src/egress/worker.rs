//! Non-blocking pipes to one mixer process. On overflow media is dropped, video first.

use std::{io, path::Path, process::Stdio};

use bytes::BytesMut;
use live_core::worker_protocol::{self, FromMixer, ToMixer, WireError};
use proto::{id::EgressId, media::MediaKind};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    process::{Child, ChildStderr, ChildStdin, ChildStdout, Command},
};

use super::worker_link::LinkEvent;

/// Backlog in bytes above which video is dropped: about a second of four participants.
const VIDEO_BACKLOG_MAX: usize = 512 * 1024;
/// Bytes that may wait before audio is left out as well.
const BACKLOG_MAX: usize = 2 * VIDEO_BACKLOG_MAX;
/// Longest line of a worker that is logged, in bytes.
const LOG_LINE_BYTES_MAX: usize = 512;

/// A running worker.
pub(super) struct Worker {
    child: Child,
    stdin: Option<ChildStdin>,
    stdout: ChildStdout,
    /// What is to be written, and how much of it was.
    pending: Vec<u8>,
    written: usize,
    incoming: BytesMut,
}

impl Worker {
    /// Starts a worker.
    ///
    /// # Errors
    /// The program cannot be started.
    pub(super) fn open(program: &Path, egress: &EgressId) -> io::Result<Self> {
        let mut child = Command::new(program)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true)
            .spawn()?;
        let closed = || io::Error::other("the worker has no pipes");
        let stdout = child.stdout.take().ok_or_else(closed)?;
        if let Some(stderr) = child.stderr.take() {
            tokio::spawn(log(stderr, egress.to_string()));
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
    pub(super) async fn next_event(&mut self) -> LinkEvent {
        let unwritten = self.pending.get(self.written..).unwrap_or_default();
        let writes = async {
            match &mut self.stdin {
                Some(stdin) if !unwritten.is_empty() => stdin.write(unwritten).await,
                Some(_) | None => std::future::pending().await,
            }
        };
        tokio::select! {
            read = self.stdout.read_buf(&mut self.incoming) => match read {
                Ok(0) | Err(_) => LinkEvent::Closed,
                Ok(_) => LinkEvent::In,
            },
            written = writes => match written {
                Ok(count) => {
                    self.written += count;
                    LinkEvent::Out
                }
                // It is going; what it still says is heard before its end is.
                Err(_) => {
                    self.stdin = None;
                    LinkEvent::Out
                }
            },
        }
    }

    /// The next message that has come whole.
    ///
    /// # Errors
    /// The worker speaks another protocol version.
    pub(super) fn receive(&mut self) -> Result<Option<FromMixer>, WireError> {
        worker_protocol::read(&mut self.incoming)
    }

    /// Whether so much waits that this kind is left out.
    pub(super) const fn is_behind(&self, kind: MediaKind) -> bool {
        let limit = match kind {
            MediaKind::Video => VIDEO_BACKLOG_MAX,
            MediaKind::Audio => BACKLOG_MAX,
        };
        self.pending.len() - self.written > limit
    }

    pub(super) fn send(&mut self, message: &ToMixer) {
        if self.written == self.pending.len() {
            self.pending.clear();
            self.written = 0;
        } else if self.written > BACKLOG_MAX {
            self.pending.drain(..self.written);
            self.written = 0;
        }
        if let Err(error) = worker_protocol::write(message, &mut self.pending) {
            tracing::error!(%error, "could not encode a message to the egress worker");
        }
    }

    /// Ends the worker, one way or the other.
    pub(super) async fn close(mut self) {
        drop(self.stdin.take());
        // It is gone already, or is killed here; either way it is waited for, so that nothing of it
        // stays.
        let _ = self.child.kill().await;
    }
}

/// Logs a worker's standard error.
async fn log(stderr: ChildStderr, egress: String) {
    let mut lines = BufReader::new(stderr).lines();
    while let Ok(Some(line)) = lines.next_line().await {
        let end = line.floor_char_boundary(LOG_LINE_BYTES_MAX);
        tracing::info!(egress, "mixer: {}", line.get(..end).unwrap_or_default());
    }
}
