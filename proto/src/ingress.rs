//! Ingress types: an external stream that is a room participant for as long as its encoder sends.
//!
//! An [`Ingress`] is the replicated desired state. The node that receives the stream runs it; every
//! node can answer queries about it.

use alloc::{boxed::Box, string::String, vec::Vec};
use core::fmt;

use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::{
    egress::Target,
    error::{ErrorCode, NodeError},
    id::{Identity, IngressId, ParticipantSid, RoomName, RoomSid, StreamName},
    room,
    time::LogTime,
};

/// Most ingresses of a cluster.
pub const INGRESSES_MAX: usize = 10_000;
/// Most ingresses of one room: hosts make them, and every node keeps them.
pub const INGRESSES_OF_ROOM_MAX: usize = 100;
/// Bytes of metadata that every ingress may have. What exceeds them is taken from shared bytes.
pub const METADATA_ALLOWANCE_BYTES: usize = 2 << 10;
/// Most [shared bytes](IngressParticipant::shared_bytes) of a cluster's ingresses. Every node
/// keeps them in memory.
pub const SHARED_BYTES_MAX: usize = 128 << 20;
/// Longest key, in bytes.
pub const KEY_BYTES_MAX: usize = 128;

/// An input into a room for a source that is not a room client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ingress {
    pub id: IngressId,
    /// What comes in.
    pub input: Input,
    /// The room and participant it publishes as.
    pub guest: IngressParticipant,
    pub state: State,
    /// Since when it is so.
    pub since: LogTime,
    /// When it was made.
    pub created_at: LogTime,
}

impl Ingress {
    /// The live stream that comes in; `None` where a client publishes into the room itself.
    #[must_use]
    pub fn stream(&self) -> Option<StreamName> {
        match &self.input {
            // Its own stream: nothing else uses the id as a stream name.
            Input::Encoder { .. } | Input::Url { .. } => Some(self.id.as_str().into()),
            Input::Stream { name } | Input::ViewedStream { name, .. } => Some(name.clone()),
            Input::Whip { .. } => None,
        }
    }

    /// The key by which it is sent, if it has one of its own.
    #[must_use]
    pub const fn key(&self) -> Option<&StreamKey> {
        match &self.input {
            Input::Encoder { key } | Input::Whip { key } => Some(key),
            Input::Stream { .. } | Input::Url { .. } | Input::ViewedStream { .. } => None,
        }
    }

    /// Whether its source has ended or was given up. It does not come in again.
    #[must_use]
    pub const fn is_finished(&self) -> bool {
        use IngressFault::{AccessEnded, Source, SourceFormat};
        matches!(self.state, State::Complete | State::Failed(Source | SourceFormat | AccessEnded))
    }

    /// The stream that it plays with a viewer's right, unless that right has ended.
    #[must_use]
    pub fn viewed_stream(&self) -> Option<(&StreamName, &ViewerAccess)> {
        match &self.input {
            Input::ViewedStream { name, access } if !self.is_finished() => Some((name, access)),
            _ => None,
        }
    }
}

/// What comes in. Variants are append-only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Input {
    /// A stream that an encoder sends to the ingest endpoint with its own stream key.
    Encoder { key: StreamKey },
    /// What a client publishes by WHIP with a key in place of a token.
    Whip { key: StreamKey },
    /// A live stream, whenever it is sent.
    Stream { name: StreamName },
    /// What another server has at a URL, once to its end.
    Url {
        /// The URL, [sealed](Target::sealed).
        source: Target,
    },
    /// A live stream, for as long as the maker of the ingress may play it.
    ViewedStream {
        name: StreamName,
        /// The maker as its viewer.
        access: Box<ViewerAccess>,
    },
}

/// What a viewer's right to play a stream ends with: a time, or a ban of either name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ViewerAccess {
    /// The end of its signature, or of the lifetime that the back end allowed.
    pub until: Option<LogTime>,
    /// Its IPv4 address or IPv6 network, in the canonical text that bans have.
    pub address: String,
    /// The label that the back end gave it.
    pub label: Option<String>,
}

/// A secret that lets an encoder in. Is not shown where it might be logged.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct StreamKey(pub String);

impl fmt::Debug for StreamKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("StreamKey(..)")
    }
}

/// The participant that represents a stream in a room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IngressParticipant {
    /// Which room. It is opened if need be.
    pub room: RoomName,
    /// Its identity in the room.
    pub identity: Identity,
    /// Display name.
    pub name: String,
    /// Application data shown to all.
    pub metadata: String,
    /// What the ingress is called by those who made it.
    pub label: String,
    /// Whether it is let in at the moment.
    pub enabled: bool,
}

impl IngressParticipant {
    /// The bytes of its metadata beyond [`METADATA_ALLOWANCE_BYTES`].
    #[must_use]
    pub const fn shared_bytes(&self) -> usize {
        self.metadata.len().saturating_sub(METADATA_ALLOWANCE_BYTES)
    }
}

/// The state of an ingress.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    /// Nothing comes.
    #[default]
    Waiting,
    /// It is in the room.
    Live {
        /// As this session.
        participant: ParticipantSid,
    },
    /// Something comes that cannot be brought in.
    Failed(IngressFault),
    /// What its URL had has ended.
    Complete,
}

/// Why something that comes cannot be brought into a room; says what to change.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Error, Serialize, Deserialize,
)]
pub enum IngressFault {
    /// A video codec that browsers do not support.
    #[error("video codec must be H.264 or VP8: choose H.264 in the encoder")]
    Codec,
    /// B-frames: presentation order differs from decoding order.
    #[error("the stream has B-frames, which WebRTC does not: set them to 0 in the encoder")]
    Reordered,
    /// Audio that needs the transcoder program.
    #[error("the audio is AAC, and there is no stoa-mixer to transcode it: choose Opus")]
    Audio,
    /// The room is full, or cannot be opened.
    #[error("room is full, or the room limit is reached")]
    Room,
    /// The server of its URL.
    #[error("the URL cannot be reached, is not allowed, or its server refuses or breaks off")]
    Source,
    /// What that server sends.
    #[error(
        "the URL has no MP4 or FLV file that can be played, nor HLS with H.264 and AAC in MPEG-TS segments"
    )]
    SourceFormat,
    /// The [`ViewerAccess`] of its maker.
    #[error(
        "the playback signature of its maker has expired, or that viewer was banned: create another ingress"
    )]
    AccessEnded,
}

/// One stay of an ingress in a room. Its encoding is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IngressSession {
    /// The room of the ingress, unless its participant was moved.
    pub room: RoomName,
    /// The sid of that room.
    pub room_sid: RoomSid,
    /// The sid of its participant.
    pub participant: ParticipantSid,
    /// When the participant joined.
    pub started_at: LogTime,
    /// `None`: it goes on.
    pub ended_at: Option<LogTime>,
    /// What it publishes, or did at its end. Until then the row has none: they are in the room.
    pub tracks: Vec<room::Publication>,
}

/// A request to the replicated state of one ingress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IngressCommand {
    /// The ingress it is about.
    pub ingress: IngressId,
    /// The request.
    pub action: IngressAction,
}

/// An action on an ingress. Variants are append-only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum IngressAction {
    /// Makes it. One of this id that is there already is left as it is.
    Create {
        /// What comes in.
        input: Input,
        /// The participant it publishes as.
        guest: Box<IngressParticipant>,
    },
    /// Changes its participant or room. Its current session leaves and rejoins.
    Update {
        /// The participant it publishes as.
        guest: Box<IngressParticipant>,
    },
    /// Deletes it. Its current session leaves the room.
    Delete,
    /// The node that the stream comes to says whether it can be brought in.
    Report {
        /// The fault, if any.
        fault: Option<IngressFault>,
    },
    /// What its URL had has ended, or cannot be had.
    Finish {
        /// Why it cannot, if so.
        fault: Option<IngressFault>,
    },
}

/// Something that happened to an ingress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IngressEvent {
    /// The kind of event.
    pub kind: EventKind,
    /// The ingress as it is then; of one that is forgotten, as it was last.
    pub ingress: Ingress,
    /// A session in the room that is no longer wanted there.
    pub dismissed: Option<ParticipantSid>,
}

/// What happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum EventKind {
    /// It was made.
    Created,
    /// It is another, or does otherwise.
    Changed,
    /// It came into its room.
    Started,
    /// It left its room.
    Ended,
    /// It was forgotten.
    Deleted,
}

/// Why a command about an ingress was refused. Nothing was changed by it.
#[derive(Clone, Debug, PartialEq, Eq, Error, Serialize, Deserialize)]
pub enum Reject {
    /// There is no such ingress.
    #[error("there is no ingress {ingress}")]
    NotFound {
        /// The id asked for.
        ingress: IngressId,
    },
    /// There are as many as may be.
    #[error("there are {limit} ingresses, which is the limit")]
    TooMany {
        /// How many there may be.
        limit: usize,
    },
    /// The participant is invalid for any room.
    #[error(transparent)]
    Guest(#[from] room::Reject),
    /// No stream has this name.
    #[error("a stream's name has 1 to 128 letters, digits, _, - and .")]
    StreamName,
    /// Two streams cannot be one participant: each would send the other out.
    #[error("ingress {ingress} has this identity in the room")]
    IdentityTaken {
        /// Whose identity it is.
        ingress: IngressId,
    },
    /// The bytes that ingresses share are used up.
    #[error(
        "metadata: it exceeds {METADATA_ALLOWANCE_BYTES} bytes, and the {SHARED_BYTES_MAX} bytes that the cluster has for larger metadata are used up"
    )]
    SharedBytesUsedUp,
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
            Self::NotFound { .. } => ErrorCode::IngressNotFound,
            Self::TooMany { .. } | Self::SharedBytesUsedUp => ErrorCode::TooManyIngresses,
            Self::Guest(reject) => reject.code(),
            Self::StreamName => ErrorCode::MalformedRequest,
            Self::IdentityTaken { .. } => ErrorCode::IngressIdentityTaken,
        }
    }
}
