//! Puts the REST API under `/v1/` together from the routes of all services, with its OpenAPI
//! document.

mod config;
mod live_chats;
mod openapi;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use axum::Router;
use cluster_http::{Error, rest::Endpoints};
use im_server::{Announcer, Chat};
use rooms_routes::agent_workers::AgentService;

use self::live_chats::NodeLiveChats;
use crate::GatewayState;

/// Every route, with those of `services`.
pub(crate) fn router(
    api: GatewayState,
    chat: Option<Chat>,
    services: Endpoints<()>,
    agents: Option<AgentService>,
) -> Router {
    let of_chat = chat.clone().map(|chat| im_server::rest::endpoints().with_state(chat));
    let services = services.with_state(()).merge(of_chat.unwrap_or_default());
    let all = own_endpoints(api, chat, agents).merge(services);
    let Endpoints { router, operations, schemas, .. } = all;
    router
        .merge(openapi::router(operations, schemas))
        .method_not_allowed_fallback(|| async { Error::MethodUnknown })
}

/// The routes whose state the gateway has.
fn own_endpoints(
    api: GatewayState,
    chat: Option<Chat>,
    agents: Option<AgentService>,
) -> Endpoints<()> {
    let chats = Arc::new(NodeLiveChats(Announcer::new(chat)));
    rooms_routes::endpoints(api.rooms_api.clone(), agents)
        .merge(live_service::routes::endpoints(api.live_api.clone(), chats))
        .merge(config::endpoints(api))
}
