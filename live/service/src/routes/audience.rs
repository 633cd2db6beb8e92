//! The state of the routes that reach a stream's audience through its live chat.

use std::sync::Arc;

use axum::extract::FromRef;
use cluster_http::{ApiState, Error};
use futures_util::future::BoxFuture;
use proto::id::RoomName;
use serde_json::Value;

use crate::routes::LiveApi;

/// The live chats of rooms. It is a trait because `live/` may not depend on `im/`.
pub trait LiveChats: Send + Sync {
    /// Whether each room has a live chat of its name.
    fn rooms_have_chat(&self) -> bool;

    /// Sends a machine-readable message to a room's live chat.
    fn signal<'a>(
        &'a self,
        room: &'a RoomName,
        kind: &'a str,
        data: &'a Value,
    ) -> BoxFuture<'a, Result<(), Error>>;

    /// Ends a room's live chat for all its members, if there is one.
    fn end<'a>(&'a self, room: &'a RoomName) -> BoxFuture<'a, Result<(), Error>>;
}

#[derive(Clone)]
pub(crate) struct AudienceState {
    pub(crate) api: LiveApi,
    pub(crate) chats: Arc<dyn LiveChats>,
}

impl FromRef<AudienceState> for LiveApi {
    fn from_ref(state: &AudienceState) -> Self {
        state.api.clone()
    }
}

impl FromRef<AudienceState> for ApiState {
    fn from_ref(state: &AudienceState) -> Self {
        Self::clone(&state.api)
    }
}
