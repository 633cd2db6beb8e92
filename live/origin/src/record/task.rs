//! Recording task: feeds a stream to the recorder and performs its file operations.

use std::{mem, sync::Arc, time::Duration};

use live_core::{
    gop_cache::GopChunk,
    mp4::Mp4Error,
    record::{Recorder, Step},
};
use platform_runtime::spawn;
use proto::{id::StreamName, time::Instant};
use tokio_util::sync::CancellationToken;

use super::{Event, RecordingSource, RecordingsInner, disk::Disk};
use crate::{
    clock::{Clock, unix_ms, unix_ms_before},
    registry::{DropReport, FaultStage, Output, Viewer},
};

/// A stream that begins is found within this time; the registry keeps its beginning for longer.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub(super) struct RecordingTask {
    shared: Arc<RecordingsInner>,
    stream: StreamName,
    subject: RecordingSource,
    recorder: Recorder,
    drops: DropReport,
    disk: Disk,
    clock: Clock,
    /// Why the stream cannot be muxed, as last reported.
    fault: Option<Mp4Error>,
    /// Nothing can be written; tried again then.
    failed_until: Option<Instant>,
    synced_at: Instant,
    /// Whether the stream is gone, or a slate stands in for it.
    is_interrupted: bool,
}

impl RecordingTask {
    pub(super) fn new(
        shared: Arc<RecordingsInner>,
        stream: StreamName,
        subject: RecordingSource,
        recorder: Recorder,
    ) -> Self {
        Self {
            drops: DropReport::new(shared.registry.clone(), stream.clone(), Output::Recording),
            shared,
            stream,
            subject,
            recorder,
            disk: Disk::default(),
            clock: Clock::start(),
            fault: None,
            failed_until: None,
            synced_at: Instant(0),
            is_interrupted: false,
        }
    }

    pub(super) async fn run(mut self, stopped: CancellationToken) {
        let mut looks = tokio::time::interval(POLL_INTERVAL);
        // What came before it was asked for does not belong to it.
        let mut has_waited = false;
        loop {
            tokio::select! {
                biased;
                () = stopped.cancelled() => break,
                _ = looks.tick() => {}
            }
            match self.shared.registry.read_as(&self.stream) {
                Ok(viewer) => {
                    let viewer =
                        if has_waited { viewer.from_its_beginning() } else { viewer.from_now() };
                    // Time shift serves these files as HLS. An egress records what it was asked to.
                    let is_of_egress = self.subject.egress.is_some();
                    let viewer = if is_of_egress { viewer } else { viewer.preferring_aac() };
                    let is_stopped = self.follow(viewer, &stopped).await;
                    if is_stopped {
                        break;
                    }
                    self.interrupt().await;
                }
                // Continued later, the waiting file would enclose that of the other node.
                Err(_) if self.shared.registry.announced_by(&self.stream).is_some() => {
                    self.recorder.end(unix_ms());
                    self.write().await;
                }
                Err(_) => {
                    self.recorder.expire(unix_ms());
                    self.write().await;
                }
            }
            has_waited = true;
        }
        self.recorder.end(unix_ms());
        self.write().await;
    }

    /// Follows one stream to its end. `true`: the recording was stopped.
    async fn follow(&mut self, mut viewer: Viewer, stopped: &CancellationToken) -> bool {
        loop {
            let chunk = tokio::select! {
                biased;
                () = stopped.cancelled() => break,
                chunk = viewer.next() => chunk,
            };
            let Some(chunk) = chunk else { return false };
            self.push(&chunk, &mut viewer).await;
        }
        // What had come by then belongs to the recording. More comes while a transcoder is awaited.
        let end = viewer.frames_end();
        while let Some(chunk) = viewer.next_arrived().await
            && chunk.frames().start <= end
        {
            self.push(&chunk, &mut viewer).await;
        }
        true
    }

    async fn push(&mut self, chunk: &GopChunk, viewer: &mut Viewer) {
        self.drops.add([viewer.take_dropped()]);
        // A slate is coded differently, so recording it would split the file at every outage.
        if chunk.is_slate() {
            self.interrupt().await;
            self.recorder.expire(unix_ms());
            return self.write().await;
        }

        self.is_interrupted = false;
        let wall_ms = unix_ms_before(viewer.behind());
        for unit in viewer.units(chunk).iter() {
            self.recorder.push(unit.clone(), wall_ms);
        }
        self.report_fault();
        self.write().await;
    }

    /// Writes all that has come, and leaves the file open for the encoder's return.
    async fn interrupt(&mut self) {
        if mem::replace(&mut self.is_interrupted, true) {
            return;
        }
        self.recorder.on_break(unix_ms());
        self.write().await;
        if let Some(ending) = self.recorder.pending_finalization() {
            self.disk.interrupt(&self.shared, &self.subject, ending);
        }
    }

    /// Says once why nothing of the stream is recorded, if its configuration is to blame.
    fn report_fault(&mut self) {
        let fault = self.recorder.fault();
        if mem::replace(&mut self.fault, fault) == fault {
            return;
        }
        let text = fault.map(|fault| format!("the stream cannot be recorded: {fault}"));
        self.shared.registry.set_fault(&self.stream, FaultStage::Recording, text.clone());
        if let Some(reason) = text {
            metrics::counter!("stoa_recording_failures_total").increment(1);
            let subject = self.subject.clone();
            self.shared.emit(Event::Failed { subject, reason, full: false });
        }
    }

    /// Does on the disk what the recorder has decided.
    async fn write(&mut self) {
        self.drops.add([self.recorder.take_dropped()]);
        let now = self.clock.now();
        if self.failed_until.is_some_and(|until| now < until) {
            self.recorder.abandon();
            return;
        }
        let steps: Vec<Step> = std::iter::from_fn(|| self.recorder.pop()).collect();
        if steps.is_empty() {
            return;
        }
        let (mut disk, shared) = (mem::take(&mut self.disk), Arc::clone(&self.shared));
        let subject = self.subject.clone();
        let written = spawn::blocking(move || {
            let result =
                steps.into_iter().try_for_each(|step| disk.follow(&shared, &subject, step));
            if result.is_err() {
                // Some of it may be whole.
                disk.give_up(&shared);
            }
            (disk, result)
        });
        let Ok((disk, result)) = written.await else {
            tracing::error!(stream = %self.stream, "recording writer task failed");
            self.recorder.abandon();
            return;
        };
        self.disk = disk;
        match result {
            Ok(()) => self.failed_until = None,
            Err(error) => self.on_failed(now, &error),
        }
        if now.since(self.synced_at) >= self.shared.config.sync_every {
            self.synced_at = now;
            self.disk.sync();
        }
    }

    fn on_failed(&mut self, now: Instant, error: &std::io::Error) {
        self.recorder.abandon();
        metrics::counter!("stoa_recording_failures_total").increment(1);
        if self.failed_until.is_none() {
            self.shared.emit(Event::Failed {
                subject: self.subject.clone(),
                reason: error.to_string(),
                full: error.kind() == std::io::ErrorKind::StorageFull,
            });
        }
        self.failed_until = Some(now + self.shared.config.retry_every);
    }
}
