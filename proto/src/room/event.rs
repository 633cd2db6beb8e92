//! Room events. Nodes turn events into media work, signalling and webhooks.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::model::{Participant, Publication, Room};
use crate::id::{Identity, NodeId, ParticipantSid, RoomName, TrackSid};

/// Why a participant left.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum LeaveReason {
    /// It said good-bye.
    ClientInitiated,
    /// The same identity joined again.
    DuplicateIdentity,
    /// Its node shuts down.
    ServerShutdown,
    /// A moderator removed it.
    Removed,
    /// The room was closed by a moderator.
    RoomDeleted,
    /// The room was closed by a timeout.
    RoomClosed,
    /// Its signalling was lost and did not come back.
    SignalLost,
    /// No media connection came up, or it broke for good.
    MediaFailed,
    /// It was moved to another room.
    Moved,
    /// The node that carried it is gone, or was out of reach for too long.
    NodeLost,
    /// The telephone that was dialled is busy or has declined.
    UserRejected,
    /// The telephone that was dialled does not exist, or has not answered.
    UserUnavailable,
    /// The carrier could not put the call through.
    SipTrunkFailure,
}

/// What happened, in the order it happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomEvent {
    pub room: RoomName,
    /// The kind of event.
    pub kind: EventKind,
}

/// What happened in the room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EventKind {
    /// The room opened.
    RoomOpened(Room),
    /// Settings, size or recording changed.
    RoomChanged(Room),
    /// The room closed; every `ParticipantLeft` came before. Carries its last state.
    RoomClosed(Room, LeaveReason),
    /// A participant joined.
    ParticipantJoined(Participant),
    /// State, names, data, permission or audience changed; the new whole.
    ParticipantChanged(Participant),
    /// A participant left; `state` is `Disconnected`, publications are those it had.
    ParticipantLeft(Participant, LeaveReason),
    /// A track came; its participant's new version is in the `ParticipantChanged` that follows.
    TrackPublished(Identity, Publication),
    /// A track's state changed (mute, codec, encodings).
    TrackChanged(Identity, Publication),
    /// A track ended.
    TrackUnpublished(Identity, Publication),
    /// What `subscriber` receives may have changed for these tracks; empty means for all.
    SubscriptionsChanged { subscriber: Identity, tracks: Vec<TrackSid> },
    /// A publisher allowed or forbade a subscriber one of its tracks.
    AccessChanged {
        /// Whose track.
        publisher: ParticipantSid,
        subscriber: Identity,
        track: TrackSid,
        /// Whether it is allowed now.
        allowed: bool,
    },
    /// The media of a participant came up for the first time; its `ParticipantChanged` follows.
    ParticipantActivated(Identity),
    /// Tokens of an identity are refused from now on, or more of them.
    TokensRevoked(Identity),
    /// Tokens of an identity for a room, which may be another one, are no longer refused for having
    /// been revoked.
    RevocationEnded(RoomName, Identity),
    /// A participant has a new `node`, and came from this one; its `ParticipantChanged` follows.
    ParticipantMigrated(Participant, NodeId),
}
