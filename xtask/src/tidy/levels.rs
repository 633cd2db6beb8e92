//! The product asks for a named rule, and never for a feature level itself. Only so is the table of
//! rules, and the manual's page that is made of it, complete.
//!
//! No service runs below the floor, so a rule of the floor or below matters only where old logs are
//! replayed. Each release lifts the floor, and these checks then list what can be deleted.

use std::collections::{BTreeMap, BTreeSet};

use super::{File, budget::is_test};

/// The module that defines the levels and their rules.
const HOME: &str = "proto/src/level/";
/// What follows `Level` where a level is named. `BASE`, `FLOOR` and `MAX` are only bounds.
const SPELLINGS: [&str; 5] = ["::JOBS", "::NOTIFY", "::LIBRARY", "::STORE", "::RELEASE_"];
/// The code that replays old logs and opens old data.
const REPLAYING: [&str; 2] = ["state/", "cluster/raft/"];

/// The levels of the rules, and the floor, as their source has them.
pub(super) struct Table<'a> {
    levels: BTreeMap<&'a str, u16>,
    floor: u16,
}

impl<'a> Table<'a> {
    /// Reads the source. Depending on `proto` instead would make every task wait for its build.
    pub(super) fn read(files: &'a [File]) -> Option<Self> {
        let text = |name: &str| {
            let file = files.iter().find(|file| file.path.strip_prefix(HOME) == Some(name))?;
            file.text.as_deref()
        };
        let rule = |line: &'a str| {
            let mut words = line.split_whitespace();
            let level = words.next()?.parse().ok()?;
            Some((words.nth(1)?, level))
        };
        let levels = text("rules.rs")?.lines().filter_map(rule).collect();

        let constants = text("mod.rs")?;
        let value = |name: &str| {
            let (_, rest) = constants.split_once(&format!("const {name}: Self = Self"))?;
            Some(rest.split_once(';')?.0.trim_matches([':', '(', ')']))
        };
        Some(Self { levels, floor: value(value("FLOOR")?)?.parse().ok()? })
    }

    /// Lines that ask for a rule of `floor` or below, although no old log is replayed there.
    pub(super) fn gates_up_to(&self, floor: u16, files: &[File]) -> Vec<String> {
        let is_replaying = |path: &str| REPLAYING.iter().any(|folder| path.starts_with(folder));
        let is_old = |rule: &&str| self.levels.get(rule).is_some_and(|level| *level <= floor);
        let mut gates = Vec::new();

        for file in product(files).filter(|file| !is_replaying(&file.path)) {
            for (number, line) in (1..).zip(file.without_tests().lines()) {
                gates.extend(named_rules(line).filter(is_old).map(|rule| {
                    let path = &file.path;
                    format!(
                        "{path}:{number}: delete the gate on {rule}: no service runs without it"
                    )
                }));
            }
        }
        gates
    }

    /// Rules of the floor or below that no product code asks for.
    pub(super) fn unused(&self, files: &[File]) -> Vec<String> {
        let named: BTreeSet<&str> =
            product(files).flat_map(|file| named_rules(file.without_tests())).collect();
        let old = self.levels.iter().filter(|(_, level)| **level <= self.floor);
        let unused = old.map(|(rule, _)| rule).filter(|rule| !named.contains(*rule));
        unused.map(|rule| format!("{HOME}rules.rs: delete {rule}: nothing asks for it")).collect()
    }
}

/// Rules of the floor or below that can be deleted, and their gates.
pub(super) fn below_floor(files: &[File]) -> Vec<String> {
    let Some(table) = Table::read(files) else {
        return vec![format!("{HOME}: tidy cannot read the rules or the floor")];
    };
    [table.gates_up_to(table.floor, files), table.unused(files)].concat()
}

/// Lines outside tests that name a level.
pub(super) fn without_a_rule(files: &[File]) -> Vec<String> {
    let mut broken = Vec::new();

    for file in product(files) {
        let lines = (1..).zip(file.without_tests().lines());
        for (number, _) in lines.filter(|(_, line)| names_a_level(line)) {
            broken.push(format!("{}:{number}: ask for a rule of {HOME}rules.rs", file.path));
        }
    }
    broken
}

/// The Rust files outside the table and the tests.
fn product(files: &[File]) -> impl Iterator<Item = &File> {
    files.iter().filter(|File { path, .. }| {
        path.ends_with(".rs") && !path.starts_with(HOME) && !is_test(path)
    })
}

/// The names that follow `Rule::`. Other enums are called `Rule` too, so some are no feature rules.
fn named_rules(text: &str) -> impl Iterator<Item = &str> {
    let is_apart = |letter: char| !letter.is_alphanumeric() && letter != ':';
    let paths = text.split(is_apart).filter_map(|path| path.rsplit_once("::"));
    paths.filter(|(owner, _)| *owner == "Rule" || owner.ends_with("::Rule")).map(|(_, name)| name)
}

fn names_a_level(line: &str) -> bool {
    line.split("Level").skip(1).any(|rest| SPELLINGS.iter().any(|name| rest.starts_with(name)))
}
