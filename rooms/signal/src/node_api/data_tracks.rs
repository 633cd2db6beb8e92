//! Data tracks between a session and the node. A session learns of its own tracks from the updates
//! of its participant.

use std::collections::BTreeMap;

use proto::{
    id::{Identity, ParticipantSid, TrackSid},
    room::DataTrackSpec,
};

/// What a session does with data tracks.
#[derive(Debug, PartialEq, Eq)]
pub enum DataTrackMessage {
    /// Adds a track. May be answered by [`super::SessionEvent::DataTrackRefused`].
    Publish {
        /// The sid that it had in the room that the participant was moved from.
        sid: Option<TrackSid>,
        /// What the client says of it.
        spec: Box<DataTrackSpec>,
    },
    /// Ends a track. May be answered by [`super::SessionEvent::DataTrackRefused`].
    Unpublish {
        /// The client's handle.
        handle: u16,
    },
    /// Subscribes to tracks (`true`) or unsubscribes from them.
    SetSubscribed(BTreeMap<TrackSid, bool>),
    /// Subscribes to all tracks on which the client does not decide.
    SubscribeToAll,
}

/// A data track that a session receives.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReceivedDataTrack {
    /// The handle in its packets.
    pub handle: u16,
    pub sid: TrackSid,
    /// Its publisher's session.
    pub publisher: ParticipantSid,
    /// Its publisher.
    pub identity: Identity,
}
