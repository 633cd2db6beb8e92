//! The rooms and participants of tests, also of those in other crates.

use platform_auth::fixtures::NOW_S;
use proto::{
    id::{Identity, ParticipantSid, RoomName, RoomSid, TrackSid},
    media::{Codec, MediaKind, Source},
    room::{Participant, ParticipantState, Publication, Room, RoomSettings},
    time::LogTime,
};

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
