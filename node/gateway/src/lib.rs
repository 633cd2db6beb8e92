//! The HTTP server of a node and of an edge: listeners, middleware, forwarding, the pages and the
//! OpenAPI document.
//!
//! It depends on no product. Each part of the node hands it [`cluster_http::part::Routes`], and it
//! serves them all behind the same limits.
//!
//! Invariants: every queue, map and buffer that clients fill has a maximum in
//! [`cluster_http::rate_limit::Limits`] or beside its type, and a counter that rises when it is
//! hit; tokens, join requests and the contents of messages are never logged.
//!
//! Codemap: `listen` the accept loop; `peers` who is trusted by address; `downloads` who may read
//! slowly; `forward` requests for other nodes; `unread_body` bodies of refused requests;
//! `long_headers` oversized request headers; `http2` HTTP/2 connections; `sendfile` the fast path
//! for files; `server` routes and middleware, and `state` what they share; `catch_up` which routes
//! wait for the log; `twirp` the route of the server API; `rest` the REST API with its document;
//! `web` the pages and probes; `request_id` failed requests in the log; `request_span` traces;
//! `edge` the server of an edge.

mod catch_up;
pub mod config;
mod downloads;
mod edge;
mod forward;
mod http2;
mod listen;
mod long_headers;
mod peers;
mod request_id;
mod request_span;
mod rest;
mod route_log;
mod sendfile;
mod server;
mod state;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod twirp;
mod unread_body;
mod web;

pub use config::Config;
pub use edge::{EdgeHealth, serve_edge};
pub use forward::MeshForwarder;
pub use server::Gateway;
pub use web::{
    Brand, BrandConfig, BrandError, EmbedConfig, EmbedError, EmbedOrigins, Manual, ManualFile,
    embed_page,
};
