//! The choice of crates, scenarios and steps for a set of changed files, with its reasons.

use std::collections::{BTreeMap, BTreeSet};

use super::usage::scenario_files_using;
use crate::{
    parts::{Part, parts_of},
    tidy::{File, edges::Graph},
};

/// The files of the workspace that can change how every crate is compiled or linted.
const WORKSPACE_FILES: &[&str] = &[
    "Cargo.toml",
    "Cargo.lock",
    "clippy.toml",
    "rustfmt.toml",
    ".cargo/",
    "cluster/base2histogram/",
];
/// Files and folders outside a crate that its tests read, and that crate.
const READ_BY_CRATES: &[(&str, &str)] = &[
    (".github/workflows/ci.yml", "xtask"),
    ("docs/SUMMARY.md", "stoa"),
    ("docs/reference/commands.md", "stoa"),
    ("docs/reference/errors.md", "proto"),
    ("docs/reference/keys.md", "stoa"),
    ("docs/reference/levels.md", "proto"),
    ("tests/harness/push/decrypt.mjs", "im-notify"),
    ("web/im/src/", "sdk-simulation"),
    ("web/im/tests/simulated/", "sdk-simulation"),
];
/// The bundler's output. Its sources in `web/` say which parts have changed.
const BUILT_PAGES: &str = "node/gateway/pages/";
/// What the checks of released versions read, beside the program's own sources.
const RELEASED_INPUTS: &[&str] = &["Cargo.lock", "docs/reference/", "tests/released/", "web/im/"];
/// The runs that `--changed` only recommends, and the files that they try.
const LONG_RUNS: &[(&str, &[&str])] = &[
    // A new version of a library or a client can break any part.
    ("a whole run", &["Cargo.lock", "tests/package-lock.json", "tests/requirements.txt"]),
    ("the step deploy", &["deploy/", "tests/deploy/", "xtask/src/package/", "xtask/src/publish/"]),
    (
        "the step arm64",
        &[
            "tests/arm64/",
            "xtask/src/cross/",
            "live/mixer/src/sandbox.rs",
            "media/sandbox/src/launcher.rs",
        ],
    ),
    ("the step models", &["media/sandbox/src/engines/", "media/sandbox/pins/", "tests/models/"]),
    ("the step swift", &["sdk/bindgen/", "sdk/ffi/", "sdk/swift/", "tests/swift/"]),
    (
        "the step upgrade",
        &["proto/src/level/", "cluster/raft/src/upgrade/", "tests/released/upgrade."],
    ),
];
/// How many files a reason names.
const EXAMPLES_MAX: usize = 3;

/// The changed files that have led to each choice.
type Reasons = BTreeMap<String, Vec<String>>;

/// What `--changed` runs.
#[derive(Debug, Default)]
pub(crate) struct Selection {
    /// The packages to lint and test: the touched ones and their users.
    pub(crate) crates: BTreeSet<String>,
    /// The packages whose own files have changed.
    touched_crates: Reasons,
    parts: Reasons,
    /// The files of scenarios that use a changed file, by that file.
    used_files: BTreeMap<String, BTreeSet<String>>,
    /// The files of scenarios to run, with their extended ones.
    pub(crate) scenario_files: BTreeSet<String>,
    /// The steps that run only for certain files.
    steps: Reasons,
    recommended_runs: Reasons,
    /// The changed files that only tidy and the linters look at.
    untested: Vec<String>,
}

impl Selection {
    /// Chooses for the `changed` paths. `files` are all files of the work tree.
    pub(crate) fn new(
        changed: &BTreeSet<String>,
        parts: &[Part],
        graph: &Graph,
        files: &[File],
    ) -> Self {
        let mut selection = Self::default();
        for path in changed {
            let choices = [
                selection.add_crates(path, graph),
                selection.add_scenarios(path, parts, graph, files),
                selection.add_steps(path, parts, graph),
            ];
            if !choices.contains(&true) {
                selection.untested.push(path.clone());
            }
        }
        selection
    }

    /// Whether a step that runs only for certain files is chosen.
    pub(crate) fn has_step(&self, name: &str) -> bool {
        self.steps.contains_key(name)
    }

    /// The packages whose own files have changed.
    pub(crate) fn touched_crates(&self) -> BTreeSet<String> {
        self.touched_crates.keys().cloned().collect()
    }

    /// What was chosen and why, a line each.
    pub(crate) fn explanation(&self) -> Vec<String> {
        let explained = |what: &str, reasons: &Reasons| -> Vec<String> {
            let line = |(name, paths): (&String, &Vec<String>)| {
                format!("{what} {name}, for {}", examples(paths))
            };
            reasons.iter().map(line).collect()
        };
        let mut lines = explained("lints and unit tests of", &self.touched_crates);

        let users = self.crates.iter().filter(|name| !self.touched_crates.contains_key(*name));
        let users: Vec<&str> = users.map(String::as_str).collect();
        if !users.is_empty() {
            lines.push(format!("the same of the crates that depend on that: {}", users.join(", ")));
        }

        lines.extend(explained("all scenarios of the part", &self.parts));
        for (path, users) in &self.used_files {
            let users: Vec<String> = users.iter().cloned().collect();
            lines.push(match users.as_slice() {
                [only] if only == path => format!("all scenarios of {path}, which has changed"),
                users => format!("all scenarios of {}, for {path}", examples(users)),
            });
        }
        lines.extend(explained("the step", &self.steps));
        lines.extend(explained("not run, but advisable:", &self.recommended_runs));
        if !self.untested.is_empty() {
            lines.push(format!("only tidy and the linters, for {}", examples(&self.untested)));
        }

        let (crates, files) = (self.crates.len(), self.scenario_files.len());
        lines.push(format!("in all: crates {crates}, files of scenarios {files}"));
        lines
    }

    fn add_crates(&mut self, path: &str, graph: &Graph) -> bool {
        if starts_with_any(path, WORKSPACE_FILES) {
            self.crates.extend(graph.members.keys().map(|id| graph.name(id).to_owned()));
            note(&mut self.steps, "features", path);
            return true;
        }
        if let Some((_, reader)) = READ_BY_CRATES.iter().find(|(read, _)| path.starts_with(read)) {
            self.crates.insert((*reader).to_owned());
            return true;
        }
        let Some((id, folder)) = graph.member_with(path) else { return false };

        let name = graph.name(id);
        note(&mut self.touched_crates, name, path);
        self.crates.insert(name.to_owned());
        if !is_test_of(folder, path) {
            self.crates.extend(graph.users(id).into_iter().map(|id| graph.name(id).to_owned()));
        }
        if path.ends_with("/Cargo.toml") {
            note(&mut self.steps, "features", path);
        }
        true
    }

    fn add_scenarios(&mut self, path: &str, parts: &[Part], graph: &Graph, files: &[File]) -> bool {
        let member = graph.member_with(path);
        if path.starts_with(BUILT_PAGES) || member.is_some_and(|(_, it)| is_test_of(it, path)) {
            return false;
        }

        let own_parts = parts_of(parts, path);
        for part in &own_parts {
            note(&mut self.parts, part.name, path);
            let paths = files.iter().map(|file| &file.path);
            let tests =
                paths.filter(|path| path.ends_with(".test.mjs") && part.has_scenarios(path));
            self.scenario_files.extend(tests.cloned());
        }
        // Scenarios read the files in `deploy/`, but reach other sources only through the program.
        if member.is_some() || (!own_parts.is_empty() && !path.starts_with("deploy/")) {
            return !own_parts.is_empty();
        }

        let users: BTreeSet<String> =
            scenario_files_using(path, files).into_iter().map(String::from).collect();
        if users.is_empty() {
            return !own_parts.is_empty();
        }
        self.scenario_files.extend(users.iter().cloned());
        self.used_files.insert(path.to_owned(), users);
        true
    }

    fn add_steps(&mut self, path: &str, parts: &[Part], graph: &Graph) -> bool {
        for (run, sources) in LONG_RUNS {
            if starts_with_any(path, sources) {
                note(&mut self.recommended_runs, run, path);
            }
        }

        let is_web =
            starts_with_any(path, &["web/", BUILT_PAGES, "node/manual/bundle/", "proto/schema/"]);
        if is_web {
            note(&mut self.steps, "web", path);
        }

        let is_source =
            graph.member_with(path).is_some_and(|(_, folder)| !is_test_of(folder, path))
                && !path.starts_with(BUILT_PAGES)
                && !parts_of(parts, path).is_empty();
        let is_released = is_source || starts_with_any(path, RELEASED_INPUTS);
        if is_released {
            note(&mut self.steps, "released", path);
        }
        is_web || is_released
    }
}

/// Whether a file of the crate in `folder` is compiled only for that crate's tests or benchmarks.
fn is_test_of(folder: &str, path: &str) -> bool {
    let within = path.strip_prefix(folder).unwrap_or(path);
    let is_unit_test =
        within.ends_with("/tests.rs") || (within.ends_with(".rs") && within.contains("/tests/"));
    is_unit_test || starts_with_any(within, &["/tests/", "/benches/"])
}

fn starts_with_any(path: &str, starts: &[&str]) -> bool {
    starts.iter().any(|start| path.starts_with(start))
}

fn note(reasons: &mut Reasons, choice: &str, path: &str) {
    reasons.entry(choice.to_owned()).or_default().push(path.to_owned());
}

/// The first few paths, and how many more there are.
fn examples(paths: &[String]) -> String {
    match paths.split_at_checked(EXAMPLES_MAX) {
        Some((first, more)) if !more.is_empty() => {
            format!("{} and {} more", first.join(", "), more.len())
        }
        Some(_) | None => paths.join(", "),
    }
}
