//! Names that the compiler does not check: metrics, and the standard terms that readers search for.

use std::collections::BTreeSet;

use super::{File, budget::is_test};

/// Each of these stands in the first line of the module that implements it.
pub(crate) const TERMS: &[&str] = &[
    "FEC",
    "RTX",
    "NACK",
    "GOP cache",
    "jitter buffer",
    "simulcast layer selection",
    "bandwidth allocation",
    "probe",
    "lease",
    "idempotency",
    "write-ahead log",
    "memtable",
    "egress",
    "ingress",
    "rate limit",
    "metrics",
];

/// Sources that name metrics or programs without recording any.
const NOT_RECORDING: &[&str] =
    &["chaos/", "live/mixer/", "loadgen/", "platform/metrics/", "xtask/"];
/// LiveKit's names, which repeat metrics that other files record.
const ALIASES: &str = "node/src/telemetry/aliases.rs";

/// Terms that the first line of no module has.
pub(crate) fn missing_terms(files: &[File], terms: &[&str]) -> Vec<String> {
    let firsts = sources(files).filter_map(|(_, text)| text.lines().next());
    let firsts: String = firsts.map(str::to_lowercase).collect();
    let missing = terms.iter().filter(|term| !firsts.contains(&format!(" {term}").to_lowercase()));
    missing.map(|term| format!("no module names {term:?} in its first line")).collect()
}

/// Metrics that are recorded but not in the table, so that `/metrics` lacks them, and the reverse.
pub(crate) fn unmatched_metrics(files: &[File], table: &BTreeSet<&str>) -> Vec<String> {
    let records =
        |path: &str| path != ALIASES && !NOT_RECORDING.iter().any(|at| path.starts_with(at));
    let texts = sources(files).filter(|(path, _)| records(path));
    let recorded: BTreeSet<&str> =
        texts.flat_map(|(_, text)| text.split('"')).filter(|text| is_metric(text)).collect();
    // Code that reads a histogram or a summary names its sum, its count and its buckets.
    let is_part = |name: &str| {
        let whole = ["_sum", "_count", "_bucket"].iter().find_map(|end| name.strip_suffix(end));
        whole.is_some_and(|whole| table.contains(whole))
    };
    let unlisted = recorded.difference(table).filter(|name| !is_part(name));
    let unlisted = unlisted.map(|name| format!("{name} is not in platform/metrics"));
    let unused = table.difference(&recorded).map(|name| format!("{name} is recorded nowhere"));
    unlisted.chain(unused).collect()
}

fn is_metric(text: &str) -> bool {
    (text.starts_with("stoa_") || text.starts_with("process_"))
        && !text.ends_with('_')
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

/// Path and text of the Rust files that are no tests.
fn sources(files: &[File]) -> impl Iterator<Item = (&str, &str)> {
    let sources = files.iter().filter(|file| file.path.ends_with(".rs") && !is_test(&file.path));
    sources.filter_map(|file| Some((file.path.as_str(), file.text.as_deref()?)))
}
