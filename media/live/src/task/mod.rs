//! What the jobs of a task on a live stream share.
//!
//! Codemap: `model` requests, answers and events; `job` what the log holds; `node` the parts that a
//! task works with; `notes` what its jobs tell its journal.

pub(crate) mod job;
pub(crate) mod model;
pub(crate) mod node;
pub(crate) mod notes;
