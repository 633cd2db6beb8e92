//! Startup errors.

use std::{io, net::SocketAddr};

/// Why the server does not start.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Settings contradict each other.
    #[error("{0}")]
    Config(&'static str),
    /// An entry of `peers_denied` is unreadable.
    #[error("turn.peers_denied has {0:?}, which is neither an address nor a CIDR block")]
    Network(String),
    /// The port of this setting is taken or privileged.
    #[error("listening on {1} ({0})")]
    Bind(&'static str, SocketAddr, #[source] io::Error),
}
