//! Property tests and virtual-time tests of the mixer logic.

mod audio;
mod canvas;
mod clock;
mod layout;
mod participants;
mod sync;

use proto::{
    id::{Identity, TrackKey},
    media::{MediaKind, Source, TrackInfo},
};

use super::MixParticipants;

/// A track that is not muted, of the participant `who`.
fn track(who: &str, key: u64, source: Source) -> TrackInfo {
    let is_audio = matches!(source, Source::Microphone | Source::ScreenShareAudio);
    TrackInfo {
        track: TrackKey(key),
        identity: Identity::from(who),
        kind: if is_audio { MediaKind::Audio } else { MediaKind::Video },
        source,
        muted: false,
        encodings: Vec::new(),
    }
}

/// Participants who send what is given, in this order; keys count from 1.
fn participants(tracks: &[(&str, Source)]) -> MixParticipants {
    let mut people = MixParticipants::default();
    for ((who, source), key) in tracks.iter().zip(1..) {
        people.publish(track(who, key, *source));
    }
    people
}
