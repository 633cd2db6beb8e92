//! Tasks on the cluster's streams, or on those at a URL. A task is a job, so any node runs it and
//! another takes it over.
//!
//! Codemap: `model` requests, answers and events; `rest`; `service` creates, lists and ends tasks;
//! `request` checks a new one; `job` what the log holds; `attempt` runs a task; `journal` saves and
//! announces; `node` the parts that a task works with.

mod attempt;
pub(crate) mod job;
pub(crate) mod journal;
pub(crate) mod model;
pub(crate) mod node;
pub(crate) mod request;
mod rest;
pub(crate) mod service;
