//! Administrative API calls to the node, and their responses.

use bytes::Bytes;
use proto::{
    id::{Identity, ParticipantSid, RoomName, TrackSid},
    media::Delivery,
    room::{Participant, Publication, Room},
};

/// A call of an administrator or back end that the control loop answers. One that only changes a
/// room goes straight to the log instead.
#[derive(Debug)]
pub enum AdminCall {
    /// Is answered when the loop has handled all commands that this node has applied. Answer:
    /// [`AdminAnswer::Done`].
    CatchUp,
    /// Whether the node can take new sessions; refused if not. Answer: [`AdminAnswer::Done`].
    Ready,
    /// Lists open rooms; empty: all. Answer: [`AdminAnswer::Rooms`].
    ListRooms { names: Vec<RoomName> },
    /// Lists a room's participants. Answer: [`AdminAnswer::Participants`].
    ListParticipants { room: RoomName },
    /// Finds one participant. Answer: [`AdminAnswer::Participant`].
    Participant {
        room: RoomName,
        /// The participant's identity.
        identity: Identity,
    },
    /// Removes a participant and refuses its tokens from then on. Answer: [`AdminAnswer::Done`].
    RemoveParticipant {
        room: RoomName,
        /// The participant's identity.
        identity: Identity,
        /// Tokens issued before this time are refused, in seconds since 1970, even for an identity
        /// that is not in the room; `None`: those that were issued until now.
        revoke_before_s: Option<u64>,
    },
    /// Mutes or unmutes a participant's track. Answer: [`AdminAnswer::Track`].
    MuteTrack {
        room: RoomName,
        /// The participant's identity.
        identity: Identity,
        track: TrackSid,
        /// The new state.
        muted: bool,
    },
    /// Sends data to participants. Answer: [`AdminAnswer::Done`].
    SendData {
        room: RoomName,
        /// Reliable or lossy.
        delivery: Delivery,
        /// Recipients by identity; if `to_sids` is empty too, all participants.
        to: Vec<Identity>,
        /// Recipients by session.
        to_sids: Vec<ParticipantSid>,
        /// The payload, already encoded for clients.
        payload: Bytes,
    },
    /// Shows a participant in another room too, which is opened if need be. Answer:
    /// [`AdminAnswer::Done`].
    ForwardParticipant {
        /// The room that it is connected to.
        room: RoomName,
        /// The participant's identity.
        identity: Identity,
        destination: RoomName,
    },
    /// Moves a participant to another room, which is opened if need be. Answer:
    /// [`AdminAnswer::Done`].
    MoveParticipant {
        room: RoomName,
        /// The participant's identity.
        identity: Identity,
        destination: RoomName,
    },
}

/// The answer to an [`AdminCall`].
#[derive(Debug)]
pub enum AdminAnswer {
    /// Done.
    Done,
    /// Rooms.
    Rooms(Vec<Room>),
    /// A participant.
    Participant(Box<Participant>),
    /// Participants.
    Participants(Vec<Participant>),
    /// A track.
    Track(Box<Publication>),
}
