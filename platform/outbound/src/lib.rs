//! What requests to other servers share.
//!
//! Codemap: [`client_builder`] and [`GuardedClient`] HTTP clients; [`resolve`] the guard of
//! addresses that callers choose; [`sign`] the signature of webhooks and callbacks; [`schedule`]
//! which queue of a receiver is next.

mod address;
mod client;
pub mod schedule;
mod signature;

pub use self::{
    address::{PrivateAddress, ResolveError, resolve},
    client::{GuardedClient, Reach, client_builder},
    signature::sign,
};
