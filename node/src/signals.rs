//! The signals that stop the program.

use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio_util::sync::CancellationToken;

/// What asks a node or an edge to stop.
pub(crate) enum StopSignals {
    /// SIGTERM and SIGINT. They are caught from the start, or else a container's first process
    /// would ignore them while it waits for its peers.
    Process { terminate: Signal, interrupt: Signal },
    /// For a node that shares its process. Once cancelled, it stands for any number of signals.
    Simulated(CancellationToken),
}

impl StopSignals {
    pub(crate) fn new() -> std::io::Result<Self> {
        let terminate = signal(SignalKind::terminate())?;
        let interrupt = signal(SignalKind::interrupt())?;
        Ok(Self::Process { terminate, interrupt })
    }

    pub(crate) async fn next(&mut self) {
        match self {
            Self::Process { terminate, interrupt } => tokio::select! {
                _ = terminate.recv() => {}
                _ = interrupt.recv() => {}
            },
            Self::Simulated(stop) => stop.cancelled().await,
        }
    }
}
