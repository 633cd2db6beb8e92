//! What requests to other servers share. It knows neither the log nor traces, which use it.
//!
//! Codemap: `client` HTTP clients; `address` the guard of addresses that callers choose; [`sign`]
//! the signature of webhooks and callbacks; [`delivery`] the loop that empties an outbox;
//! `schedule` which of its queues is next; `response` bodies; `cause` why there was none; [`trial`]
//! the state in which nothing leaves; `http_url` the type of settings that name a server;
//! `proxy` which requests go through the environment's proxies.

mod address;
mod cause;
mod client;
pub mod delivery;
mod http_url;
mod proxy;
mod response;
mod schedule;
mod signature;
pub mod trial;

pub use self::{
    address::{PrivateAddress, ResolveError, is_private, resolve},
    cause::{explain, root_cause},
    client::{GuardedClient, LazyClient, Reach, client_builder},
    http_url::{HttpUrl, NoHttpUrl},
    proxy::Proxied,
    response::{read_body, retry_after},
    signature::{sign, sign_otherwise},
};
