//! The state of the routes, and what signalling, the server API and WHIP do with it too.

pub(crate) mod admission;
mod arrivals;

use std::{ops::Deref, sync::Arc};

use axum::extract::FromRef;
use cluster_http::ApiState;
use rooms_signal::node_api::RoomsClient;

use self::arrivals::WaitingCalls;

/// What the handlers of calls share. Cheap to clone. Dereferences to the [`ApiState`] of all
/// services.
#[derive(Clone, Debug)]
pub struct RoomsApi {
    api: ApiState,
    pub(crate) rooms: RoomsClient,
    waiting_calls: Arc<WaitingCalls>,
}

impl RoomsApi {
    /// The state of a node whose rooms `rooms` reaches.
    #[must_use]
    pub fn new(api: ApiState, rooms: RoomsClient) -> Self {
        Self { api, rooms, waiting_calls: Arc::default() }
    }
}

impl Deref for RoomsApi {
    type Target = ApiState;

    fn deref(&self) -> &ApiState {
        &self.api
    }
}

impl FromRef<RoomsApi> for ApiState {
    fn from_ref(state: &RoomsApi) -> Self {
        state.api.clone()
    }
}
