//! The media library on a node: the start and stop of its services.
//!
//! Codemap: `service` the wiring; `latency` what the sandbox knows of calls.

mod latency;
mod service;

pub(crate) use media_sandbox::launcher;

pub(crate) use self::service::{LAUNCHER, MediaService};
