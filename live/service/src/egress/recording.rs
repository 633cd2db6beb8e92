//! Recording of one egress while it is assigned to this node. The file continues across worker
//! restarts.

use bytes::Bytes;
use cluster_log::LogClient;
use live_core::record::{Rules, Template};
use live_origin::{
    clock::unix_ms,
    record::{Recording, RecordingOptions, Recordings},
};
use proto::{
    egress::{Egress, Recording as RecordingSpec, Thumbnails},
    id::StreamName,
    recorded_file::RecordingSource,
    time::LogTime,
};
use tokio_util::sync::DropGuard;

use super::EgressContext;
use crate::{
    mint::random_suffix,
    path_check::PathCheck,
    recording::export::{ImageUploads, SegmentUploader},
};

/// The recording of an egress.
pub(super) struct EgressRecording {
    recordings: Recordings,
    subject: RecordingSource,
    /// The settings and the running recording, which ends on drop.
    running: Option<(RecordingSpec, Recording)>,
    thumbnails: Thumbnails,
    /// Takes the thumbnails in place of the recordings, if they are exported.
    uploads: Option<ImageUploads>,
    /// Segments are uploaded until this is dropped.
    live_segments: Option<DropGuard>,
}

impl EgressRecording {
    pub(super) fn new(log: &LogClient, context: &EgressContext, egress: &Egress) -> Self {
        let (id, room, stream) = (egress.id.clone(), egress.room.clone(), egress.stream.clone());
        let subject = RecordingSource { stream: Some(stream), egress: Some(id), room: Some(room) };
        let path_check = PathCheck::new(log, egress);
        Self {
            recordings: context.recordings.clone(),
            subject,
            running: None,
            thumbnails: Thumbnails::default(),
            uploads: ImageUploads::start(&path_check, egress, &context.buckets, &context.reports),
            live_segments: SegmentUploader::start(
                &path_check,
                egress,
                &context.buckets,
                &context.recordings,
            ),
        }
    }

    /// Records an egress, which is published as `source`, as it says.
    pub(super) fn follow(&mut self, egress: &Egress, source: &StreamName) {
        let spec = egress.spec.recording.as_ref();
        if self.running.as_ref().map(|(spec, _)| spec) == spec {
            return;
        }
        self.running = spec.map(|spec| {
            let recording = self.recordings.start(source, wanted(egress, spec));
            (spec.clone(), recording)
        });
    }

    /// Stores a thumbnail.
    pub(super) fn save_thumbnail(&mut self, jpeg: Bytes) {
        let now = LogTime(unix_ms());
        if let Some(uploads) = &mut self.uploads {
            return uploads.push(now, jpeg);
        }
        self.thumbnails = self.thumbnails.and(Thumbnails { count: 1, first_at: now, last_at: now });
        self.recordings.save_screenshot(self.subject.clone(), jpeg);
    }

    /// Finishes the file, and says that there will be no other.
    pub(super) async fn end(self) {
        // The export that follows writes the last playlists.
        drop(self.live_segments);
        if let Some((_, recording)) = self.running {
            recording.stop().await;
        }
        let thumbnails = match self.uploads {
            Some(uploads) => uploads.finish().await,
            None => self.thumbnails,
        };
        self.recordings.end(self.subject, thumbnails);
    }
}

fn wanted(egress: &Egress, spec: &RecordingSpec) -> RecordingOptions {
    let RecordingSpec { audio_only, file_for, input_name, names } = spec;
    let rules = Rules { audio_only: *audio_only, file_for: *file_for, ..Rules::default() };
    let room = egress.room.as_str();
    RecordingOptions {
        egress: Some((egress.id.clone(), egress.room.clone())),
        rules: Some(rules),
        // Without a pattern of its own, that of the node is taken.
        template: Template::parse(names).ok(),
        input_name: if input_name.is_empty() { room } else { input_name }.to_owned(),
        rand: random_suffix(),
    }
}
