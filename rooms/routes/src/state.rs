//! The state of signalling, WHIP and the server API.

use std::{ops::Deref, sync::Arc};

use cluster_http::{Caller, twirp::TwirpError};
use platform_runtime::spawn;
use proto::id::RoomName;
use tokio::time::Instant;

use crate::{
    api::RoomsApi,
    links::{CallLinks, EgressMaker},
    sessions::Registry,
};

/// What the handlers that admit participants share. Cheap to clone. Dereferences to the
/// [`RoomsApi`], which the parts behind its links are built on.
#[derive(Clone)]
pub struct CallState(Arc<CallParts>);

/// The contents of [`CallState`].
pub struct CallParts {
    pub(crate) api: RoomsApi,
    pub(crate) links: CallLinks,
    pub(crate) sessions: Registry,
    /// The zero of the sessions' timers.
    pub(crate) started: Instant,
}

impl CallState {
    pub(crate) fn new(api: RoomsApi, links: CallLinks) -> Self {
        let sessions = Registry::default();
        let started = Instant::now();
        Self(Arc::new(CallParts { api, links, sessions, started }))
    }

    /// Starts the `roomConfig.egress` of a participant who has joined. It does not wait, and what
    /// cannot be done is logged: the participant is not the one to fix it.
    pub(crate) fn start_auto_egress_of_token(&self, caller: &Caller, room: &RoomName) {
        let wanted =
            caller.token.room_config.as_ref().and_then(|config| config.other.get("egress"));
        let Some(wanted) = wanted.filter(|wanted| !wanted.is_null()).cloned() else { return };
        // The parser's message may quote the claim, and so the keys of a bucket.
        let wanted = serde_json::from_slice(wanted.to_string().as_bytes())
            .map_err(|_| TwirpError::invalid("it is no RoomEgress"));
        let provenance = self.authenticator.provenance(caller);
        let maker = EgressMaker { api_key: caller.key.clone(), provenance };
        let egresses = Arc::clone(&self.links.egresses);
        let room = room.clone();
        spawn::task(async move {
            let _logged = egresses.try_start("a token", maker, room, wanted).await;
        });
    }
}

impl Deref for CallState {
    type Target = CallParts;

    fn deref(&self) -> &CallParts {
        &self.0
    }
}

impl Deref for CallParts {
    type Target = RoomsApi;

    fn deref(&self) -> &RoomsApi {
        &self.api
    }
}
