//! Telemetry: logs and Prometheus metrics.

mod aliases;
mod exposition;
mod metrics;
mod process;
mod readings;
mod symptoms;
mod version;

pub(crate) use self::{
    metrics::{Metrics, edge_metrics, recorder, register_series},
    version::{build, version},
};

/// Starts the log and the recording of metrics.
///
/// # Errors
/// The log filter cannot be read, or telemetry was started already.
pub(crate) fn start(settings: &crate::config::Log) -> anyhow::Result<()> {
    platform_telemetry::logging::start(&settings.filter()?.directives, settings.json)?;
    metrics::install_recorder()
}
