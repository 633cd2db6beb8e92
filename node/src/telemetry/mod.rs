//! Telemetry: logs and Prometheus metrics.

mod aliases;
mod exposition;
mod log;
mod metrics;
mod process;
mod version;

pub(crate) use self::{log::start_log, metrics::Metrics, version::version};
