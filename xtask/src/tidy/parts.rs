//! The table of parts is whole, so that `test --changed` forgets no test and no source.

use super::{File, edges::Graph};
use crate::parts::{Part, is_scenario_file, parts_of};

const TABLE: &str = "xtask/src/parts.rs";
/// The crates that no scenario runs.
const TOOLS: &[&str] =
    &["tests/fuzz", "xtask/workspace-hack", "xtask/workspace-hack/trigger", "xtask"];

/// Files of scenarios and crates that belong to no part, and entries that name no file.
pub(crate) fn check(parts: &[Part], graph: &Graph, files: &[File]) -> Vec<String> {
    let paths = || files.iter().map(|file| file.path.as_str());
    let mut broken = Vec::new();

    for path in paths().filter(|path| is_scenario_file(path)) {
        if !parts.iter().any(|part| part.has_scenarios(path)) {
            broken.push(format!("{path} belongs to no part: name it in {TABLE}"));
        }
    }

    for folder in graph.members.values().filter(|folder| !TOOLS.contains(&folder.as_str())) {
        if parts_of(parts, &format!("{folder}/src/lib.rs")).is_empty() {
            broken.push(format!("the crate {folder} belongs to no part: name it in {TABLE}"));
        }
    }

    for Part { name, sources, scenarios } in parts {
        let sources = sources.iter().map(|start| (*start).to_owned());
        for start in sources.chain(scenarios.iter().map(|start| format!("tests/{start}"))) {
            if !paths().any(|path| path.starts_with(&start)) {
                broken.push(format!("the part {name} in {TABLE} names {start}, which is gone"));
            }
        }
    }
    broken
}
