//! The embedded TURN server (RFC 8656), and the TCP port that it shares with ICE-TCP and HTTP.
//!
//! It relays to the cluster's media ports and nowhere else. A client without valid credentials
//! leaves no state behind. The HTTPS port is the same kind of listener, with or without TURN.
//!
//! Codemap: [`protocol`] messages, credentials, quotas and allocations, without I/O or clock; `net`
//! the listeners and one task per client; `config` the `[turn]` section.

mod config;
mod error;
mod net;
pub mod protocol;

pub use config::Config;
pub use error::Error;
pub use net::{Host, Http, Https, Issuer, Stream, Turn, local_routes};
