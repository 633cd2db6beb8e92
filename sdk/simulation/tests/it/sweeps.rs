//! Generated scripts.

use std::ops::Range;

use sdk_simulation::{RunOptions, Step, generate, generate_mixed, run, shrink};

use crate::failure_of;

/// A sweep stops after this many failures, since shrinking takes long.
const FAILURES_MAX: usize = 3;

fn seeds(default: Range<u64>) -> Range<u64> {
    let Ok(text) = std::env::var("SEEDS") else { return default };
    let (first, end) = text.split_once("..").expect("SEEDS is FIRST..END");
    first.parse().expect("SEEDS begins with a number")
        ..end.parse().expect("SEEDS ends with a number")
}

fn how_to_repeat(seed: u64, test: &str) -> String {
    let end = seed + 1;
    format!(
        "seed {seed} fails. Repeat it: SEEDS={seed}..{end} TRACE=1 cargo test -p sdk-simulation {test}"
    )
}

fn sweep(test: &str, default: Range<u64>, generate: fn(u64, usize) -> Vec<Step>) {
    let failures = seeds(default).filter_map(|seed| {
        let script = generate(seed, 30);
        let violation = run(&script, RunOptions::default()).result.err()?;

        let script = shrink(script, violation.rule);
        let failure = failure_of(&script, None).unwrap_or(violation);
        Some(format!("{}\n{script:?}\n{failure}", how_to_repeat(seed, test)))
    });

    let failures: Vec<String> = failures.take(FAILURES_MAX).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn clients_converge_after_faults() {
    sweep("converge", 0..8, generate);
}

#[test]
fn the_typescript_client_the_rust_core_and_the_server_agree() {
    sweep("agree", 0..28, generate_mixed);
}

#[test]
fn no_message_is_lost_doubled_or_reordered_by_a_kill_at_any_step() {
    // This seed has two devices that send texts and a file, a cut connection and a black hole.
    for seed in seeds(44..45) {
        let script = generate(seed, 8);
        let outputs = run(&script, RunOptions::default()).outputs;
        println!("seed {seed}: {outputs} kills");

        // The last run has no kill.
        for step in 0..=outputs {
            if let Some(failure) = failure_of(&script, Some(step)) {
                panic!(
                    "{}\n{script:?}\nKilled at {step}, {failure}",
                    how_to_repeat(seed, "a_kill")
                );
            }
        }
    }
}

#[test]
fn a_script_always_runs_alike() {
    for script in [generate(1, 30), generate_mixed(1, 30)] {
        let options = RunOptions { kill_at: None, trace: true };
        let report = run(&script, options);

        assert!(report.trace.len() > script.len());
        assert_eq!(run(&script, options), report);
    }
}
