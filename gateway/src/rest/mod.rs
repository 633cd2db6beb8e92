//! The gateway's own REST API under `/v1/`, and the OpenAPI document of all services.
//!
//! A capability is a module with an entry in `CAPABILITIES`. Its [`Endpoints`] give both the routes
//! and the OpenAPI document; [`platform_http::endpoint`] says how a route is declared.

mod admissions;
mod agents;
mod board;
mod call_history;
mod config;
mod egress;
mod ingress;
mod links;
mod notes;
mod openapi;
mod request;
mod stream_details;
mod targets;
mod viewers;

use axum::{Extension, Router};
use im_server::{Announcer, Chat};
use platform_http::{Error, rest::Endpoints};
use rooms_agents::AgentService;

use crate::GatewayState;

/// Adds the endpoints of one capability.
type Capability = fn(Endpoints<GatewayState>) -> Endpoints<GatewayState>;

const CAPABILITIES: &[Capability] = &[
    agents::endpoints,
    board::endpoints,
    call_history::endpoints,
    config::endpoints,
    admissions::endpoints,
    egress::endpoints,
    ingress::endpoints,
    links::endpoints,
    notes::endpoints,
    stream_details::endpoints,
    targets::endpoints,
    viewers::endpoints,
];

fn endpoints() -> Endpoints<GatewayState> {
    CAPABILITIES.iter().fold(Endpoints::default(), |endpoints, add| add(endpoints))
}

/// Every route, with those of `services`.
pub(crate) fn router(
    api: GatewayState,
    chat: Option<Chat>,
    services: Endpoints<()>,
    agents: Option<AgentService>,
) -> Router {
    let all = endpoints().with_state(api).merge(services.with_state(()));
    let Endpoints { router, operations, schemas, .. } = all;
    router
        .route_layer(Extension(Announcer::new(chat.clone())))
        .route_layer(Extension(agents))
        .merge(chat.map(im_server::rest::router).unwrap_or_default())
        .merge(openapi::router(operations, schemas))
        .method_not_allowed_fallback(|| async { Error::MethodUnknown })
}
