//! Test fixtures, shared with the tests of the `gateway` crate.

use proto::{
    id::{Identity, ParticipantSid, RoomName, RoomSid, TrackSid},
    media::{Codec, MediaKind, Source},
    room::{Participant, ParticipantState, Publication, Room, RoomSettings},
    time::LogTime,
};

use crate::auth::Keys;

/// The API key.
pub const KEY: &str = "devkey";
const SECRET: &str = "a secret of more than thirty-two bytes";
/// The time tests begin at.
pub const NOW_S: u64 = 1_800_000_000;

/// That key alone.
pub fn keys() -> Keys {
    [(KEY, SECRET)].into_iter().collect()
}

/// A room with one publisher.
pub fn room(name: &str) -> Room {
    Room {
        sid: RoomSid::from("RM_1"),
        name: RoomName::from(name),
        settings: RoomSettings::default(),
        created_at: LogTime(NOW_S * 1000),
        participants: 1,
        publishers: 1,
        recording: false,
    }
}

/// An active participant with these tracks.
pub fn participant(identity: &str, tracks: &[(&str, Source)]) -> Participant {
    Participant {
        name: identity.to_uppercase(),
        state: ParticipantState::Active,
        joined_at: LogTime(NOW_S * 1000),
        version: 1,
        client: proto::room::model::ClientTraits { protocol: 2, capabilities: Vec::new() },
        publications: tracks
            .iter()
            .map(|(sid, source)| (TrackSid::from(*sid), publication(sid, *source)))
            .collect(),
        ..Participant::new(ParticipantSid::from(format!("PA_{identity}")), Identity::from(identity))
    }
}

/// A track in Opus or VP8.
pub fn publication(sid: &str, source: Source) -> Publication {
    let audio = matches!(source, Source::Microphone | Source::ScreenShareAudio);
    Publication {
        codec: Some(if audio { Codec::Opus } else { Codec::Vp8 }),
        ..Publication::new(
            TrackSid::from(sid),
            if audio { MediaKind::Audio } else { MediaKind::Video },
            source,
        )
    }
}
