//! Thumbnails (screenshots) of live streams on request, including streams not otherwise decoded
//! here. A worker process decodes one key frame and sees nothing else.

use std::{
    io,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use bytes::Bytes;
use live_core::{media::Unit, worker_protocol::FromMixer};
use live_origin::{
    StreamRegistry,
    record::Recordings,
    registry::Viewer,
    supervisor::{PipeEvent, RestartPolicy, Supervisor, WorkerProcess},
};
use platform_runtime::spawn;
use proto::{backoff::Backoff, id::StreamName, media::MediaKind, recorded_file::RecordingSource};
use tokio::{
    sync::Semaphore,
    task::JoinHandle,
    time::{MissedTickBehavior, interval, timeout},
};

/// Thumbnails that are made at once; others wait. Each is a process for some hundredths of a
/// second.
const WORKERS_MAX: usize = 2;
/// A stream that has video has a key frame within this time.
const KEYFRAME_WITHIN: Duration = Duration::from_secs(10);
/// A worker that takes longer is ended.
const RENDER_WITHIN: Duration = Duration::from_secs(10);
/// Pauses after key frames that could not be decoded.
const RETRIES: RestartPolicy = RestartPolicy {
    backoff: Backoff::new(Duration::from_millis(500), Duration::from_secs(10)),
    steady_after: Duration::ZERO,
};

/// Takes thumbnails of streams. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct Thumbnailer {
    registry: StreamRegistry,
    recordings: Recordings,
    /// The program that decodes, if there is one.
    pub(super) worker: Option<Arc<Path>>,
    turns: Arc<Semaphore>,
}

/// A stream of which thumbnails are taken whenever it is live, until this is dropped.
#[derive(Debug)]
pub(super) struct ThumbnailJob(JoinHandle<()>);

impl Drop for ThumbnailJob {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Thumbnailer {
    pub(crate) fn new(
        registry: StreamRegistry,
        recordings: Recordings,
        worker: Option<PathBuf>,
    ) -> Self {
        let (worker, turns) = (worker.map(Arc::from), Arc::new(Semaphore::new(WORKERS_MAX)));
        Self { registry, recordings, worker, turns }
    }

    /// Whether there is anything to decode with.
    pub(super) const fn has_worker(&self) -> bool {
        self.worker.is_some()
    }

    /// Starts taking thumbnails at an interval.
    pub(super) fn start_job(&self, stream: &StreamName, every: Duration) -> Option<ThumbnailJob> {
        let (thumbnailer, worker) = (self.clone(), self.worker.clone()?);
        let subject =
            RecordingSource { stream: Some(stream.clone()), ..RecordingSource::default() };
        let mut turns = interval(every);
        turns.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let failures = metrics::counter!("stoa_live_screenshot_failures_total");
        let mut supervisor = Supervisor::new(RETRIES, failures);
        Some(ThumbnailJob(spawn::task(async move {
            loop {
                turns.tick().await;
                if !supervisor.try_start() {
                    continue;
                }
                match thumbnailer.take(&worker, &subject).await {
                    Ok(Some(jpeg)) => {
                        supervisor.succeeded();
                        thumbnailer.recordings.save_screenshot(subject.clone(), jpeg);
                    }
                    Ok(None) => {}
                    Err(error) => {
                        supervisor.failed(false);
                        tracing::warn!(?subject, %error, "screenshot failed");
                    }
                }
            }
        })))
    }

    /// What a stream shows now, as JPEG; `None`: nothing.
    async fn take(&self, worker: &Path, subject: &RecordingSource) -> io::Result<Option<Bytes>> {
        let Some(stream) = &subject.stream else { return Ok(None) };
        let Ok(viewer) = self.registry.read_as(stream) else { return Ok(None) };
        take_jpeg(viewer, worker, &self.turns).await
    }
}

/// The newest key frame as JPEG, decoded during one of `turns`; `None`: the stream has none.
pub(super) async fn take_jpeg(
    viewer: Viewer,
    worker: &Path,
    turns: &Semaphore,
) -> io::Result<Option<Bytes>> {
    let Ok(Some(frame)) = timeout(KEYFRAME_WITHIN, newest(viewer)).await else { return Ok(None) };

    let _turn = turns.acquire().await.map_err(io::Error::other)?;
    timeout(RENDER_WITHIN, render_jpeg(worker, &frame)).await?.map(Some)
}

/// A stream's video configuration and its newest key frame; `None`: it is not live.
async fn newest(mut viewer: Viewer) -> Option<[Unit; 2]> {
    let mut config = None;
    loop {
        for unit in viewer.next().await?.units() {
            match unit {
                Unit::Video(_) => config = Some(unit.clone()),
                Unit::Frame(frame) if frame.kind == MediaKind::Video && frame.keyframe => {
                    if let Some(config) = config {
                        return Some([config, unit.clone()]);
                    }
                }
                Unit::Audio(_) | Unit::Frame(_) | Unit::Data(_) => {}
            }
        }
    }
}

/// Has a worker make a JPEG of a key frame.
async fn render_jpeg(worker: &Path, frame: &[Unit]) -> io::Result<Bytes> {
    let mut process = WorkerProcess::start(worker, &["still"], None)?;
    frame.iter().for_each(|unit| process.send(unit));
    let mut made = None;
    while made.is_none() && process.next_event().await != PipeEvent::Closed {
        if process.backlog() == 0 {
            // It begins when it has all.
            process.close_input();
        }
        made = process.receive().map_err(io::Error::other)?;
    }
    process.close().await;
    match made {
        Some(FromMixer::Screenshot(jpeg)) => Ok(jpeg),
        _ => Err(io::Error::other("the key frame cannot be decoded")),
    }
}
