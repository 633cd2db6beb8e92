//! The REST API under `/v1/`: the chat socket's operations over HTTP, for users, back ends and
//! administrators.
//!
//! Most routes are rows of a table ([`routes`]): each maps to one socket frame. Accounts, sessions,
//! imports, settings and lists for back ends are in [`accounts`], [`sessions`], [`import`],
//! [`settings`] and [`groups`]; streams out of and into rooms are in [`egress`] and [`ingress`].
//! The OpenAPI document is generated from the same table and the schema.

mod accounts;
mod body;
mod egress;
mod groups;
mod handle;
mod history;
pub(crate) mod idempotency;
mod import;
mod ingress;
mod live_chat;
mod openapi;
pub(crate) mod rate_limit;
mod routes;
mod sessions;
mod settings;
pub(crate) mod viewers;

use axum::Router;

use crate::{error::Error, im::Chat};

/// Every route.
pub(crate) fn router(chat: Chat) -> Router {
    let mut router = Router::new();
    for route in routes::ROUTES {
        router = router.route(route.path, handle::method(route));
    }
    router
        .merge(accounts::router())
        .merge(viewers::router())
        .merge(egress::router())
        .merge(groups::router())
        .merge(import::router())
        .merge(ingress::router())
        .merge(live_chat::router())
        .merge(sessions::router())
        .merge(settings::router())
        .merge(openapi::router())
        .method_not_allowed_fallback(|| async { Error::MethodUnknown })
        .with_state(chat)
}
