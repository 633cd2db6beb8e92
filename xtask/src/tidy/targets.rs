//! The targets of the crates: builds leave out those without tests, and never one with a test.

use std::collections::{BTreeMap, BTreeSet};

use super::{File, edges::Graph};

/// The crate that gives all others' tests and lints one set of features.
pub(crate) const WORKSPACE_HACK: &str = "workspace-hack";

/// Crates whose tests would compile libraries again, and tests that `test = false` hides.
pub(super) fn check(graph: &Graph, files: &[File]) -> Vec<String> {
    let mut broken = Vec::new();

    let others = graph.members.iter().filter(|(id, _)| !graph.name(id).starts_with(WORKSPACE_HACK));
    for (id, folder) in others {
        let has_hack = |edges: &BTreeMap<String, BTreeSet<String>>| {
            edges.get(id).into_iter().flatten().any(|used| graph.name(used) == WORKSPACE_HACK)
        };
        // As a normal dependency, it would bring the features of tests into releases.
        if !has_hack(&graph.all) || has_hack(&graph.normal) {
            broken.push(format!("{folder} needs {WORKSPACE_HACK} in its dev-dependencies alone"));
        }
    }

    for file in files.iter().filter(|file| file.path.ends_with(".rs") && has_test(file)) {
        let Some((_, folder)) = graph.member_with(&file.path) else { continue };
        let root = |name| format!("{folder}/src/{name}.rs");
        let is_main = file.path == root("main") || !graph.roots.contains(&root("lib"));
        let root = root(if is_main { "main" } else { "lib" });
        if file.path.starts_with(&format!("{folder}/src/")) && graph.untested_roots.contains(&root)
        {
            let path = &file.path;
            broken
                .push(format!("{path} has a test: remove `test = false` from {folder}/Cargo.toml"));
        }
    }
    broken
}

/// The names of the libraries that have a block of code in their documentation.
pub(crate) fn crates_with_doctests(graph: &Graph, files: &[File]) -> BTreeSet<String> {
    let has_block = |file: &&File| {
        let lines = file.text.iter().flat_map(|text| text.lines()).map(str::trim_start);
        let docs =
            lines.filter_map(|line| line.strip_prefix("///").or_else(|| line.strip_prefix("//!")));
        let fences = docs.filter_map(|doc| doc.trim().strip_prefix("```"));
        // Every second fence opens a block.
        fences.step_by(2).any(|language| language != "text")
    };
    let sources = files.iter().filter(|file| file.path.ends_with(".rs")).filter(has_block);
    let members = sources.filter_map(|file| graph.member_with(&file.path));
    let libraries =
        members.filter(|(_, folder)| graph.roots.contains(&format!("{folder}/src/lib.rs")));
    libraries.map(|(id, _)| graph.name(id).to_owned()).collect()
}

fn has_test(file: &File) -> bool {
    let mut lines = file.text.iter().flat_map(|text| text.lines()).map(str::trim_start);
    lines.any(|line| line.starts_with("#[test]") || line.starts_with("#[tokio::test"))
}
