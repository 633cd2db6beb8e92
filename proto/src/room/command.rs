//! Room commands. They are total: for any input, a replica answers with events or a refusal.
//!
//! Every id in a command was minted by its proposer. Every command names one room. What it
//! does to a participant that is forwarded is repeated in the destinations.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    string::String,
    vec::Vec,
};

use serde::{Deserialize, Serialize};

use super::{
    DataTrack,
    event::LeaveReason,
    model::{Audience, Participant, Publication, RoomSettings},
};
use crate::{
    grant::Permission,
    id::{Identity, NodeId, ParticipantSid, RoomName, RoomSid, TrackSid},
    media::{Codec, Encoding, PlayoutDelay},
    time::LogTime,
};

/// A request to the replicated state of one room. Variants are append-only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoomCommand {
    /// The room it is about.
    pub room: RoomName,
    /// The request.
    pub action: RoomAction,
}

/// An action on a room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RoomAction {
    /// Opens the room, or answers with the room that is open (idempotent, settings of an open room
    /// stay).
    Create {
        /// Sid for the room if it is opened by this command.
        sid: RoomSid,
        /// What it is created with.
        settings: RoomSettings,
    },
    /// Closes the room and removes all participants.
    Close,
    /// Closes the room if one of its timeouts has passed; otherwise nothing happens.
    Expire,
    /// Replaces the room's metadata.
    SetMetadata {
        /// New application data.
        metadata: String,
    },
    /// Brings a participant in; an older session of the same identity is removed.
    Join {
        /// Sid for the room if it is opened by this command.
        room_sid: RoomSid,
        /// Settings for the room if it is opened by this command; `None`: the room must exist.
        create: Option<RoomSettings>,
        /// The newcomer, without publications. Its `state`, `joined_at` and `version` are set on
        /// apply.
        participant: alloc::boxed::Box<Participant>,
    },
    /// Everything below concerns one session in the room and is refused when it is gone.
    Participant {
        /// Which session: its identity.
        identity: Identity,
        /// Only this session, when given: a message of an older session changes nothing.
        sid: Option<ParticipantSid>,
        action: ParticipantAction,
    },
    /// Removes the participants of a lost node. Those who joined later stay: the node was back by
    /// then.
    Lose {
        node: NodeId,
        /// When the last of those who go joined.
        until: LogTime,
    },
    /// Refuses tokens that an identity has for the room, whether the room is open or not. A
    /// connected participant stays.
    Revoke {
        /// Whose tokens.
        identity: Identity,
        /// Which of them.
        tokens: RevokedTokens,
    },
    /// Completes the settings of a room, in one transaction with the command that may open it.
    SetPlayoutDelay {
        /// The sid in that command. A room with another was open before, and stays as it is.
        sid: RoomSid,
        /// The bounds.
        delay: PlayoutDelay,
    },
    /// Shows a participant of another room in this one too, until it leaves either.
    Forward {
        /// The room that it is connected to.
        source: RoomName,
        /// Its identity, in both rooms.
        identity: Identity,
        /// Sid for this room if it is opened by this command.
        room_sid: RoomSid,
        /// Settings for this room if it is opened by this command.
        settings: RoomSettings,
    },
}

/// Which tokens of an identity are refused. Times are in seconds since 1970, as in tokens.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevokedTokens {
    /// Those that were issued before this.
    pub issued_before_s: u64,
    /// Those that do not say when they were issued, if they expire no later than this.
    pub undated_until_s: u64,
}

/// What a token says of its age, in seconds since 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TokenDates {
    /// When it was issued (`nbf` or `iat` of RFC 7519), if it says so.
    pub issued_at_s: Option<u64>,
    pub expires_at_s: u64,
}

impl RevokedTokens {
    /// Whether a token is one of these.
    #[must_use]
    pub fn contains(&self, token: &TokenDates) -> bool {
        match token.issued_at_s {
            Some(issued_at_s) => issued_at_s < self.issued_before_s,
            None => token.expires_at_s <= self.undated_until_s,
        }
    }

    /// These tokens and those of `other`.
    #[must_use]
    pub fn union(self, other: Self) -> Self {
        Self {
            issued_before_s: self.issued_before_s.max(other.issued_before_s),
            undated_until_s: self.undated_until_s.max(other.undated_until_s),
        }
    }
}

/// An action on one participant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ParticipantAction {
    /// Media is up.
    Activate,
    /// Goes away, or is sent away.
    Leave { reason: LeaveReason },
    /// Changes what others see of it.
    Update {
        /// New display name, if any.
        name: Option<String>,
        /// New application data, if any.
        metadata: Option<String>,
        /// Attributes to set; an empty value deletes the key.
        attributes: BTreeMap<String, String>,
        /// Set when the participant asked itself: it then needs the right to.
        by_self: bool,
    },
    /// Replaces its permissions; publications and subscriptions that are no longer allowed end.
    SetPermission {
        /// The new rights.
        permission: Permission,
    },
    /// Adds a track.
    Publish {
        /// The new publication.
        publication: alloc::boxed::Box<Publication>,
    },
    /// Ends a track.
    Unpublish { track: TrackSid },
    /// Mutes or unmutes a track.
    SetMuted {
        track: TrackSid,
        /// The new state.
        muted: bool,
    },
    /// Changes what is known of a track.
    UpdateTrack {
        track: TrackSid,
        /// The received codec, if changed.
        codec: Option<Codec>,
        /// The received encodings, if changed.
        encodings: Option<Vec<Encoding>>,
        /// Audio features, if changed.
        audio_features: Option<Vec<i32>>,
    },
    /// Subscribes to tracks or unsubscribes from them, whatever `auto_subscribe` says.
    SetSubscribed {
        /// Which tracks, of any participant in the room. Unknown ones are remembered for when they
        /// appear.
        tracks: BTreeSet<TrackSid>,
        /// The new state.
        subscribed: bool,
    },
    /// Says who may subscribe to its tracks.
    SetAudience {
        /// The new audience.
        audience: Audience,
    },
    /// Gives it to another node. Its sid, publications and subscriptions stay.
    Migrate {
        /// The node that hosts it from now on.
        node: NodeId,
    },
    /// `Leave`, unless it has migrated: a former host cannot end the session.
    LeaveFrom {
        /// The node that takes itself for the host.
        node: NodeId,
        reason: LeaveReason,
    },
    /// `Publish` for a track whose frames have packet trailers.
    PublishWithTrailers {
        /// The new publication.
        publication: alloc::boxed::Box<Publication>,
        /// Its [`Publication::trailer_features`].
        features: Vec<i32>,
    },
    /// Concerns data tracks.
    DataTracks(DataTrackAction),
}

impl ParticipantAction {
    /// The action that adds a track with all that is known of it.
    #[must_use]
    pub fn publish(mut publication: Publication) -> Self {
        let features = core::mem::take(&mut publication.trailer_features);
        let publication = alloc::boxed::Box::new(publication);
        if features.is_empty() {
            Self::Publish { publication }
        } else {
            Self::PublishWithTrailers { publication, features }
        }
    }
}

/// What a participant does with data tracks. Variants are append-only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DataTrackAction {
    /// Adds a track.
    Publish(alloc::boxed::Box<DataTrack>),
    /// Ends a track, if there is one with this handle.
    Unpublish {
        /// The publisher's handle.
        handle: u16,
    },
    /// Subscribes to tracks (`true`) or unsubscribes from them. Unknown ones are ignored.
    SetSubscribed(BTreeMap<TrackSid, bool>),
    /// Subscribes to every track, present or future, on which it does not decide by itself.
    SubscribeToAll,
}
