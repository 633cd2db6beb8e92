//! Puts the REST API under `/v1/` together from the routes of all parts, with its OpenAPI document.

mod config;
mod openapi;

use axum::Router;
use cluster_http::{Error, rest::Endpoints};

use crate::state::GatewayState;

/// The routes of `of_parts` and the gateway's own.
pub(crate) fn router(shared: &GatewayState, of_parts: Endpoints<()>) -> Router {
    let all = config::endpoints(shared.clone()).merge(of_parts.with_state(()));
    let Endpoints { router, operations, schemas, .. } = all;
    router
        .merge(openapi::router(operations, shared.config.schema.json, schemas))
        .method_not_allowed_fallback(|| async { Error::MethodUnknown })
}
