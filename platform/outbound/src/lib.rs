//! What requests to other servers share.
//!
//! Codemap: [`resolve`] the guard of addresses that callers choose; [`sign`] the signature of
//! webhooks and callbacks; [`schedule`] which queue of a receiver is next.

mod address;
pub mod schedule;
mod signature;

pub use self::{
    address::{PrivateAddress, PublicResolver, ResolveError, has_private_host, resolve},
    signature::sign,
};
