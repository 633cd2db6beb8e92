//! Recording of one egress while it is assigned to this node. The file continues across worker
//! restarts.

use bytes::Bytes;
use live_core::record::{Rules, Template};
use live_origin::record::{Recording, RecordingOptions, RecordingSource, Recordings};
use proto::egress::{Egress, Recording as Wish, Thumbnails};

use crate::{clock::log_time, live::recording_jobs::random_suffix};

/// The recording of an egress.
pub(super) struct EgressRecording {
    recordings: Recordings,
    subject: RecordingSource,
    /// The settings and the running recording, which ends on drop.
    running: Option<(Wish, Recording)>,
    shots: Thumbnails,
}

impl EgressRecording {
    pub(super) fn new(recordings: Recordings, mix: &Egress) -> Self {
        let (id, room, stream) = (mix.id.clone(), mix.room.clone(), mix.stream.clone());
        let subject = RecordingSource { stream: Some(stream), mix: Some(id), room: Some(room) };
        Self { recordings, subject, running: None, shots: Thumbnails::default() }
    }

    /// Records an egress as it says.
    pub(super) fn follow(&mut self, mix: &Egress) {
        let wish = mix.spec.recording.as_ref();
        if self.running.as_ref().map(|(wish, _)| wish) == wish {
            return;
        }
        self.running = wish.map(|wish| {
            let recording = self.recordings.start(&mix.stream, wanted(mix, wish));
            (wish.clone(), recording)
        });
    }

    /// Stores a thumbnail.
    pub(super) fn save_thumbnail(&mut self, jpeg: Bytes) {
        let now = log_time();
        self.shots = self.shots.and(Thumbnails { count: 1, first_at: now, last_at: now });
        self.recordings.save_screenshot(self.subject.clone(), jpeg);
    }

    /// Finishes the file, and says that there will be no other.
    pub(super) async fn end(self) {
        if let Some((_, recording)) = self.running {
            recording.stop().await;
        }
        self.recordings.end(self.subject, self.shots);
    }
}

fn wanted(mix: &Egress, wish: &Wish) -> RecordingOptions {
    let Wish { sound_only, file_for, input_name, names } = wish;
    let rules = Rules { sound_only: *sound_only, file_for: *file_for, ..Rules::default() };
    let room = mix.room.as_str();
    RecordingOptions {
        egress: Some((mix.id.clone(), mix.room.clone())),
        rules: Some(rules),
        // Without a pattern of its own, that of the node is taken.
        template: Template::parse(names).ok(),
        input_name: if input_name.is_empty() { room } else { input_name }.to_owned(),
        rand: random_suffix(),
    }
}
