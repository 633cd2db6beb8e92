//! The signals that stop the program.

use tokio::signal::unix::{Signal, SignalKind, signal};

/// SIGTERM and SIGINT. They are caught from the start, or else a container's first process would
/// ignore them while it waits for its peers.
pub(crate) struct StopSignals(Signal, Signal);

impl StopSignals {
    pub(crate) fn new() -> std::io::Result<Self> {
        Ok(Self(signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?))
    }

    pub(crate) async fn next(&mut self) {
        tokio::select! {
            _ = self.0.recv() => {}
            _ = self.1.recv() => {}
        }
    }
}
