//! Report output: lines, tables and the machine's load average.

use std::{
    fs,
    io::{self, Write as _},
};

/// Prints a line. A closed output is ignored.
pub(crate) fn say(line: &str) {
    let mut out = io::stdout().lock();
    let _ = writeln!(out, "{line}");
    let _ = out.flush();
}

/// Prints a line beside the results: how far things are.
pub(crate) fn note(line: &str) {
    let _ = writeln!(io::stderr().lock(), "{line}");
}

/// Prints the head of a table in the form of docs/reference/performance.md.
pub(crate) fn head(columns: &[&str]) {
    say(&format!("| {} |", columns.join(" | ")));
    say(&format!("|{}|", vec!["---"; columns.len()].join("|")));
}

/// Prints a row of a table.
pub(crate) fn row(cells: &[String]) {
    say(&format!("| {} |", cells.join(" | ")));
}

/// What the machine was loaded with in the last minute.
pub(crate) fn load() -> f64 {
    let text = fs::read_to_string("/proc/loadavg").unwrap_or_default();
    text.split_whitespace().next().and_then(|first| first.parse().ok()).unwrap_or(0.0)
}

/// Formats a rate for display.
pub(crate) fn rate(per_second: f64) -> String {
    format!("{per_second:.0}")
}

/// Milliseconds, with as many places as say something.
pub(crate) fn ms(ms: f64) -> String {
    if ms < 10.0 { format!("{ms:.2}") } else { format!("{ms:.0}") }
}

/// A count as a number to reckon with.
#[expect(clippy::cast_precision_loss, reason = "for display only")]
pub(crate) const fn float(count: u64) -> f64 {
    count as f64
}
