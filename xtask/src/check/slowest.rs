//! The slowest tests and compilation units, from the test runners' output and cargo's timings.
//!
//! A run of all tests has to stay short for everybody who waits for it, so its end says where the
//! time went.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result};
use serde::Deserialize;

use crate::run::target;

/// How many lines each list has.
const SHOWN: usize = 10;

/// Things that took time, by name.
#[derive(Debug, Default)]
pub(crate) struct Durations {
    taken: Vec<(f64, String)>,
    /// The test program that cargo runs at the moment.
    program: String,
    /// The crate whose unit tests ran last.
    unit: String,
}

impl Durations {
    /// Reads a line of cargo test (`Running unittests src/lib.rs (target/debug/deps/im-0f..)`,
    /// later `.. finished in 1.20s`) or of node (`✔ a sentence (1234.5ms)`).
    pub(crate) fn read(&mut self, line: &str) {
        let line = line.trim();
        if let Some(running) = line.strip_prefix("Running ") {
            running.clone_into(&mut self.program);
            if let Some((what, file)) = running.split_once(" (") {
                let file = file.trim_end_matches(')').rsplit('/').next().unwrap_or(file);
                let name = file.rsplit_once('-').map_or(file, |(name, _hash)| name);
                // Every crate's integration tests are named `it`, and follow its unit tests.
                if what.starts_with("unittests") {
                    name.clone_into(&mut self.unit);
                }
                self.program = format!("{}, {what}", self.unit);
            }
        } else if let Some((_, seconds)) = line.split_once("; finished in ") {
            if let Ok(seconds) = seconds.trim_end_matches('s').parse() {
                self.taken.push((seconds, format!("tests of {}", self.program)));
            }
        } else if let Some((name, ms)) = scenario(line) {
            self.taken.push((ms / 1_000.0, name.to_owned()));
        }
    }

    /// The longest first, a line each.
    pub(crate) fn longest(mut self) -> Vec<String> {
        self.taken.sort_by(|(one, _), (other, _)| other.total_cmp(one));
        self.taken.truncate(SHOWN);
        self.taken.iter().map(|(seconds, name)| format!("{seconds:>7.1} s  {name}")).collect()
    }
}

/// The sentence and the milliseconds of a scenario that node's runner has finished.
fn scenario(line: &str) -> Option<(&str, f64)> {
    let done = line.strip_prefix("✔ ").or_else(|| line.strip_prefix("✖ "))?;
    let (name, ms) = done.strip_suffix("ms)")?.rsplit_once(" (")?;
    Some((name, ms.parse().ok()?))
}

/// One unit of a build, as cargo writes it for its page of timings.
#[derive(Deserialize)]
pub(crate) struct Unit {
    name: String,
    target: String,
    duration: f64,
}

/// What the build that wrote `page` has compiled (`cargo build --timings`).
///
/// # Errors
///
/// The page is not there, or not as expected.
pub(crate) fn compiled_units(page: &Path) -> Result<Vec<Unit>> {
    let page = fs::read_to_string(page).with_context(|| format!("reading {}", page.display()))?;
    units(&page)
}

/// The compilations by what they took.
pub(crate) fn dearest_crates(units: Vec<Unit>) -> Durations {
    let compiled = units.into_iter().filter(|unit| unit.duration > 0.0);
    let taken = compiled.map(|unit| (unit.duration, format!("{}{}", unit.name, unit.target)));
    Durations { taken: taken.collect(), ..Durations::default() }
}

/// The compiler's time for others' libraries, for our crates and for their tests, a line each.
pub(crate) fn time_by_kind(units: &[Unit], is_ours: impl Fn(&str) -> bool) -> Vec<String> {
    let kind_of = |unit: &Unit| match unit {
        Unit { name, .. } if !is_ours(name) => "libraries",
        Unit { target, .. } if target.contains("test") => "our tests",
        Unit { .. } => "our crates",
    };
    let line = |kind: &str| {
        let of_kind = units.iter().filter(|unit| unit.duration > 0.0 && kind_of(unit) == kind);
        let (count, seconds) =
            of_kind.fold((0, 0.0), |(count, seconds), unit| (count + 1, seconds + unit.duration));
        format!("{seconds:>7.0} s  in {kind} (compilations: {count})")
    };
    ["libraries", "our crates", "our tests"].map(line).into()
}

/// Where cargo writes its page of timings.
pub(crate) fn page_of_timings() -> PathBuf {
    target().join("cargo-timings/cargo-timing.html")
}

fn units(page: &str) -> Result<Vec<Unit>> {
    let data = page.split_once("const UNIT_DATA = ").context("the page has no units")?.1;
    let data = data.split_once("];").context("the page's units do not end")?.0;
    serde_json::from_str(&format!("{data}]")).context("the page's units cannot be read")
}

#[cfg(test)]
mod tests {
    use super::{Durations, time_by_kind, units};

    #[test]
    fn lines_of_both_runners_are_sorted_by_what_they_took() {
        let mut durations = Durations::default();
        for line in [
            "     Running unittests src/lib.rs (target/debug/deps/sfu_core-0f12ab)",
            "test result: ok. 3 passed; 0 failed; 0 ignored; 0 measured; 0 filtered out; finished in 2.50s",
            "     Running tests/it/main.rs (target/debug/deps/it-34cd)",
            "test result: ok. 1 passed; 0 failed; finished in 1.00s",
            "  ✔ two people see each other (12345.6ms)",
            "ℹ pass 5",
            "✖ a call goes on (700ms)",
        ] {
            durations.read(line);
        }
        let expected = [
            "   12.3 s  two people see each other",
            "    2.5 s  tests of sfu_core, unittests src/lib.rs",
            "    1.0 s  tests of sfu_core, tests/it/main.rs",
            "    0.7 s  a call goes on",
        ];
        assert_eq!(durations.longest(), expected);
    }

    #[test]
    fn units_are_found_in_the_page_of_timings() {
        let page = r#"<script>const UNIT_DATA = [{"i":0,"name":"im","target":" (test)","duration":1.5,"sections":null}];
            const CONCURRENCY_DATA = [];"#;
        let units = units(page).unwrap();
        assert_eq!((units[0].name.as_str(), units[0].target.as_str()), ("im", " (test)"));
        assert_eq!(time_by_kind(&units, |_| true)[2], "      2 s  in our tests (compilations: 1)");
        assert_eq!(time_by_kind(&units, |_| false)[0], "      2 s  in libraries (compilations: 1)");
    }
}
