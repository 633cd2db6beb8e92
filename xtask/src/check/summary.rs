//! The end of a run: what became of every step, and where the minutes went.

use std::time::Instant;

use anyhow::{Result, ensure};

use super::{
    cpu,
    results::{Results, TestCounts},
};
use crate::{
    obstacles::obstacles,
    run::{now, say},
};

/// What became of a step.
pub(super) struct Finished {
    pub(super) name: &'static str,
    pub(super) results: Results,
    pub(super) done: Result<()>,
}

/// The steps so far. Each row has the time since the row before, so the rows add up to the run.
pub(super) struct Summary {
    first: Reading,
    last: Reading,
    total: TestCounts,
    rows: Vec<String>,
    /// The rows of the steps that ran beside others, whose time is part of those others'.
    beside_rows: Vec<String>,
    details: Vec<String>,
    causes: Vec<String>,
    failed_tests: Vec<String>,
}

/// The clock, and the processor time of the machine.
#[derive(Clone, Copy)]
struct Reading {
    at: Instant,
    busy_s: f64,
}

impl Reading {
    fn take() -> Self {
        Self { at: now(), busy_s: cpu::machine_busy_s() }
    }

    fn columns_since(self, earlier: Self) -> String {
        format!(
            "{:>7.0} {:>7.0}",
            (self.at - earlier.at).as_secs_f64(),
            self.busy_s - earlier.busy_s
        )
    }
}

impl Summary {
    pub(super) fn start() -> Self {
        let first = Reading::take();
        Self {
            first,
            last: first,
            total: TestCounts::default(),
            rows: Vec::new(),
            beside_rows: Vec::new(),
            details: Vec::new(),
            causes: Vec::new(),
            failed_tests: Vec::new(),
        }
    }

    /// Adds a step that has just ended.
    pub(super) fn add(&mut self, step: Finished) {
        let time = self.time_of_row();
        let row = self.row(step, &time);
        self.rows.push(row);
    }

    /// Adds steps that ran beside others, each with its processor time, and the wait for them.
    pub(super) fn add_beside(&mut self, steps: Vec<(Finished, f64)>) {
        let Some((last, _)) = steps.last() else { return };
        let wait = format!("{:<16} {}   for {}", "waiting", self.time_of_row(), last.name);
        self.rows.push(wait);

        for (step, cpu_s) in steps {
            let row = self.row(step, &format!("{:>7} {cpu_s:>7.0}", "beside"));
            self.beside_rows.push(row);
        }
    }

    /// Prints it all.
    ///
    /// # Errors
    ///
    /// A step has failed.
    pub(super) fn print(self) -> Result<()> {
        self.details.iter().chain(&self.causes).for_each(|line| say(line));
        if self.total.failed > 0 {
            obstacles().iter().for_each(|line| say(line));
        }

        say(&format!("== summary\n{:<16} {:>7} {:>7}", "step", "seconds", "CPU"));
        self.rows.iter().for_each(|line| say(line));
        say(&format!("{:<16} {}", "in all", self.last.columns_since(self.first)));
        self.beside_rows.iter().chain(&self.failed_tests).for_each(|line| say(line));

        let TestCounts { passed, failed } = self.total;
        say(&format!("{passed} passed, {failed} failed"));
        ensure!(failed == 0, "something failed; see the summary");
        Ok(())
    }

    fn time_of_row(&mut self) -> String {
        let earlier = std::mem::replace(&mut self.last, Reading::take());
        self.last.columns_since(earlier)
    }

    /// Keeps the counts, the details and the causes of a step, and returns its row.
    fn row(&mut self, Finished { name, results, done }: Finished, time: &str) -> String {
        let Results { mut counts, durations, failures, breakdown } = results;
        let longest = durations.longest();
        if !longest.is_empty() {
            self.details.push(format!("== longest of {name}"));
        }
        self.details.extend(longest.into_iter().chain(breakdown));

        counts.count_step(done.is_ok());
        self.total.passed += counts.passed;
        self.total.failed += counts.failed;
        if let Err(error) = &done {
            self.causes.push(format!("== {name} failed: {error:#}"));
            self.failed_tests.extend_from_slice(failures.titles());
            self.causes.extend(failures.lines());
        }

        let word = if done.is_ok() { "ok" } else { "FAILED" };
        format!("{name:<9} {word:<6} {time}   {} passed, {} failed", counts.passed, counts.failed)
    }
}
