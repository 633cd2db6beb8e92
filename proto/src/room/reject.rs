//! Refusals of room commands. A refusal is a value in the log's result and changes nothing.

use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::{
    application::ApplicationRefusal,
    error::{ErrorCode, NodeError},
    id::{Identity, RoomName, TrackSid},
    media::Source,
};

/// A refusal, with the numbers that explain it.
#[derive(Clone, Debug, PartialEq, Eq, Error, Serialize, Deserialize)]
pub enum Reject {
    /// The room is not open.
    #[error("requested room does not exist: {room}")]
    RoomNotFound {
        /// The name asked for.
        room: RoomName,
    },
    /// The room is full.
    #[error("the room has {limit} participants, which is its limit")]
    RoomFull {
        /// How many it may have.
        limit: u32,
    },
    /// The identity, or that session of it, is not in the room.
    #[error("participant does not exist: {identity}")]
    ParticipantNotFound {
        /// The identity asked for.
        identity: Identity,
    },
    /// The participant has no such track.
    #[error("track does not exist: {track}")]
    TrackNotFound {
        /// The track asked for.
        track: TrackSid,
    },
    /// The permission `canPublish` is missing, or does not name this source.
    #[error("publishing from {publish:?} is not permitted")]
    PublishNotPermitted {
        /// The source asked for.
        publish: Source,
    },
    /// The permission to update own metadata is missing.
    #[error("updating own metadata is not permitted")]
    UpdateNotPermitted,
    /// The permission `canSubscribe` is missing.
    #[error("subscribing is not permitted")]
    SubscribeNotPermitted,
    /// A name or identity is empty or too long.
    #[error("a name has {bytes} bytes, allowed are 1 to {limit}")]
    NameLength {
        /// Its length.
        bytes: usize,
        /// The longest allowed.
        limit: usize,
    },
    /// Metadata or attributes are too large.
    #[error("metadata or attributes have {bytes} bytes, the limit is {limit}")]
    MetadataTooLarge {
        /// Their size.
        bytes: usize,
        /// The largest allowed.
        limit: usize,
    },
    /// The participant publishes too many tracks.
    #[error("the participant publishes {limit} tracks, which is the limit")]
    TooManyTracks {
        /// How many it may publish.
        limit: usize,
    },
    /// Another participant of the room publishes under this sid: its proposer minted it twice.
    #[error("track sid is taken: {track}")]
    TrackSidTaken { track: TrackSid },
    /// A list in the command, or what it would make of one, has too many entries.
    #[error("a list has {entries} entries, the limit is {limit}")]
    ListTooLong {
        /// How many it has.
        entries: usize,
        /// How many it may have.
        limit: usize,
    },
    /// No further room can be opened.
    #[error("{limit} rooms are open, which is the limit")]
    TooManyRooms {
        /// How many may be open.
        limit: usize,
    },
    /// The names in a participant's subscriptions or subscription permissions are too large.
    #[error("the names in a list have {bytes} bytes, the limit is {limit}")]
    ListTooLarge {
        /// Their size together.
        bytes: usize,
        /// The largest allowed.
        limit: usize,
    },
    /// The participant needs more than its own allowance, and the room's shared bytes are used up.
    #[error(
        "the participant's metadata, attributes, tracks and subscriptions exceed {allowance} bytes, and the {limit} bytes that the room has for larger participants are used up"
    )]
    RoomTooLarge {
        /// The bytes that every participant may use.
        allowance: usize,
        /// The bytes that all may use together beyond that.
        limit: usize,
    },
    /// The tokens of no further identity can be revoked for the room.
    #[error("the tokens were not revoked: the limit of {limit} revoked identities is reached")]
    TooManyRevocations {
        /// The limit of the room, or of all rooms, whichever is reached.
        limit: usize,
    },
    /// The destination of a forwarding has another participant of this identity.
    #[error("the destination room has another participant with the identity {identity}")]
    IdentityTaken { identity: Identity },
    /// A forwarded participant can only be removed.
    #[error("{identity} is forwarded from another room, and can only be removed from this one")]
    ParticipantForwarded { identity: Identity },
    /// The participant cannot be forwarded to a further room.
    #[error("the participant is forwarded to {limit} rooms, which is the limit")]
    TooManyForwards {
        /// To how many it may be.
        limit: usize,
    },
    /// The permission `canPublishData` is missing.
    #[error("publishing data is not permitted")]
    PublishDataNotPermitted,
    /// The participant has another data track with this handle or name.
    #[error("the handle or the name is that of the data track {track}")]
    DataTrackExists {
        /// The other track.
        track: TrackSid,
    },
    /// The room has too many data tracks.
    #[error("the room has {limit} data tracks, which is the limit")]
    TooManyDataTracks {
        /// How many it may have.
        limit: usize,
    },
    /// No further room of the meeting can be opened.
    #[error("the meeting has {limit} open rooms, which is the limit")]
    TooManyRoomsOfMeeting {
        /// How many it may have.
        limit: usize,
    },
    /// The rooms of the meeting have too much metadata.
    #[error("the metadata of a room and its breakout rooms may have {limit} bytes together")]
    MeetingTooLarge {
        /// The bytes that they may have.
        limit: usize,
    },
    /// The room's application has reached a limit, or is shut out.
    #[error(transparent)]
    Application(#[from] ApplicationRefusal),
    /// The meeting into which somebody is to be moved or forwarded keeps them out.
    #[error("a host of the destination room keeps {identity} out; admit them there first")]
    KeptOut { identity: Identity },
}

impl From<Reject> for NodeError {
    fn from(reject: Reject) -> Self {
        Self::new(reject.code(), reject)
    }
}

impl Reject {
    /// The stable code of this refusal.
    #[must_use]
    pub const fn code(&self) -> ErrorCode {
        match self {
            Self::RoomNotFound { .. } => ErrorCode::RoomNotFound,
            Self::Application(refusal) => refusal.code(),
            Self::RoomFull { .. } => ErrorCode::RoomFull,
            Self::ParticipantNotFound { .. } => ErrorCode::ParticipantNotFound,
            Self::TrackNotFound { .. } => ErrorCode::TrackNotFound,
            Self::PublishNotPermitted { .. }
            | Self::UpdateNotPermitted
            | Self::PublishDataNotPermitted
            | Self::SubscribeNotPermitted => ErrorCode::NotPermitted,
            Self::NameLength { .. } => ErrorCode::NameTooLong,
            Self::MetadataTooLarge { .. }
            | Self::RoomTooLarge { .. }
            | Self::MeetingTooLarge { .. } => ErrorCode::MetadataTooLarge,
            Self::TooManyRoomsOfMeeting { .. } => ErrorCode::TooMany,
            Self::TooManyTracks { .. } | Self::TooManyDataTracks { .. } => ErrorCode::TooManyTracks,
            Self::DataTrackExists { .. } => ErrorCode::MalformedRequest,
            Self::TrackSidTaken { .. } => ErrorCode::Internal,
            Self::ListTooLong { .. } | Self::ListTooLarge { .. } => ErrorCode::RequestTooLarge,
            Self::TooManyRevocations { .. } => ErrorCode::TooManyRevocations,
            Self::IdentityTaken { .. } => ErrorCode::IdentityTaken,
            Self::ParticipantForwarded { .. } => ErrorCode::ParticipantForwarded,
            Self::KeptOut { .. } => ErrorCode::AdmissionDenied,
            Self::TooManyForwards { .. } => ErrorCode::TooManyForwards,
            Self::TooManyRooms { .. } => ErrorCode::NodeOverloaded,
        }
    }
}
