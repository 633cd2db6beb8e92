//! The chat socket's operations over HTTP, for users, back ends and administrators.
//!
//! Most routes are rows of a table ([`routes`]): each maps to one socket frame. Accounts, sessions,
//! imports, settings and lists for back ends are in `accounts`, `sessions`, `import`,
//! `settings` and `groups`. [`endpoints`] has people, calls, links of groups and reports.

mod accounts;
mod calls;
mod decision;
mod envelopes;
mod erasures;
pub mod fields;
mod gifts;
mod group_links;
mod groups;
mod handle;
mod import;
mod live_chat;
mod passwords;
mod people;
mod repetition;
mod reports;
mod review_options;
pub mod routes;
mod service;
mod service_request;
mod sessions;
mod settings;

use axum::Router;
use platform_http::rest::{Decision, Operation};
pub use platform_protojson::message;

pub use self::{
    handle::ChatCaller,
    service::endpoints,
    service_request::{ChatRestRequest, OpenRestRequest},
};
use crate::Chat;

/// The operations that are not in the table.
pub const OPERATIONS: [&[Operation]; 6] = [
    accounts::OPERATIONS,
    groups::OPERATIONS,
    import::OPERATIONS,
    live_chat::OPERATIONS,
    sessions::OPERATIONS,
    settings::OPERATIONS,
];

/// The routes of [`routes::ROUTES`] and [`OPERATIONS`].
pub fn router(chat: Chat) -> Router {
    let mut router = Router::new();
    for route in routes::ROUTES {
        router = router.route(route.path, handle::method(route));
    }
    router
        .merge(accounts::router())
        .merge(groups::router())
        .merge(import::router())
        .merge(live_chat::router())
        .merge(sessions::router())
        .merge(settings::router())
        .with_state(chat)
}
