//! The state of the gateway's own handlers, and what its REST and server APIs both do with it.

pub(crate) mod admission;
mod arrivals;
pub(crate) mod egress;
mod egress_targets;
pub(crate) mod ingress;
mod recording_names;
pub(crate) mod sessions;
mod shares;
pub(crate) mod viewing;

use std::{
    fmt,
    ops::Deref,
    sync::{Arc, OnceLock, Weak},
};

use axum::extract::FromRef;
use im_core::wire::pb;
use im_server::Chat;
use platform_http::{ApiState, Authenticator, Clock};
use platform_log::LogClient;
use rooms_signal::{
    node_api::{Requests, RoomsClient},
    web_egress::WebEgresses,
};
use tokio::time::Instant;

use self::{arrivals::WaitingCalls, sessions::Registry};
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
    pub(crate) config: Config,
    /// The queue behind `rooms`, for messages that have no answer.
    pub(crate) requests: Requests,
    pub(crate) sessions: Registry,
    pub(crate) forwarder: Forwarder,
    waiting_calls: WaitingCalls,
    /// Chat, whose reviewer also sees the captions of calls.
    pub(crate) chat: OnceLock<Chat>,
    /// Records web pages for the server API.
    web_egresses: OnceLock<Weak<dyn WebEgresses>>,
    stream_reviews: OnceLock<StreamReviews>,
    /// The zero of the sessions' timers.
    pub(crate) started: Instant,
}

/// Finds the review of a live stream by its name.
type FindReview = dyn Fn(&str) -> Option<pb::StreamReview> + Send + Sync;

struct StreamReviews(Box<FindReview>);

impl fmt::Debug for StreamReviews {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("StreamReviews")
    }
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
        Self(Arc::new(GatewayParts {
            api: ApiState::new(config.keys.clone(), config.limits, path_prefix, log, clock),
            rooms: RoomsClient::new(requests.clone(), config.limits.answer_after_max),
            sessions: Registry::default(),
            forwarder: Forwarder::default(),
            waiting_calls: WaitingCalls::default(),
            chat: OnceLock::new(),
            web_egresses: OnceLock::new(),
            stream_reviews: OnceLock::new(),
            started: Instant::now(),
            config,
            requests,
        }))
    }

    /// Serves web egress by this for as long as it exists. Only the first call counts.
    pub fn set_web_egresses(&self, egresses: Weak<dyn WebEgresses>) {
        self.web_egresses.get_or_init(|| egresses);
    }

    /// Shows listed streams with the reviews that this finds. Only the first call counts.
    pub fn set_stream_reviews(
        &self,
        find: impl Fn(&str) -> Option<pb::StreamReview> + Send + Sync + 'static,
    ) {
        self.stream_reviews.get_or_init(|| StreamReviews(Box::new(find)));
    }

    pub(crate) fn stream_review(&self, stream: &str) -> Option<pb::StreamReview> {
        self.stream_reviews.get()?.0(stream)
    }

    pub(crate) fn web_egresses(&self) -> Option<Arc<dyn WebEgresses>> {
        self.web_egresses.get()?.upgrade()
    }
}
