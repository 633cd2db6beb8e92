//! What a node tells its operator, beside the metrics that `platform-metrics` lists.
//!
//! Codemap: [`logging`] the text and JSON log; [`traces`] spans, and their export by OTLP.

pub mod logging;
pub mod traces;
