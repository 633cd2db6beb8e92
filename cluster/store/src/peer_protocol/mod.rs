//! Requests about bytes between nodes, for the store and for uploads.
//!
//! Each request between nodes has a stream of its own. The serving node greets first, because a
//! killed node looks connected for a long time. Then come the request, whose type is the store's
//! own, and its answer. Bytes travel as frames of their own.
//!
//! Codemap: [`Peers`] asks, and [`serve`] answers; `wire` the answers that all share; [`upload`]
//! requests with a body; `stalls` nodes that greet and then do nothing.

mod client;
mod server;
mod stalls;
#[cfg(test)]
mod tests;
pub mod upload;
mod wire;

pub use self::{
    client::Peers,
    server::{Exchange, serve},
    wire::{Pieces, RETRY_AFTER},
};
pub(crate) use self::{client::others, stalls::Patience};
