//! Reports of recorded files: log lines, webhooks, and the file lists of egresses. The catalog
//! reports the files that it takes.

use std::sync::Arc;

use cluster_log::LogClient;
use live_origin::record::Event;
use platform_runtime::spawn;
use proto::{
    egress::{EgressCommand, File, command::EgressAction},
    recorded_file::{RecordedFile, RecordingSource},
};
use rooms_webhooks::{WebhookKind, Webhooks};
use state_machine::egress::Egresses;
use tokio::sync::{mpsc, oneshot};

use super::PublicAddress;
use crate::{mint, reporter::Reporter};

/// Capacity of the recording event queue.
const EVENTS_MAX: usize = 1_024;

/// The handle of the task that reports.
pub(crate) struct FileReports {
    flushes: mpsc::Sender<oneshot::Sender<()>>,
}

struct Listeners {
    log: LogClient,
    webhooks: Webhooks,
    egresses: Reporter<Egresses>,
    place: Arc<PublicAddress>,
    has_store: bool,
}

impl FileReports {
    /// Starts the task, and returns the queue that it reads.
    pub(crate) fn start(
        log: &LogClient,
        webhooks: Webhooks,
        egresses: Reporter<Egresses>,
        place: Arc<PublicAddress>,
        has_store: bool,
    ) -> (Self, mpsc::Sender<Event>) {
        let listeners = Listeners { log: log.clone(), webhooks, egresses, place, has_store };
        let (queue, mut events) = mpsc::channel(EVENTS_MAX);
        let (flushes, mut waiting) = mpsc::channel(1);
        spawn::task(async move {
            loop {
                tokio::select! {
                    biased;
                    Some(event) = events.recv() => listeners.report(event),
                    Some(flushed) = waiting.recv() => drop(flushed),
                    else => return,
                }
            }
        });
        (Self { flushes }, queue)
    }

    /// Waits until the events so far are passed on.
    pub(crate) async fn flush(&self) {
        let (flushed, dropped) = oneshot::channel();
        if self.flushes.send(flushed).await.is_ok() {
            let _ = dropped.await;
        }
    }
}

impl Listeners {
    fn report(&self, event: Event) {
        let (kind, file) = match event {
            Event::FileOpened { subject } => return tracing::info!(?subject, "recording started"),
            Event::Over { subject, thumbnails } => {
                let node = self.log.node();
                return self
                    .tell_egress(&subject, EgressAction::FilesFinished { node, thumbnails });
            }
            Event::FileClosed(file) => {
                metrics::counter!("stoa_recording_finished_bytes_total").increment(file.bytes);
                let file = self.located(file);
                self.list_in_egress(file.name.clone(), &file, self.has_store);
                (WebhookKind::RecordingFinished, file)
            }
            Event::Screenshot(file) => (WebhookKind::ScreenshotTaken, self.located(file)),
            Event::Stored { was, file } => {
                // An egress counts its thumbnails and does not name them.
                if !was.ends_with(".jpg") {
                    self.list_in_egress(was, &file, false);
                }
                (WebhookKind::RecordingStored, file)
            }
            Event::Failed { subject, reason, full } => {
                tracing::error!(?subject, reason, full, "recording failed; will retry");
                live_origin::failures::RECORDING_FAILED
                    .occurred("write", format_args!("A recording failed: {reason}"));
                let fault = if full { "the disk is full".to_owned() } else { reason };
                self.note_gap(&subject, fault.clone());
                (WebhookKind::RecordingFailed, RecordedFile::failed(subject, self.log.now(), fault))
            }
        };
        self.webhooks.notify_recording(kind, &file);
    }

    /// A file on this node, with its URL.
    fn located(&self, file: RecordedFile) -> RecordedFile {
        RecordedFile { location: self.place.of_recording(&file.name), ..file }
    }

    fn list_in_egress(&self, was: String, recorded: &RecordedFile, is_uploading: bool) {
        let file = Box::new(recorded.to_egress_file(is_uploading));
        self.tell_egress(&recorded.source, EgressAction::File { was, file });
    }

    /// Notes in an egress's result that its recording breaks off.
    fn note_gap(&self, source: &RecordingSource, cause: String) {
        let file = Box::new(File::gap(mint::file_id(), self.log.now(), cause));
        self.tell_egress(source, EgressAction::File { was: file.name.clone(), file });
    }

    fn tell_egress(&self, source: &RecordingSource, action: EgressAction) {
        if let Some(egress) = source.egress.clone() {
            self.egresses.send(EgressCommand { egress, action });
        }
    }
}
