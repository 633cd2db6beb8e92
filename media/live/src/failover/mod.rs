//! Failovers: a backup encoder or a slate keeps a stream on air when its encoder fails.
//!
//! A failover is a job that follows its stream. The switcher starts on a node that has one of the
//! encoders, and the stream's one publisher excludes a second switcher. No frame waits for the log,
//! so a node without a leader keeps switching. The lease only carries the status, and lets another
//! node show the slate when the switcher's node has died with the last encoder.
//!
//! A stream without a failover gets a switcher too, when an egress or a [rerun](crate::rerun)
//! becomes its input. That switcher has no job.
//!
//! Codemap: `model` requests and answers; `rest`; `service` sets, reads and deletes failovers;
//! `job` what the log holds; `switchers` starts those of this node; `switching` runs one;
//! `slate_keeper` keeps its slate ready; `slates` encodes and shares them; `aired` has withdrawn
//! ones taken out of HLS.

mod aired;
mod job;
mod model;
mod rest;
mod service;
mod slate_keeper;
mod slates;
mod switchers;
mod switching;

pub use self::service::Failovers;
