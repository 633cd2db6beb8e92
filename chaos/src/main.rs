//! `stoa-chaos`: the fault injection command line.

mod disk_sweep;
mod matrix;
mod node_links;
mod relay;
mod sweep;

use std::io::{self, Write};

use anyhow::Result;
use clap::Parser;

/// Fault injection tools.
#[derive(Parser)]
#[command(name = "stoa-chaos", version)]
enum CliCommand {
    /// Searches for seeds that break something, or repeats one. `cargo xtask sweep` runs this.
    Sweep(sweep::Sweep),
    /// Damages each kind of file of real nodes and backups. `cargo xtask sweep --disks N` runs
    /// this.
    Disks(disk_sweep::DiskSweep),
    /// Calls over bad links in virtual time: audio and video quality, as tables. `cargo xtask bench
    /// media` runs this.
    Media(matrix::Media),
    /// Calls across a bad link between two nodes, in virtual time: repair, shedding and recovery.
    Relay(node_links::NodeLinks),
    /// Relays datagrams to a node over a path as bad as you like. Lines on the input change it: the
    /// same words as here.
    Shape(relay::Shape),
}

fn main() -> Result<()> {
    match CliCommand::parse() {
        CliCommand::Sweep(args) => sweep::sweep(args),
        CliCommand::Disks(args) => disk_sweep::sweep(&args),
        CliCommand::Media(args) => matrix::media(&args),
        CliCommand::Relay(args) => node_links::print(&args),
        CliCommand::Shape(args) => relay::shape(args),
    }
}

/// Prints a line. A closed output is ignored.
fn say(line: &str) {
    let _closed = writeln!(io::stdout().lock(), "{line}");
}
