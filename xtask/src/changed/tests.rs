//! Tests of the choice, on a small workspace.

use std::collections::BTreeSet;

use super::Selection;
use crate::{
    parts::Part,
    tidy::{File, edges::Graph},
};

const PARTS: &[Part] = &[
    Part { name: "node", sources: &["state/", "node/"], scenarios: &["e2e/routes."] },
    Part { name: "sms", sources: &["state/src/sms/", "sms/"], scenarios: &["e2e/sms/"] },
    Part { name: "console", sources: &["sms/", "web/"], scenarios: &["solo/console."] },
];

const FILES: &[(&str, &str)] = &[
    ("tests/e2e/routes.test.mjs", "// Written from docs/sms.md.\nrun(\"python/caller.py\");"),
    ("tests/e2e/sms/codes.test.mjs", "import { send } from \"./kit.mjs\";"),
    ("tests/e2e/sms/guide.test.mjs", "blocksOf(`${ROOT}/docs/sms.md`); cp(\"examples/sms\");"),
    ("tests/e2e/sms/kit.mjs", "import { until } from \"../../harness/wait.mjs\";"),
    ("tests/solo/console.test.mjs", "import \"./kit.mjs\";"),
    ("tests/python/caller.py", "from lines import say"),
    ("tests/harness/wait.mjs", ""),
];

/// `node` uses `sms`, which uses `state`. The tests of `fuzz` use `sms`, and `tool` uses `fuzz`.
fn graph() -> Graph {
    let mut graph = Graph::default();
    for (name, normal, dev) in [
        ("state", None, None),
        ("sms", Some("state"), None),
        ("node", Some("sms"), None),
        ("fuzz", None, Some("sms")),
        ("tool", Some("fuzz"), None),
    ] {
        graph.members.insert(name.into(), name.into());
        graph.normal.insert(name.into(), normal.into_iter().map(String::from).collect());
        graph.all.insert(name.into(), normal.into_iter().chain(dev).map(String::from).collect());
    }
    graph
}

fn select(paths: &[&str]) -> Selection {
    let file =
        |(path, text): &(&str, &str)| File { path: (*path).into(), text: Some((*text).into()) };
    let files: Vec<File> = FILES.iter().map(file).collect();
    let changed = paths.iter().map(|path| (*path).to_owned()).collect();
    Selection::new(&changed, PARTS, &graph(), &files)
}

fn words(set: &BTreeSet<String>) -> String {
    let names = set.iter().map(|path| path.rsplit('/').next().unwrap());
    names.map(|name| name.trim_end_matches(".test.mjs")).collect::<Vec<_>>().join(" ")
}

#[test]
fn a_source_brings_its_crate_and_all_that_are_compiled_with_it() {
    assert_eq!(words(&select(&["state/src/lib.rs"]).crates), "fuzz node sms state");
    assert_eq!(words(&select(&["node/src/lib.rs"]).crates), "node");
    assert_eq!(words(&select(&["Cargo.lock"]).crates), "fuzz node sms state tool");
}

#[test]
fn a_unit_test_brings_only_its_own_crate() {
    for path in ["state/src/sms/tests.rs", "state/src/tests/model.rs", "state/tests/data.json"] {
        let selection = select(&[path]);
        assert_eq!(words(&selection.crates), "state");
        assert_eq!(words(&selection.scenario_files), "");
    }
}

#[test]
fn a_source_belongs_to_the_parts_that_name_the_most_of_its_path() {
    let scenarios = |path| words(&select(&[path]).scenario_files);
    assert_eq!(scenarios("state/src/lib.rs"), "routes");
    assert_eq!(scenarios("state/src/sms/budget.rs"), "codes guide");
    assert_eq!(scenarios("sms/src/lib.rs"), "codes guide console");
}

#[test]
fn a_file_of_the_tests_brings_the_scenarios_that_use_it() {
    let scenarios = |path| words(&select(&[path]).scenario_files);
    assert_eq!(scenarios("tests/e2e/routes.test.mjs"), "routes");
    assert_eq!(scenarios("tests/e2e/sms/kit.mjs"), "codes");
    assert_eq!(scenarios("tests/harness/wait.mjs"), "codes");
    assert_eq!(scenarios("tests/python/lines.py"), "routes");
    assert_eq!(scenarios("docs/sms.md"), "guide");
    assert_eq!(scenarios("examples/sms/main.mjs"), "guide");
    assert_eq!(scenarios("tests/e2e/deleted.test.mjs"), "");
}

#[test]
fn steps_run_for_the_files_that_they_check() {
    let steps = |path| {
        let selection = select(&[path]);
        ["features", "web", "released"].map(|step| selection.has_step(step))
    };
    assert_eq!(steps("sms/Cargo.toml"), [true, false, true]);
    assert_eq!(steps("web/src/main.ts"), [false, true, false]);
    assert_eq!(steps("state/src/lib.rs"), [false, false, true]);
    assert_eq!(steps("sms/src/tests.rs"), [false, false, false]);
    assert_eq!(steps("tool/src/main.rs"), [false, false, false]);
}

#[test]
fn each_choice_is_explained_and_so_is_a_file_without_tests() {
    let changed = ["state/src/sms/budget.rs", "docs/other.md", "docs/sms.md", "tests/models/a.mjs"];
    let expected = [
        "lints and unit tests of state, for state/src/sms/budget.rs",
        "the same of the crates that depend on that: fuzz, node, sms",
        "all scenarios of the part sms, for state/src/sms/budget.rs",
        "all scenarios of tests/e2e/sms/guide.test.mjs, for docs/sms.md",
        "the step released, for state/src/sms/budget.rs",
        "not run, but advisable: the step models, for tests/models/a.mjs",
        "only tidy and the linters, for docs/other.md, tests/models/a.mjs",
        "in all: crates 4, files of scenarios 2",
    ];
    assert_eq!(select(&changed).explanation(), expected);
}
