//! Reruns: assets of the library play as a live stream, once or in a loop, at once or at a set
//! time.
//!
//! A rerun is a job that publishes to an [input](live_core::failover) of its stream, so it takes
//! the stream over from the encoders and gives it back at its end. Nothing is decoded. The job
//! saves when each file began, and a node that takes it over goes on where the clock has got to.
//!
//! Codemap: `model` requests and answers; `rest`; `service` sets, reads and deletes reruns; `job`
//! what the log holds; `reader` reads the assets ahead; `player` publishes them in real time;
//! `aired` has withdrawn assets taken out of HLS.

mod aired;
mod job;
mod model;
mod player;
mod reader;
mod rest;
mod service;

pub use self::service::Reruns;
