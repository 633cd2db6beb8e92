//! Tests of signalling over real sockets, with an independent WebSocket client.

mod client;
mod http;
mod node_api;
mod session;
