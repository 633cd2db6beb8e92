//! The state that a migrating client brings from its former node.

use proto::{
    id::{ParticipantSid, TrackSid},
    media::Mid,
};

use super::Join;

/// A request to host a session of another node.
#[derive(Debug)]
pub struct Migration {
    /// The session.
    pub sid: ParticipantSid,
    /// Its verified token and its client. Rights and description stay those in the log.
    pub join: Join,
    /// What it sends and receives.
    pub client: ClientState,
}

/// What the log does not know of a session. It is the client's word, and grants nothing.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct ClientState {
    /// Its publications, each with its section and the client's id.
    pub published: Vec<(Mid, String, TrackSid)>,
    /// The name of the track that it receives in each section.
    pub received: Vec<(Mid, String)>,
    /// Label and SCTP stream of its data channels.
    pub channels: Vec<(String, u16)>,
    /// The last [`super::SessionEvent::SimulcastSsrcs`].
    pub ssrcs: String,
}
