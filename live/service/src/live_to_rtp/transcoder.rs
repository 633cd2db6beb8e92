//! Transcoder process for WebRTC: AAC to Opus, any video to H.264 without B-frames.

use std::{io, path::Path, process::Stdio};

use bytes::BytesMut;
use live_core::{
    media::Unit,
    worker_protocol::{self, FromMixer},
};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    process::{Child, ChildStdin, ChildStdout, Command},
    sync::{OwnedSemaphorePermit, mpsc},
};

/// Frames that may wait for the worker, or for the feed: a second or more.
const FRAMES_MAX: usize = 64;

/// The media that a worker transcodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TranscodeKind {
    Audio,
    Video,
}

/// A running worker. It ends when this is dropped.
pub(super) struct TranscoderProcess {
    units: mpsc::Sender<Unit>,
    made: mpsc::Receiver<FromMixer>,
}

impl TranscoderProcess {
    /// Starts the worker; `permit` is given back when it has ended.
    ///
    /// # Errors
    /// The program cannot be started.
    pub(super) fn start(
        worker: &Path,
        work: TranscodeKind,
        permit: OwnedSemaphorePermit,
    ) -> io::Result<Self> {
        let mut child = Command::new(worker)
            .arg(match work {
                TranscodeKind::Audio => "opus",
                TranscodeKind::Video => "pictures",
            })
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .kill_on_drop(true)
            .spawn()?;
        let closed = || io::Error::other("the worker has no pipes");
        let stdin = child.stdin.take().ok_or_else(closed)?;
        let stdout = child.stdout.take().ok_or_else(closed)?;
        let (units, to_write) = mpsc::channel(FRAMES_MAX);
        let (read, made) = mpsc::channel(FRAMES_MAX);
        tokio::spawn(write(stdin, to_write));
        tokio::spawn(async move {
            read_output(child, stdout, read).await;
            drop(permit);
        });
        Ok(Self { units, made })
    }

    /// Hands a piece of the stream over. What the worker does not keep up with is left out.
    pub(super) fn push(&self, unit: &Unit) {
        if self.units.try_send(unit.clone()).is_err() {
            metrics::counter!("stoa_live_transcoder_frames_dropped_total").increment(1);
        }
    }

    /// What it made next; `None`: the worker has ended. Cancel safe.
    pub(super) async fn next(&mut self) -> Option<FromMixer> {
        self.made.recv().await
    }
}

async fn write(mut stdin: ChildStdin, mut units: mpsc::Receiver<Unit>) {
    let mut bytes = Vec::new();
    while let Some(unit) = units.recv().await {
        bytes.clear();
        if worker_protocol::write(&unit, &mut bytes).is_ok()
            && stdin.write_all(&bytes).await.is_err()
        {
            return;
        }
    }
}

async fn read_output(mut child: Child, mut stdout: ChildStdout, made: mpsc::Sender<FromMixer>) {
    let mut buffer = BytesMut::new();
    while matches!(stdout.read_buf(&mut buffer).await, Ok(count) if count > 0) {
        loop {
            match worker_protocol::read(&mut buffer) {
                Ok(Some(message)) => {
                    if made.send(message).await.is_err() {
                        return;
                    }
                }
                Ok(None) => break,
                // Nothing after it can be read; it would only pile up here.
                Err(error) => {
                    tracing::error!(%error, "transcoder speaks another protocol version");
                    return;
                }
            }
        }
    }
    let ended = child.wait().await;
    tracing::debug!(?ended, "transcoder ended");
}
