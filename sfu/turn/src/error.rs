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
    /// The certificate or its key is unusable.
    #[error("loading {0}: {1}")]
    Certificate(&'static str, String),
    /// A port is taken or privileged.
    #[error("listening for TURN on {0}")]
    Bind(SocketAddr, #[source] io::Error),
}
