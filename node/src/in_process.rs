//! A node inside another program's runtime, as the tests in `node/tests` run it.
//!
//! It is started and stopped by the code of `stoa serve`, from the same configuration file. Clients
//! and other nodes reach it through memory, and its timers and log time follow the runtime's clock,
//! which may be paused. Its media threads, and live streams, keep the machine's time.

use std::{net::SocketAddr, path::Path};

use anyhow::ensure;
use cluster_http::handoff::{Handoff, Transport};
use metrics_exporter_prometheus::PrometheusHandle;
use platform_runtime::spawn;
use tokio::{io::DuplexStream, task::JoinHandle};
use tokio_util::sync::{CancellationToken, DropGuard};

pub use crate::host::SimulatedCluster;
use crate::{
    config::{Config, Flags},
    failure::ExitDeadline,
    host::Host,
    reload,
    signals::StopSignals,
    telemetry, wiring,
};

/// What a connection holds in each direction before its writer waits, as a socket's buffers do.
const CONNECTION_BYTES: usize = 256 << 10;

/// A running node. Dropping it stops the node.
pub struct InProcessNode {
    connections: Handoff,
    stop: DropGuard,
    serving: JoinHandle<anyhow::Result<()>>,
}

impl InProcessNode {
    /// Starts a node from a configuration file, as a task of the current runtime. The listeners
    /// that it always has take free ports. `recorder` must read the runtime's recorder of metrics.
    ///
    /// # Errors
    /// The configuration is invalid. [`Self::stop`] returns the errors that come later.
    pub fn start(
        file: &Path,
        cluster: SimulatedCluster,
        recorder: PrometheusHandle,
    ) -> anyhow::Result<Self> {
        let flags = Flags { free_ports: true, ..Flags::default() };
        let config = Config::load(Some(file), flags).and_then(reload::checked)?;
        let config = Config { program: telemetry::version().to_owned(), ..config };
        telemetry::register_series();

        let connections = Handoff::default();
        let stop = CancellationToken::new();
        let host = Host {
            signals: StopSignals::Simulated(stop.clone()),
            connections: connections.clone(),
            recorder,
            simulation: Some(cluster),
            exit_deadline: ExitDeadline::Ignored,
        };
        let serving = spawn::task(wiring::serve(config, host));
        Ok(Self { connections, stop: stop.drop_guard(), serving })
    }

    /// Opens an HTTP connection from the address `client`. It is served once the node has started.
    ///
    /// # Errors
    /// The node has ended, or too many connections wait.
    pub fn connect(&self, client: SocketAddr) -> anyhow::Result<DuplexStream> {
        ensure!(!self.has_ended(), "the node has ended");
        let (near, far) = tokio::io::duplex(CONNECTION_BYTES);
        let origin = cluster_http::handoff::Origin::Listener(Transport::Plain);
        let is_taken = self.connections.send_from(Box::new(far), client, origin);
        ensure!(is_taken, "too many connections wait");
        Ok(near)
    }

    /// Whether the node has stopped or failed.
    #[must_use]
    pub fn has_ended(&self) -> bool {
        self.serving.is_finished()
    }

    /// Stops the node as two signals do: it shuts down cleanly, and waits for no participant.
    ///
    /// # Errors
    /// The node did not start, failed or panicked.
    pub async fn stop(self) -> anyhow::Result<()> {
        drop(self.stop);
        self.serving.await?
    }
}
