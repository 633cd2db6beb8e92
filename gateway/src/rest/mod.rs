//! The REST API under `/v1/`: the chat socket's operations over HTTP, for users, back ends and
//! administrators.
//!
//! Most routes are rows of a table ([`routes`]): each maps to one socket frame. Accounts, sessions,
//! imports, settings and lists for back ends are in [`accounts`], [`sessions`], [`import`],
//! [`settings`] and [`groups`]; streams out of and into rooms are in [`egress`] and [`ingress`].
//! The OpenAPI document is generated from the same table and the schema.

mod accounts;
pub(crate) mod attempts;
pub(crate) mod audience;
mod body;
mod bypass;
mod document;
mod groups;
mod handle;
mod history;
mod import;
mod ingress;
mod live;
pub(crate) mod replay;
mod routes;
mod sessions;
mod settings;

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
        .merge(audience::router())
        .merge(bypass::router())
        .merge(groups::router())
        .merge(import::router())
        .merge(ingress::router())
        .merge(live::router())
        .merge(sessions::router())
        .merge(settings::router())
        .merge(document::router())
        .method_not_allowed_fallback(|| async { Error::MethodUnknown })
        .with_state(chat)
}
