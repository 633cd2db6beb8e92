//! Registry of WHIP and WHEP sessions by secret resource id.

use std::{collections::HashMap, sync::Arc};

use cluster_http::Error;
use parking_lot::Mutex;
use proto::{
    id::{Identity, NodeId, RoomName},
    time::LogTime,
};
use tokio::sync::mpsc;

use super::session::WhipCommand;

/// Most WHIP and WHEP sessions at once.
pub(super) const SESSIONS_MAX: usize = 4096;
/// Requests that may wait for one session.
const COMMANDS_MAX: usize = 8;

/// What a request needs of a session.
#[derive(Clone, Debug)]
pub(super) struct SessionHandle {
    pub(super) room: RoomName,
    pub(super) identity: Identity,
    /// When it began.
    pub(super) since: LogTime,
    pub(super) commands: mpsc::Sender<WhipCommand>,
}

/// Every session of this node.
#[derive(Debug, Default)]
pub(super) struct SessionTable {
    sessions: Mutex<HashMap<String, SessionHandle>>,
}

/// A session's entry in the table, removed on drop.
#[derive(Debug)]
pub(super) struct SessionGuard {
    table: Arc<SessionTable>,
    id: String,
}

impl SessionGuard {
    /// The secret name of the resource.
    pub(super) fn id(&self) -> &str {
        &self.id
    }
}

impl Drop for SessionGuard {
    fn drop(&mut self) {
        self.table.lock().remove(&self.id);
    }
}

impl SessionTable {
    /// Registers a session under a new secret id.
    pub(super) fn register(
        self: &Arc<Self>,
        (room, identity): (RoomName, Identity),
        since: LogTime,
        node: NodeId,
    ) -> Result<(SessionGuard, mpsc::Receiver<WhipCommand>), Error> {
        let mut sessions = self.lock();
        if sessions.len() >= SESSIONS_MAX {
            metrics::counter!("stoa_gateway_whip_refused_total").increment(1);
            return Err(Error::Overloaded);
        }
        let id = super::resource::mint_id(node);
        let (commands, inbox) = mpsc::channel(COMMANDS_MAX);
        sessions.insert(id.clone(), SessionHandle { room, identity, since, commands });
        Ok((SessionGuard { table: Arc::clone(self), id }, inbox))
    }

    pub(super) fn find(&self, id: &str) -> Option<SessionHandle> {
        self.lock().get(id).cloned()
    }

    fn lock(&self) -> parking_lot::MutexGuard<'_, HashMap<String, SessionHandle>> {
        self.sessions.lock()
    }
}
