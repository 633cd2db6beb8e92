//! A load generator that knows only the public wire: docs/chat/protocol.md, the chat schema, `/v1/`
//! and `/metrics`.
//!
//! - [`chat`]: `stoa-loadgen chat`, writers, idle connections and audiences against nodes that run
//!   somewhere
//! - [`mod@bench`]: `stoa-loadgen bench-im`, which starts nodes here and runs the chat benchmarks
//!   of docs/reference/performance.md
//! - [`media`]: `stoa-loadgen media`, rooms with video, audio and messages, against a server that
//!   runs somewhere
//! - [`live`]: `stoa-loadgen bench-live`, viewers of live streams, here and at nginx
//! - [`socket`], [`api`], [`token`], [`wire`]: the wire
//! - [`clock`], [`histogram`], [`self_monitor`], [`report`], [`calibration`]: time, latencies, the
//!   generator's own load, tables, how fast the machine is

mod api;
mod bench;
mod calibration;
mod chat;
mod clock;
mod histogram;
mod live;
mod media;
mod report;
mod self_monitor;
mod socket;
mod token;
mod wire;

use std::process::ExitCode;

use clap::{Parser, Subcommand};

/// What the generator uses, the nodes on the same machine lack.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// A load generator for Stoa.
#[derive(Parser)]
#[command(name = "stoa-loadgen", disable_help_subcommand = true)]
struct Args {
    #[command(subcommand)]
    task: Task,
}

#[derive(Subcommand)]
enum Task {
    /// Loads nodes that are running with chat. The accounts `loadgen-…` and their messages stay.
    Chat(chat::Args),
    /// Fills rooms with participants who send and receive video, audio and messages.
    Media(media::Args),
    /// Starts nodes on this machine and measures chat on them.
    BenchIm(bench::Args),
    /// Starts a node, LiveKit, Janus and the floor on this machine, in turns, and measures what the
    /// same rooms cost them.
    BenchPeers(media::peers::Args),
    /// Serves this generator's rooms with the least work that is possible, as a measure for
    /// servers.
    Floor(media::floor::Args),
    /// One of three servers that do the least for this generator's chat. `bench-im` starts them.
    ChatFloor(chat::floor::Args),
    /// Starts a node and nginx on this machine, one after the other, and measures what viewers of a
    /// live stream cost.
    BenchLive(live::Args),
}

#[tokio::main]
async fn main() -> ExitCode {
    let done = match Args::parse().task {
        Task::Chat(args) => chat::command(args).await,
        Task::Media(args) => media::command(args).await,
        Task::BenchIm(args) => bench::command(args).await,
        Task::BenchPeers(args) => media::peers::command(args).await,
        Task::Floor(args) => media::floor::command(&args),
        Task::ChatFloor(args) => chat::floor::command(&args),
        Task::BenchLive(args) => live::command(args).await,
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            report::say(&format!("error: {error:#}"));
            ExitCode::FAILURE
        }
    }
}
