//! Protocol core of the gateway: tokens, errors, LiveKit signalling and chat, as parsers and state
//! machines.
//!
//! It opens no socket, spawns no task and reads no clock: time is an argument, and the `gateway`
//! crate does the I/O. Of tokio it uses the channel and instant types only.
//!
//! Codemap: [`auth`] tokens; [`error`] errors in each protocol's form; [`node_api`] the interface
//! to the node; [`livekit`] room signalling; [`im`] chat; [`Reloadable`] settings that change;
//! [`secret`] keys that all nodes share; [`stream_keys`] the sealed keys of egress and ingress.

pub mod auth;
pub mod error;
mod field_error;
#[cfg(any(test, feature = "fixtures"))]
pub mod fixtures;
pub mod im;
pub mod livekit;
pub mod node_api;
mod reloadable;
pub mod secret;
mod status;
pub mod stream_keys;

pub use reloadable::Reloadable;
