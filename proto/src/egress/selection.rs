//! The part of a room that an egress takes, and the egresses that a room starts by itself.

use alloc::string::String;

use serde::{Deserialize, Serialize};

use super::{EgressSpec, command::Quota};
use crate::{
    grant::ParticipantKind,
    id::{Identity, RoomName, StreamName, TrackSid},
    media::Source,
    room::{Participant, Publication},
};

/// What an egress takes of its room. It ends when nothing of that is left.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Selection {
    /// The tracks of a participant, also those that come later.
    Participant {
        /// The participant.
        identity: Identity,
        /// Whether the screen share and its audio are taken, or everything else.
        screen_share: bool,
    },
    /// An audio track and a video track, of any participants.
    Tracks { audio: Option<TrackSid>, video: Option<TrackSid> },
    /// One track, as it is sent.
    Track(TrackSid),
}

impl Selection {
    /// Whether it takes a track.
    #[must_use]
    pub fn takes(&self, owner: &Identity, track: &TrackSid, source: Source) -> bool {
        match self {
            Self::Participant { identity, screen_share } => {
                let is_screen = matches!(source, Source::ScreenShare | Source::ScreenShareAudio);
                owner == identity && is_screen == *screen_share
            }
            Self::Tracks { audio, video } => audio.iter().chain(video).any(|sid| sid == track),
            Self::Track(sid) => sid == track,
        }
    }
}

/// Whether egresses see a track: neither those of hidden participants nor those that are encrypted
/// end to end.
#[must_use]
pub fn is_recordable(owner: &Participant, track: &Publication) -> bool {
    let is_visible = !owner.permission.hidden && owner.kind.original() != ParticipantKind::Egress;
    is_visible && track.encryption == 0
}

/// The egresses that a room starts by itself, until it closes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AutoEgress {
    /// The room. It must be open.
    pub room: RoomName,
    /// What the names of their streams begin with.
    pub stream: StreamName,
    /// The API key on whose behalf they run.
    pub account: String,
    /// What the account may use.
    pub quota: Quota,
    /// The egress of the whole room, which starts at once.
    pub composite: Option<EgressSpec>,
    /// That of each participant, which starts with their first track.
    pub participant: Option<EgressSpec>,
    /// That of each track.
    pub track: Option<EgressSpec>,
}
