//! `stoa-loadgen media`: rooms of participants who send and receive video, audio and data messages,
//! in one process.
//!
//! - [`scenario`]: the load, from flags or a file
//! - [`run`]: ramp-up, churn and measurement
//! - [`server`]: signalling for Stoa and LiveKit, Janus and the floor
//! - [`pool`]: the worker threads, and [`client`]: one connection
//! - [`test_media`]: the media sent, and [`playout`]: the receiver model
//! - [`peers`]: `stoa-loadgen bench-peers`, the same loads for all of them
//! - [`floor`]: `stoa-loadgen floor`, the least that a server can do
//! - [`stats`], [`outcome`]: the results

mod client;
pub(crate) mod floor;
mod outcome;
pub(crate) mod peers;
mod playout;
mod pool;
mod run;
mod scenario;
mod server;
mod stats;
mod test_media;

use anyhow::{Result, ensure};

pub(crate) use self::scenario::Args;

/// Runs the command.
///
/// # Errors
/// The scenario makes no sense, a file of results cannot be written, or nobody has joined.
pub(crate) async fn command(args: Args) -> Result<()> {
    // The program and the name of the command come first.
    let own: Vec<String> = std::env::args().skip(2).collect();
    let outcome = run::run(args.with_file(&own)?).await?;
    outcome.print()?;
    ensure!(
        outcome.has_anybody_joined(),
        "nobody has joined: check --url, the key and its secret, and that UDP reaches the media ports"
    );
    Ok(())
}
