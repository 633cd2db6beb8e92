//! The registry of signalling sessions, in which a client that resumes finds its own, and the
//! calls of back ends that wait for an answer from one of them.

use std::collections::HashMap;

use axum::extract::ws::WebSocket;
use bytes::Bytes;
use cluster_http::rate_limit::SocketPermit;
use livekit_protocol as pb;
use parking_lot::Mutex;
use phone_service::BackEndRpcs;
use proto::id::{Identity, ParticipantSid, RoomName};
use state_calls::agents::id_from;
use tokio::sync::mpsc;

/// Most calls of back ends that wait on one node.
const RPCS_MAX: usize = 4_096;
/// What the made-up identities of such calls begin with.
const RPC_CALLER_PREFIX: &str = "RPC_";
/// A call gets an acknowledgement and a response; what does not fit beside them is dropped.
const RPC_PACKETS_MAX: usize = 4;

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
    /// By the made-up identity of the caller, which only the callee learns.
    rpcs: Mutex<HashMap<Identity, mpsc::Sender<Bytes>>>,
}

/// A back end's call of a participant's method. Dropping it ends the wait.
pub(crate) struct PendingRpc<'a> {
    registry: &'a Registry,
    /// The identity to call from.
    pub(crate) caller: Identity,
    /// The data packets that are sent to that identity.
    pub(crate) packets: mpsc::Receiver<Bytes>,
}

impl Drop for PendingRpc<'_> {
    fn drop(&mut self) {
        self.registry.rpcs.lock().remove(&self.caller);
    }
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

    /// Begins a back end's call; `None` if too many wait.
    pub(crate) fn begin_rpc(&self) -> Option<PendingRpc<'_>> {
        let mut rpcs = self.rpcs.lock();
        if rpcs.len() >= RPCS_MAX {
            metrics::counter!("stoa_gateway_requests_refused_total").increment(1);
            return None;
        }

        let caller = Identity::from(id_from(RPC_CALLER_PREFIX, rand::random()));
        let (sender, packets) = mpsc::channel(RPC_PACKETS_MAX);
        rpcs.insert(caller.clone(), sender);
        Some(PendingRpc { registry: self, caller, packets })
    }

    /// Hands a data packet to the call that it is addressed to, and says whether there is one.
    pub(crate) fn answer_rpc(&self, to: &[Identity], packet: &Bytes) -> bool {
        let [caller] = to else { return false };
        if !caller.as_str().starts_with(RPC_CALLER_PREFIX) {
            return false;
        }
        let rpcs = self.rpcs.lock();
        let Some(call) = rpcs.get(caller) else { return false };
        // A copy: the packet counts against its sender for as long as it exists.
        let _ = call.try_send(Bytes::copy_from_slice(packet));
        true
    }
}

impl BackEndRpcs for Registry {
    fn has_caller(&self, identity: &Identity) -> bool {
        self.rpcs.lock().contains_key(identity)
    }

    fn answer(&self, to: &[Identity], packet: &Bytes) -> bool {
        self.answer_rpc(to, packet)
    }
}
