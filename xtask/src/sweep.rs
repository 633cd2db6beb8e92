//! Simulations from many seeds, until one breaks something.

use std::{
    num::NonZeroU32,
    time::{SystemTime, UNIX_EPOCH},
};

use anyhow::Result;
use clap::{Args, value_parser};

use crate::{
    needs::{self, For},
    run::{cargo, npm, run},
    up,
};

/// What to search, for how long, or which seed to repeat.
#[derive(Args)]
pub(crate) struct Sweep {
    /// What to simulate (chat, rooms, cluster); all in turn if none is named.
    #[arg(long)]
    what: Vec<String>,
    /// Breaks three real processes instead of simulated ones, by signals and by parting their
    /// networks.
    #[arg(long, conflicts_with = "what")]
    processes: bool,
    /// Takes so many steps of an operator (add, remove, replace, move, kill, fill a disk, back up,
    /// restore) with real processes, and reads back every acknowledged byte.
    #[arg(long, conflicts_with_all = ["what", "processes", "seconds"])]
    steps: Option<NonZeroU32>,
    /// Damages a file of a real node or backup in so many cases, and checks what users and the
    /// operator see then.
    #[arg(long, value_name = "CASES", conflicts_with_all = ["what", "processes", "steps", "seconds"])]
    disks: Option<NonZeroU32>,
    /// Kills three real nodes in turn for so many minutes, under calls, chat, streams, uploads and
    /// backups, and looks for losses and leaks.
    #[arg(long, value_name = "MINUTES", value_parser = value_parser!(u32).range(20..=1_440))]
    #[arg(conflicts_with_all = ["what", "processes", "steps", "disks", "seconds"])]
    soak: Option<u32>,
    /// Runs this seed alone, and tells what happened in it.
    #[arg(long)]
    seed: Option<u64>,
    /// Searches for so long.
    #[arg(long, default_value_t = 60)]
    seconds: u64,
}

/// Searches from a seed that nobody has tried, or repeats one.
///
/// # Errors
///
/// Something was found.
pub(crate) fn sweep(sweep: &Sweep) -> Result<()> {
    if sweep.processes || sweep.steps.is_some() || sweep.soak.is_some() {
        return processes(sweep);
    }
    if let Some(cases) = sweep.disks {
        return disks(cases, sweep.seed.unwrap_or_else(fresh));
    }
    let mut cargo = cargo(&["run", "--quiet", "--locked", "--package", "chaos", "--", "sweep"]);
    for what in &sweep.what {
        cargo.args(["--what", what]);
    }
    match sweep.seed {
        Some(seed) => cargo.args(["--seed", &seed.to_string()]),
        None => cargo.args(["--from", &fresh().to_string()]),
    };
    run(cargo.args(["--seconds", &sweep.seconds.to_string()]))
}

/// What breaks follows from the seed; when it does, and what the processes do meanwhile, does not.
fn processes(sweep: &Sweep) -> Result<()> {
    needs::packages(For::Test)?;
    needs::npm_packages("tests")?;
    let stoa = up::build(false)?;
    let seed = sweep.seed.unwrap_or_else(fresh);
    let (script, variable, length) = match (sweep.steps, sweep.soak) {
        (Some(steps), _) => ("sweep:operations", "SWEEP_STEPS", steps.to_string()),
        (None, Some(minutes)) => {
            run(&mut up::cargo_build("stoa-loadgen", false))?;
            ("sweep:soak", "SWEEP_MINUTES", minutes.to_string())
        }
        (None, None) => ("sweep", "SWEEP_SECONDS", sweep.seconds.to_string()),
    };

    let mut npm = npm("tests", &["run", "--silent", script]);
    run(npm.env("SWEEP_SEED", seed.to_string()).env(variable, length).env("STOA", stoa))
}

fn disks(cases: NonZeroU32, from: u64) -> Result<()> {
    let stoa = up::build(false)?;
    // A case mostly waits for nodes to start and to elect.
    let jobs = cases.get().div_ceil(25).min(4);
    let mut cargo = cargo(&["run", "--quiet", "--locked", "--package", "chaos", "--", "disks"]);
    cargo.args(["--stoa", &stoa, "--from", &from.to_string(), "--cases", &cases.to_string()]);
    run(cargo.args(["--jobs", &jobs.to_string()]))
}

/// A seed of its own for every second.
#[expect(clippy::disallowed_methods, reason = "only where a search begins depends on it")]
fn fresh() -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    now.map_or(0, |since| since.as_secs().saturating_mul(100_000))
}
