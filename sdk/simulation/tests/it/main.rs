//! Tests of the Rust core and the TypeScript client in simulation.
//!
//! `SEEDS=FIRST..END` replaces the seeds of the sweeps, and `TRACE=1` prints all frames.

#![cfg(test)]

mod browsers;
mod oracles;
mod regressions;
mod sweeps;

use sdk_simulation::{RunOptions, Step, Violation, run};

const ADA: &str = "ada/phone";
const ADA_LAPTOP: &str = "ada/laptop";
const BOB: &str = "bob/phone";
const CY: &str = "cy/phone";
const PRIVATE: &str = "c:ada:bob";
/// A group whose new members see no history.
const TEAM: &str = "g:team";
/// A group whose new members see all of it.
const OPEN: &str = "g:open";

/// Why a script fails, if it does.
fn failure_of(script: &[Step], kill_at: Option<u64>) -> Option<Violation> {
    let trace = std::env::var_os("TRACE").is_some();
    let report = run(script, RunOptions { kill_at, trace });
    report.trace.iter().for_each(|line| println!("{line}"));
    report.result.err()
}
