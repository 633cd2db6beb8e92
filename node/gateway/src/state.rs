//! The state of the gateway's own handlers.

pub(crate) mod sessions;

use std::{
    ops::Deref,
    sync::{Arc, OnceLock, Weak},
};

use axum::extract::FromRef;
use cluster_http::{ApiState, Authenticator, Clock};
use cluster_log::LogClient;
use im_server::Chat;
use live_service::routes::LiveApi;
use phone_service::PhoneService;
use rooms_routes::RoomsApi;
use rooms_signal::{
    node_api::{Requests, RoomsClient},
    web_egress::WebEgresses,
};
use tokio::time::Instant;

use self::sessions::Registry;
use crate::{config::Config, forward::Forwarder};

/// What the gateway's handlers share. Cheap to clone. Dereferences to the [`ApiState`] of all
/// services too.
#[derive(Clone, Debug)]
pub struct GatewayState(Arc<GatewayParts>);

/// The contents of [`GatewayState`].
#[derive(Debug)]
pub struct GatewayParts {
    /// What the handlers of all services share.
    pub api: ApiState,
    /// The way to this node's rooms.
    pub rooms: RoomsClient,
    /// Admission, and what else signalling shares with the routes of calls.
    pub rooms_api: RoomsApi,
    /// Egress and ingress, which the server API shares with the routes of streams.
    pub live_api: LiveApi,
    pub(crate) config: Config,
    /// The queue behind `rooms`, for messages that have no answer.
    pub(crate) requests: Requests,
    pub(crate) sessions: Arc<Registry>,
    pub(crate) forwarder: Forwarder,
    /// Chat, whose reviewer also sees the captions of calls.
    pub(crate) chat: OnceLock<Chat>,
    /// The telephone, if the node has one.
    pub(crate) phone: OnceLock<PhoneService>,
    /// Records web pages for the server API.
    web_egresses: OnceLock<Weak<dyn WebEgresses>>,
    /// The zero of the sessions' timers.
    pub(crate) started: Instant,
}

impl Deref for GatewayState {
    type Target = GatewayParts;

    fn deref(&self) -> &GatewayParts {
        &self.0
    }
}

impl Deref for GatewayParts {
    type Target = ApiState;

    fn deref(&self) -> &ApiState {
        &self.api
    }
}

impl FromRef<GatewayState> for ApiState {
    fn from_ref(state: &GatewayState) -> Self {
        state.api.clone()
    }
}

impl FromRef<GatewayState> for Authenticator {
    fn from_ref(state: &GatewayState) -> Self {
        state.authenticator.clone()
    }
}

impl GatewayState {
    pub(crate) fn new(config: Config, requests: Requests, log: LogClient, clock: Clock) -> Self {
        let path_prefix = Arc::clone(&config.path_prefix);
        let api = ApiState::new(config.keys.clone(), config.limits, path_prefix, log, clock);
        let rooms = RoomsClient::new(requests.clone(), config.limits.answer_after_max);
        let rooms_api = RoomsApi::new(api.clone(), rooms.clone());
        let live_api = LiveApi::new(rooms_api.clone(), config.live.clone(), config.behind_proxy);

        Self(Arc::new(GatewayParts {
            api,
            rooms,
            rooms_api,
            live_api,
            sessions: Arc::default(),
            forwarder: Forwarder::default(),
            chat: OnceLock::new(),
            phone: OnceLock::new(),
            web_egresses: OnceLock::new(),
            started: Instant::now(),
            config,
            requests,
        }))
    }

    /// Serves web egress by this for as long as it exists. Only the first call counts.
    pub fn set_web_egresses(&self, egresses: Weak<dyn WebEgresses>) {
        self.web_egresses.get_or_init(|| egresses);
    }

    /// For telephones, whose responses pass no signalling session.
    #[must_use]
    pub fn back_end_rpcs(&self) -> Arc<dyn phone_service::BackEndRpcs> {
        Arc::<Registry>::clone(&self.sessions)
    }

    /// Serves the SIP API by this. Only the first call counts.
    pub fn set_phone(&self, phone: PhoneService) {
        phone.set_egresses(Arc::new(self.clone()));
        self.phone.get_or_init(|| phone);
    }

    pub(crate) fn web_egresses(&self) -> Option<Arc<dyn WebEgresses>> {
        self.web_egresses.get()?.upgrade()
    }
}
