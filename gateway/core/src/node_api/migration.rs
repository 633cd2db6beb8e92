//! The state that a migrating client brings from its former node.

use proto::{id::TrackSid, media::Mid};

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
