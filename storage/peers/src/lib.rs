//! Requests about bytes between nodes, for the store and for uploads.
//!
//! Each request between nodes has a stream of its own. The serving node greets first, because a
//! killed node looks connected for a long time. Then come the request, whose type is the store's
//! own, and its answer. Bytes travel as frames of their own.
//!
//! Codemap: [`Peers`] asks, and [`serve`] answers; `wire` the answers that all share; [`upload`]
//! requests with a body.

mod client;
mod server;
pub mod upload;
mod wire;

pub use self::{
    client::{Peers, others},
    server::{Exchange, serve},
    wire::{Pieces, RETRY_AFTER, passing},
};
