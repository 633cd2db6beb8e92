//! The state of the routes, and what signalling, the server API and WHIP do with it too.

pub(crate) mod admission;
mod arrivals;
mod back_end_rpcs;
pub(crate) mod changes;
mod stream_keys;

use std::{ops::Deref, sync::Arc};

use axum::extract::FromRef;
use cluster_http::{ApiState, forward::Forwarder};
use cluster_log::OrderedSubmitter;
use rooms_signal::node_api::{Requests, RoomsClient};

use self::arrivals::WaitingCalls;
pub use self::back_end_rpcs::BackEndRpcs;
use crate::config::CallConfig;

/// What the handlers of calls share. Cheap to clone. Dereferences to the [`ApiState`] of all
/// services.
#[derive(Clone, Debug)]
pub struct RoomsApi {
    api: ApiState,
    /// The configuration of calls.
    pub config: Arc<CallConfig>,
    /// The calls of back ends that wait for a participant's answer.
    pub back_end_rpcs: Arc<BackEndRpcs>,
    pub(crate) rooms: RoomsClient,
    /// The queue behind `rooms`, for messages that have no answer.
    pub(crate) requests: Requests,
    pub(crate) forwarder: Arc<dyn Forwarder>,
    waiting_calls: Arc<WaitingCalls>,
    submitter: OrderedSubmitter,
}

impl RoomsApi {
    /// The state of a node whose control loop takes `requests`.
    #[must_use]
    pub fn new(
        api: ApiState,
        config: CallConfig,
        requests: Requests,
        forwarder: Arc<dyn Forwarder>,
    ) -> Self {
        Self {
            rooms: RoomsClient::new(requests.clone(), api.limits.answer_after_max),
            config: Arc::new(config),
            back_end_rpcs: Arc::default(),
            waiting_calls: Arc::default(),
            submitter: OrderedSubmitter::new(&api.log),
            api,
            requests,
            forwarder,
        }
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
