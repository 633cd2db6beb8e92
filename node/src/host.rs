//! What a node gets from around it: from its machine, or from a test that shares its process.

use std::sync::Arc;

use cluster_http::handoff::Handoff;
use cluster_mesh::Connect;
use cluster_raft::{LinkConfig, Start, TimeSource};
use metrics_exporter_prometheus::PrometheusHandle;

use crate::{failure::ExitDeadline, signals::StopSignals, telemetry};

/// A simulated log's files are this large, because their whole size is taken from memory at once.
const SIMULATED_SEGMENT_BYTES: usize = 1 << 20;

/// The surroundings of one node.
pub(crate) struct Host {
    pub(crate) signals: StopSignals,
    /// The queue of HTTP connections that do not come through the node's own listener.
    pub(crate) connections: Handoff,
    /// What `/metrics` reads.
    pub(crate) recorder: PrometheusHandle,
    /// `None`: the links and the time are the machine's.
    pub(crate) simulation: Option<SimulatedCluster>,
    pub(crate) exit_deadline: ExitDeadline,
}

impl Host {
    /// The surroundings of a node that has its process to itself.
    ///
    /// # Errors
    /// Signals cannot be caught, or telemetry has not started.
    pub(crate) fn machine() -> anyhow::Result<Self> {
        Ok(Self {
            signals: StopSignals::new()?,
            connections: Handoff::default(),
            recorder: telemetry::recorder()?.clone(),
            simulation: None,
            exit_deadline: ExitDeadline::Enforced,
        })
    }
}

/// A node's place in a cluster whose nodes share one process.
#[derive(Clone)]
pub struct SimulatedCluster {
    /// Connects the nodes.
    pub network: Arc<dyn Connect>,
    /// The time of all nodes.
    pub time: TimeSource,
    /// Whether this node founds the cluster or waits to be added.
    pub start: Start,
}

impl SimulatedCluster {
    /// Puts the log on the simulated links and time.
    pub(crate) fn adapt(&self, config: &mut cluster_raft::Config) {
        config.link = LinkConfig::Through(Arc::clone(&self.network));
        config.time = self.time;
        config.start = self.start;
        config.log.segment_bytes = SIMULATED_SEGMENT_BYTES;
    }
}
