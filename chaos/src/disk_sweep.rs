//! The command line of the sweep over damaged files.

use std::{num::NonZeroUsize, path::PathBuf};

use anyhow::{Result, ensure};
use clap::Args;

use crate::say;

/// Which program, and which seeds.
#[derive(Args)]
pub(crate) struct DiskSweep {
    /// The program `stoa`.
    #[arg(long)]
    stoa: PathBuf,
    /// Begins with this seed. It chooses owner, damage and file; ids and timing differ in each
    /// run.
    #[arg(long, default_value_t = 0)]
    from: u64,
    /// Runs so many cases. Each 25 in a row have every owner with every damage.
    #[arg(long, default_value_t = 25)]
    cases: u64,
    /// Runs so many cases at once.
    #[arg(long, default_value = "1")]
    jobs: NonZeroUsize,
}

/// Runs the cases, and prints how they ended for each kind of file.
///
/// # Errors
///
/// A case ended badly.
pub(crate) fn sweep(args: &DiskSweep) -> Result<()> {
    let seeds = args.from..args.from.saturating_add(args.cases);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let program = std::path::absolute(&args.stoa)?;
    let report = runtime.block_on(chaos::disks::sweep(program, seeds, args.jobs.get()))?;

    for (kind, endings) in &report.endings {
        say(&format!("{kind}: {endings:?}"));
    }
    for (seed, failure) in &report.failures {
        say(&format!("seed {seed}: {failure}"));
    }
    ensure!(
        report.failures.is_empty(),
        "{} of {} cases ended badly; again: cargo xtask sweep --disks 1 --seed SEED",
        report.failures.len(),
        args.cases
    );
    say(&format!("{} cases from seed {}, nothing found", args.cases, args.from));
    Ok(())
}
