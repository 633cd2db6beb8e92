//! Transcoder process for WebRTC: AAC to Opus, any video to H.264 without B-frames.

use std::{io, path::Path};

use live_core::{
    media::Unit,
    worker_protocol::{FromMixer, WireError},
};
use live_origin::supervisor::{PipeEvent, WorkerProcess};
use tokio::sync::{OwnedSemaphorePermit, mpsc};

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
        let mode = match work {
            TranscodeKind::Audio => "opus",
            TranscodeKind::Video => "pictures",
        };
        let mut process = WorkerProcess::start(worker, &[mode], None)?;
        let (units, to_write) = mpsc::channel(FRAMES_MAX);
        let (read, made) = mpsc::channel(FRAMES_MAX);
        tokio::spawn(async move {
            if let Err(error) = pump(&mut process, to_write, read).await {
                tracing::error!(%error, "transcoder speaks another protocol version");
            }
            process.close().await;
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

/// Passes frames in and out, until the process or its user is gone.
async fn pump(
    process: &mut WorkerProcess,
    mut units: mpsc::Receiver<Unit>,
    made: mpsc::Sender<FromMixer>,
) -> Result<(), WireError> {
    loop {
        tokio::select! {
            Some(unit) = units.recv(), if process.backlog() == 0 => process.send(&unit),
            event = process.next_event() => if event == PipeEvent::Closed { return Ok(()) },
            () = made.closed() => return Ok(()),
        }
        while let Some(message) = process.receive()? {
            let _closed = made.send(message).await;
        }
    }
}
