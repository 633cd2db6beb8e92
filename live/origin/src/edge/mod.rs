//! The protocol between an edge and its upstream, which is a node or another edge.
//!
//! An edge is a [`crate::StreamRegistry`] that an [`Uplink`] fills. It has one WebSocket to
//! its upstream, the *link*: down come the access rules, bans and names of streams, and up go its
//! viewers. Each pulled stream has a WebSocket of its own, so that no stream waits for another's
//! lost packets. HLS files and questions to the back end are plain requests. Behind a load
//! balancer, each of these may reach another [`EdgeServer`].
//!
//! This module has no access to the replicated log or the mesh.
//!
//! Codemap: [`wire`] paths and messages; `server` the upstream's end; `uplink` the edge's end;
//! [`splicer`] continues a stream from another upstream.

mod server;
pub mod splicer;
mod uplink;
pub mod wire;

pub use self::{
    server::{EDGES_ANSWER_WITHIN, EdgeServer, Readiness},
    uplink::{Uplink, UplinkSettings, UpstreamUrl, UpstreamUrlError},
};
