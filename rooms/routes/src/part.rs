//! Calls as a part of the node.

use std::{sync::Arc, time::Duration};

use axum::{extract::Request, http::HeaderMap};
use cluster_http::{
    ApiState,
    endpoint::Endpoints,
    part::{Hooks, Part, Routes, Stage},
};
use cluster_mesh::Mesh;
use futures_util::future::BoxFuture;
use proto::error::NodeError;
use rooms_signal::node_api::{AdminCall, ControlLoopRequest, RoomPolicy};
use tokio::sync::{oneshot, watch};

use crate::{
    admissions,
    agent_workers::AgentService,
    agents,
    api::RoomsApi,
    board::{
        self,
        slides::{SlideStore, slide_endpoints},
    },
    call_history, dev_tokens,
    links::CallLinks,
    livekit, notes, polls, private_messages,
    server_api::{AgentDispatchService, RoomService},
    state::CallState,
    whip,
};

/// Two health checks of a load balancer: a client that is sent away sooner may be sent back.
const HEALTH_CHECKS: Duration = Duration::from_secs(5);

/// Adds the endpoints of one capability.
type Capability = fn(Endpoints<RoomsApi>) -> Endpoints<RoomsApi>;

const CAPABILITIES: &[Capability] = &[
    admissions::endpoints,
    board::endpoints,
    call_history::endpoints,
    notes::endpoints,
    polls::endpoints,
    private_messages::endpoints,
];

/// The calls of one node.
pub struct Calls {
    state: CallState,
    agents: AgentService,
    slides: Arc<dyn SlideStore>,
    stop_sessions: watch::Sender<bool>,
}

impl Calls {
    /// Starts the service of agent workers, who serve the rooms of all nodes. `stop_sessions` has
    /// the control loop send every session away.
    #[must_use]
    pub fn start(
        api: RoomsApi,
        links: CallLinks,
        mesh: Mesh,
        slides: Arc<dyn SlideStore>,
        stop_sessions: watch::Sender<bool>,
    ) -> Self {
        let agents = AgentService::start(api.log.clone(), mesh);
        Self { state: CallState::new(api, links), agents, slides, stop_sessions }
    }

    /// The state that admits participants.
    #[must_use]
    pub const fn state(&self) -> &CallState {
        &self.state
    }
}

impl Part for Calls {
    type Settings = RoomPolicy;

    fn routes(&self) -> Routes {
        let Self { state, agents, slides, .. } = self;
        let rest = CAPABILITIES.iter().fold(Endpoints::default(), |endpoints, add| add(endpoints));
        let rest = rest
            .with_state(state.api.clone())
            .merge(agents::endpoints(ApiState::clone(state), agents.clone()))
            .merge(slide_endpoints(ApiState::clone(state), Arc::clone(slides)));
        let workers = livekit::agents::router(state.clone(), agents.clone());

        Routes { rest, protocols: dev_tokens::endpoints(state.api.clone()), ..Routes::default() }
            .with_protocol(livekit::join::router(state.clone()), livekit::openapi::SIGNALLING)
            .with_protocol(workers, &[livekit::openapi::AGENT_SOCKET])
            .with_protocol(whip::router(state.clone()), whip::ROUTES)
            .with_service(RoomService::new(state.clone()))
            .with_service(AgentDispatchService(state.clone()))
            .with_hooks(CallHooks(state.api.clone()))
    }

    fn reload(&self, policy: RoomPolicy) {
        self.state.config.rooms.set(policy);
    }

    async fn drain(&self, within: Duration) {
        let (reply, empty) = oneshot::channel();
        let start_after = HEALTH_CHECKS.min(within / 4);
        let request = ControlLoopRequest::Drain { start_after, reply };
        if self.state.requests.send(request).await.is_ok() {
            // A loop that dropped the reply has no participants either.
            let _ = empty.await;
        }
    }

    async fn stop(&self, stage: Stage) {
        if stage == Stage::Disconnect {
            self.stop_sessions.send_replace(true);
        }
    }
}

struct CallHooks(RoomsApi);

impl Hooks for CallHooks {
    fn options(&self, request: &Request) -> Option<HeaderMap> {
        whip::ice_servers_before_offer(&self.0, request)
    }

    fn readiness(&self) -> BoxFuture<'_, Result<(), NodeError>> {
        Box::pin(async { self.0.rooms.call(AdminCall::Ready).await.map(drop) })
    }
}
