//! Seed sweep: searches for failing seeds, or replays one.

use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use chaos::{
    fault::Fault,
    pure::{self, Calls, Chat, StateMachine},
    sim,
};
use clap::{Args, ValueEnum};

use crate::say;

/// Commands of a run of a pure machine.
const COMMANDS: usize = 4_000;
/// Simulated time of a run of a cluster.
const CLUSTER_SECONDS: u64 = 40;

/// Which seeds, and for how long.
#[derive(Args)]
pub(crate) struct Sweep {
    /// What to simulate; all in turn if none is named.
    #[arg(long, value_enum)]
    what: Vec<What>,
    /// Runs this seed alone.
    #[arg(long)]
    seed: Option<u64>,
    /// Begins with this seed.
    #[arg(long, default_value_t = 1_000)]
    from: u64,
    /// Searches for so long.
    #[arg(long, default_value_t = 60)]
    seconds: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum What {
    /// Replicas of the chat machine.
    Chat,
    /// Replicas of the machine of rooms.
    Rooms,
    /// Whole nodes, links that break and disks that lose.
    Cluster,
}

impl What {
    const ALL: [Self; 3] = [Self::Chat, Self::Rooms, Self::Cluster];

    /// Runs a seed and returns a summary.
    fn run(self, seed: u64) -> Result<String, Fault> {
        match self {
            Self::Chat => replicas::<Chat>(seed),
            Self::Rooms => replicas::<Calls>(seed),
            Self::Cluster => {
                let report = sim::simulate(seed, CLUSTER_SECONDS, sim::Flaw::Nothing)?;
                Ok(format!("{report:?}"))
            }
        }
    }
}

fn replicas<M: StateMachine>(seed: u64) -> Result<String, Fault> {
    pure::simulate::<M>(seed, COMMANDS).map(|report| format!("{report:?}"))
}

/// Searches.
///
/// # Errors
///
/// A seed broke something.
pub(crate) fn sweep(args: Sweep) -> Result<()> {
    let whats = if args.what.is_empty() { What::ALL.to_vec() } else { args.what };
    let begun = now();
    let until = Duration::from_secs(args.seconds);
    let mut runs = 0_u64;
    for seed in args.seed.unwrap_or(args.from).. {
        for what in &whats {
            let name = what.to_possible_value().map(|value| value.get_name().to_owned());
            let name = name.unwrap_or_default();
            match what.run(seed) {
                Ok(report) if args.seed.is_some() => say(&format!("{name}: {report}")),
                Ok(_) => runs += 1,
                Err(fault) => {
                    say(&format!("{name}, seed {seed}: {fault}"));
                    bail!("again: cargo xtask sweep --what {name} --seed {seed}");
                }
            }
        }
        if args.seed.is_some() || begun.elapsed() >= until {
            break;
        }
    }
    if args.seed.is_none() {
        say(&format!("{runs} runs from seed {}, nothing found", args.from));
    }
    Ok(())
}

#[expect(
    clippy::disallowed_methods,
    reason = "how long a search goes on is all that depends on it"
)]
fn now() -> Instant {
    Instant::now()
}
