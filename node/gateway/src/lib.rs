//! The node's HTTP and WebSocket server: listeners, room signalling, the server API, WHIP and WHEP,
//! pages, and the routes that other services hand to it.
//!
//! The gateway checks tokens and limits, translates client protocols into the requests of
//! [`rooms_signal::node_api`] and its events back, and decides nothing about rooms.
//!
//! It is not a media server and not a store: media bypasses it, and its session state (the socket,
//! the client's track ids) is rebuilt when the client rejoins. Room requests go over one bounded
//! queue, and each session listens on a bounded queue of its own. Other capabilities submit their
//! commands to the replicated log.
//!
//! ```
//! use gateway::{Config, Gateway};
//! use platform_auth::{Keys, Token};
//! use cluster_http::Clock;
//!
//! let keys: Keys = [("devkey", "secret")].into_iter().collect();
//! let (requests, _node) = tokio::sync::mpsc::channel(64);
//! let config = Config { keys: keys.clone(), ..Config::default() };
//! let node = proto::id::NodeId(1);
//! let now = || Clock::system().now();
//! let log = cluster_log::LogClient::in_memory(state_registry::DOMAINS, node, now);
//! let gateway = Gateway::new(config, requests, log, Clock::system());
//! let router = gateway.router();
//!
//! let token = keys.sign(None, &Token::join("ada", "standup", 1_800_000_000)).unwrap();
//! assert_eq!(keys.verify(&token, 1_799_999_999).unwrap().identity.unwrap().as_str(), "ada");
//! ```
//!
//! Invariants: every queue, map and buffer that clients fill has a maximum in
//! [`cluster_http::rate_limit::Limits`] or beside its type, and a counter that rises when it is
//! hit; tokens, join requests and the contents of messages are never logged.
//!
//! Codemap: `listen` the accept loop; `peers` who is trusted by address; `downloads` who may read
//! slowly; `forward` requests for other nodes; `unread_body` bodies of refused requests;
//! `long_headers` oversized request headers; `http2` HTTP/2 connections; `sendfile` the fast path
//! for files; `server` routes and middleware; `api` shared handler state; [`livekit`] LiveKit
//! signalling and the server API; `request_id` failed requests in the log; `request_span` traces;
//! `rest`, `whip` and `web` the other interfaces; `edge` the server of an edge; `catch_up` which
//! routes wait for the log; `app_paths` streams under other applications than `live`.

mod api;
mod app_paths;
mod catch_up;
pub mod config;
mod downloads;
mod edge;
mod forward;
mod http2;
mod listen;
pub mod livekit;
mod long_headers;
mod peers;
mod proxy_faults;
mod request_id;
mod request_span;
mod rest;
mod route_log;
mod sendfile;
mod server;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod unread_body;
mod web;
mod whip;

pub use api::GatewayState;
pub use config::{Config, IceServer};
pub use edge::{EdgeGateway, EdgeHealth};
pub use server::Gateway;
pub use web::{
    Brand, BrandConfig, BrandError, EmbedConfig, EmbedError, EmbedOrigins, Manual, ManualFile,
    ShortLinkTitles, embed_page,
};
