//! Command that prints how calls fare across impaired links between nodes.

use anyhow::{Context, Result};
use chaos::media::node_link::{Outcome, Scenario};
use clap::Args;

use crate::say;

/// How thoroughly.
#[derive(Args)]
pub(crate) struct NodeLinks {
    /// Three seeds for each case instead of twenty.
    #[arg(long)]
    quick: bool,
}

/// Prints the worst of all seeds. Rows of the relay benchmark's table are lines of JSON.
pub(crate) fn print(args: &NodeLinks) -> Result<()> {
    let seeds = if args.quick { 3 } else { 20 };
    let mut cells = Vec::new();
    for percent in [1, 5, 10] {
        let runs = run(seeds, |_| Scenario::lossy(percent))?;
        let missing = worst(&runs, |run| run.audio_missing.max(run.video_missing));
        let again = worst(&runs, |run| {
            100.0 * run.stats.retransmitted as f64 / run.stats.packets_sent as f64
        });
        cells.push(format!("{missing:.3} % ({again:.1} % retransmitted)"));
    }
    say(&format!(r#"{{"row": 6, "measured": "{}; simulated"}}"#, cells.join(", ")));
    let runs = run(seeds, |seed| Scenario::narrowing(5_000, seed))?;
    say(&format!(
        r#"{{"row": 7, "measured": "{:.2} %; {:.0} ms; {:.1} s; simulated"}}"#,
        worst(&runs, |run| run.audio_missing),
        worst(&runs, |run| run.queue.as_secs_f64() * 1e3),
        worst(&runs, |run| run.recovery.as_secs_f64()),
    ));
    for (name, scenario) in [
        ("920 Mbit/s over 10 Gbit/s, 0.2 ms", Scenario::rack()),
        ("175 Mbit/s over 200 Mbit/s, 40 ms, 2 % loss", Scenario::long_haul()),
    ] {
        let runs = run(seeds / 3, |_| scenario.clone())?;
        let full_size = 100.0 - worst(&runs, |run| 100.0 - run.full_size);
        say(&format!("{name}: {full_size:.1} % of frames at full size"));
    }
    Ok(())
}

fn run(seeds: u64, scenario: impl Fn(u64) -> Scenario) -> Result<Vec<Outcome>> {
    (0..seeds).map(|seed| scenario(seed).run(seed).context("the link has no keys")).collect()
}

fn worst(runs: &[Outcome], figure: impl Fn(&Outcome) -> f64) -> f64 {
    runs.iter().map(figure).fold(0.0, f64::max)
}
