//! Distributed traces: spans of the control plane, and their export by OTLP over HTTP.
//!
//! These are OpenTelemetry's spans, not those of `tracing`. A trace therefore holds only what is
//! set on a [`Span`], never a log event or a library's span, and log lines do not depend on it.
//! Until an [`Exporter`] starts, a span costs one atomic load and no allocation.
//!
//! Codemap: `config` the `[otlp]` section; `span` spans and their propagation; `export` sampling,
//! batching and the connection to the collector.

mod config;
mod export;
mod span;

pub use self::{
    config::{Config, ConfigError},
    export::{Exporter, StartError},
    span::{Parent, Span, is_enabled},
};
