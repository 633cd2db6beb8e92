//! The registry of signalling sessions, in which a client that resumes finds its own.

use std::collections::HashMap;

use axum::extract::ws::WebSocket;
use cluster_http::rate_limit::SocketPermit;
use livekit_protocol as pb;
use parking_lot::Mutex;
use proto::id::{Identity, ParticipantSid, RoomName};
use tokio::sync::mpsc;

/// A socket for a session.
pub(crate) struct Arrival {
    pub(crate) socket: WebSocket,
    /// Held as long as the socket is open.
    pub(crate) permit: SocketPermit,
    /// Requests that came with it.
    pub(crate) opening: Vec<pb::signal_request::Message>,
}

/// Sessions by participant, for resuming.
#[derive(Debug, Default)]
pub(crate) struct Registry {
    sessions: Mutex<HashMap<ParticipantSid, Handle>>,
}

#[derive(Clone, Debug)]
pub(crate) struct Handle {
    pub(crate) room: RoomName,
    pub(crate) identity: Identity,
    pub(crate) arrivals: mpsc::Sender<Arrival>,
}

impl Registry {
    /// The session of `sid`, if it is of this identity in this room.
    pub(crate) fn find(
        &self,
        sid: &ParticipantSid,
        room: &RoomName,
        identity: &Identity,
    ) -> Option<mpsc::Sender<Arrival>> {
        let sessions = self.sessions.lock();
        let handle = sessions.get(sid)?;
        (handle.room == *room && handle.identity == *identity).then(|| handle.arrivals.clone())
    }

    pub(crate) fn insert(&self, sid: ParticipantSid, handle: Handle) {
        self.sessions.lock().insert(sid, handle);
    }

    /// Follows a participant to its new id, and to its new room if it has one.
    pub(crate) fn rename(&self, old: &ParticipantSid, new: ParticipantSid, room: Option<RoomName>) {
        let mut sessions = self.sessions.lock();
        if let Some(mut handle) = sessions.remove(old) {
            handle.room = room.unwrap_or(handle.room);
            sessions.insert(new, handle);
        }
    }

    pub(crate) fn remove(&self, sid: &ParticipantSid) {
        self.sessions.lock().remove(sid);
    }
}
