//! Tests of the lints: each gets input that passes and input that fails.

use std::collections::BTreeSet;

use super::{
    File, budget, cycles, dead,
    edges::{self, Graph},
    layers, levels, links, names, parts, rebuilds, spawns, stale_page, targets, text, tiers, words,
};
use crate::parts::Part;

fn file(path: &str, text: &str) -> File {
    File { path: path.into(), text: Some(text.into()) }
}

/// `a -> b c` per line; members are the names of [`FOLDERS`] and `mystery`, with or without a
/// second part, such as `rooms-signal`.
fn graph(edges: &[(&str, &[&str])]) -> Graph {
    let mut graph = Graph::default();
    for (from, to) in edges {
        let to: BTreeSet<String> = to.iter().map(|name| (*name).to_owned()).collect();
        for name in to.iter().map(String::as_str).chain([*from]) {
            graph.packages.insert(name.into(), (name.into(), String::from("MIT OR Apache-2.0")));
            if name == "mystery" || FOLDERS.contains(&name.split('-').next().unwrap()) {
                graph.members.insert(name.into(), name.replace('-', "/"));
            }
        }
        graph.normal.insert((*from).into(), to.clone());
        graph.all.insert((*from).into(), to);
    }
    graph
}

const FOLDERS: &[&str] = &["proto", "rooms", "gateway", "node", "fuzz"];

#[test]
fn an_edge_against_the_order_of_the_folders_is_reported() {
    let broken = |edges: &[(&str, &[&str])]| layers::against_order(&graph(edges), FOLDERS);
    assert!(
        broken(&[("rooms-control", &["proto", "rooms-signal"]), ("node", &["gateway", "axum"])])
            .is_empty()
    );
    assert_eq!(
        broken(&[("proto", &["rooms-signal"])]),
        ["proto may not use rooms/signal, whose folder comes later"]
    );
    assert_eq!(
        broken(&[("mystery", &["proto"])]),
        ["mystery is in none of the folders proto, rooms, gateway, node, fuzz"]
    );
}

#[test]
fn a_crate_that_recompiles_too_many_or_has_no_budget_is_reported() {
    let mut graph = graph(&[("gateway", &["rooms-signal"]), ("node", &["gateway"]), ("fuzz", &[])]);
    // Tests do not count.
    graph.all.insert("fuzz".into(), ["rooms-signal".into()].into());
    let broken = |budgets: &[(&str, usize)]| rebuilds::over_budget(&graph, "rooms/", budgets);

    assert!(broken(&[("rooms/signal", 3)]).is_empty());
    assert_eq!(
        broken(&[("rooms/signal", 2)]),
        ["an edit of rooms/signal recompiles 3 crates, and may 2: gateway, node, rooms-signal"]
    );
    assert_eq!(broken(&[]), ["rooms/signal needs a budget in xtask/src/tidy/rebuilds.rs"]);
}

#[test]
fn a_crate_with_another_name_than_its_path_is_reported() {
    let mut graph = graph(&[("gateway", &["rooms-signal"])]);
    graph.members.insert("gateway".into(), "node/gateway".into());
    assert!(layers::misnamed(&graph).is_empty());

    graph.members.insert("gateway".into(), "rooms/core".into());
    assert_eq!(layers::misnamed(&graph), ["the package in rooms/core must be named rooms-core"]);
}

#[test]
fn a_file_belongs_to_the_innermost_crate_around_it() {
    let graph = graph(&[("node", &["node-gateway"])]);
    let folder = |path| graph.member_with(path).map(|(_, folder)| folder);
    assert_eq!(folder("node/gateway/src/lib.rs"), Some("node/gateway"));
    assert_eq!(folder("node/src/lib.rs"), Some("node"));
}

#[test]
fn a_folder_without_a_row_in_the_codemap_or_with_two_is_reported() {
    let page = file("A.md", "| `proto/` | ids |\n| `im/` | chat |\n| `im/` | files |\n");
    let others = ["proto/a.rs", "im/a.rs", "web/a.ts", ".ci/run"].map(|path| file(path, ""));
    assert_eq!(
        layers::unmapped(&[&[page], &others[..]].concat(), "A.md"),
        ["im/ needs one row in the codemap of A.md", "web/ needs one row in the codemap of A.md"]
    );
}

#[test]
fn a_link_that_leads_nowhere_and_a_page_outside_the_contents_are_reported() {
    let files = [
        file(
            "README.md",
            "[a](docs/a.md#from-020) [web](https://example.org) `[code](x)` [all](docs/more)\n",
        ),
        file("docs/a.md", "## From 0.2.0\n```sh\n# Comment\n```\n[b](#comment) [`c`](../c.md)\n"),
        file("docs/more/b.md", "[back](../a.md)\n"),
        file("docs/SUMMARY.md", "- [A](a.md)\n"),
    ];
    assert_eq!(
        links::dangling(&files),
        [
            "docs/a.md: the link to #comment leads nowhere",
            "docs/a.md: the link to ../c.md leads nowhere"
        ]
    );
    assert_eq!(links::unlisted(&files), ["docs/more/b.md is not in docs/SUMMARY.md"]);
}

#[test]
fn a_pure_package_that_reaches_a_runtime_is_reported_with_the_way_there() {
    let kept = graph(&[("rooms", &["proto", "serde"]), ("gateway", &["tokio"])]);
    assert_eq!(edges::reaching(&kept, &["rooms"], &["tokio"]), Vec::<String>::new());
    let broken =
        graph(&[("rooms", &["proto"]), ("proto", &["bytes-util"]), ("bytes-util", &["tokio"])]);
    let reported = edges::reaching(&broken, &["rooms"], &["tokio"]);
    assert_eq!(
        reported,
        ["a package reaches what it may not: rooms -> proto -> bytes-util -> tokio"]
    );
}

#[test]
fn a_rule_about_a_package_that_was_renamed_is_reported() {
    let renamed = graph(&[("state-rooms", &["tokio"])]);
    let reported = edges::reaching(&renamed, &["rooms"], &["tokio"]);
    assert_eq!(reported, ["a rule names rooms, which is not in the workspace"]);
}

#[test]
fn a_licence_that_is_not_accepted_is_reported() {
    let mut graph = graph(&[("rooms", &["serde"])]);
    let accepted = [String::from("MIT"), String::from("Apache-2.0"), String::from("Unicode-3.0")];
    let mut check = |licence: &str| {
        graph.packages.insert("serde".into(), ("serde".into(), licence.into()));
        edges::unlicensed(&graph, &accepted).is_empty()
    };
    assert!(check("MIT"));
    assert!(check("MIT/GPL-3.0"));
    assert!(check("(MIT OR GPL-3.0) AND Unicode-3.0"));
    assert!(!check("(MIT OR GPL-3.0) AND ISC"));
    assert!(!check("AGPL-3.0-only"));
    assert!(!check(""));
}

#[test]
fn a_refused_package_is_reported() {
    let graph = graph(&[("gateway", &["openssl"])]);
    assert_eq!(edges::banned(&graph, &[String::from("ring")]), Vec::<String>::new());
    let reported = edges::banned(&graph, &[String::from("openssl")]);
    assert_eq!(reported, ["package openssl is refused in deny.toml"]);
}

#[test]
fn arrays_are_read_from_toml_that_spreads_them_over_lines() {
    let toml =
        "[licenses]\nallow = [\n    \"MIT\", # why\n    \"ISC\",\n]\nother = [\n    \"x\",\n]\n";
    assert_eq!(edges::strings_of(toml, "allow"), ["MIT", "ISC"]);
}

#[test]
fn metadata_is_read_with_the_kinds_of_its_edges() {
    let json = r#"{"packages":[
        {"id":"a","name":"rooms","license":"MIT","manifest_path":"/members/rooms/Cargo.toml","targets":[{"src_path":"/members/rooms/src/lib.rs","test":true}]},
        {"id":"b","name":"tokio","license":null,"manifest_path":"/elsewhere/Cargo.toml","targets":[{"src_path":"/elsewhere/lib.rs","test":true}]}],
        "resolve":{"nodes":[{"id":"a","deps":[{"pkg":"b","dep_kinds":[{"kind":"dev"}]}]},{"id":"b","deps":[]}]},
        "workspace_members":["a"]}"#;
    let metadata = serde_json::from_str(json).expect("metadata");
    let graph = Graph::new(&metadata, std::path::Path::new("/members"));
    assert_eq!(graph.roots, BTreeSet::from([String::from("rooms/src/lib.rs")]));
    assert_eq!(Vec::from_iter(graph.members.values()), ["rooms"]);
    assert_eq!(graph.all["a"].len(), 1);
    assert_eq!(graph.normal["a"].len(), 0);
}

#[test]
fn a_long_file_is_reported_and_its_tests_comments_and_blank_lines_do_not_count() {
    let long = "x\n".repeat(budget::FILE_LINES_MAX + 1);
    let half = "x\n".repeat(budget::FILE_LINES_SOFT + 1);
    let tested = format!("x\n#[cfg(test)]\nmod tests {{\n{long}");
    let airy = "x\n\n    // why\n".repeat(budget::FILE_LINES_SOFT);
    let kept = [
        file("a.rs", &half),
        file("b.rs", &tested),
        file("f.rs", &airy),
        file("c/tests/d.rs", &long),
        file("e.md", &long),
    ];
    assert_eq!(budget::files(&kept), Vec::<String>::new());
    assert_eq!(budget::long_files(&kept), ["a.rs has 501 lines of code without tests"]);
    assert_eq!(budget::files(&[file("a.rs", &long)]), ["a.rs has 801 lines of code without tests"]);
}

#[test]
fn texts_that_break_a_rule_are_reported_with_their_line() {
    let reported = |path: &str, line: &str| text::check(&[file(path, line)]).len();
    assert_eq!(reported("a.rs", "fn main() {}\n"), 0);
    assert_eq!(text::check(&[file("a.md", "x\ny \n")]), ["a.md:2: trailing space"]);
    assert_eq!(reported("a.md", "x"), 1);
    assert_eq!(reported("a.rs", "// TODO: later\n"), 1);
    assert_eq!(reported("a.rs", "let METHODOLOGY_TODOS = 1;\n"), 0);
    assert_eq!(reported("a/tests/b.rs", "thread::sleep(second);\n"), 1);
    assert_eq!(reported("tests/e2e/a.mjs", "setTimeout(done, 100)\n"), 1);
    assert_eq!(reported("tests/harness/wait.mjs", "setTimeout(done, 100)\n"), 0);
    assert_eq!(reported("web/package-lock.json", "\"resolved\": \"an address\"\n"), 1);
}

#[test]
fn a_file_that_no_module_names_is_reported() {
    let roots = BTreeSet::from([String::from("a/src/lib.rs"), String::from("a/tests/it/main.rs")]);
    let mut files = vec![
        file("a/src/lib.rs", "pub mod one;\nmod two;\n"),
        file("a/src/one.rs", "pub(crate) mod deep;\n"),
        file("a/src/one/deep.rs", ""),
        file("a/src/two/mod.rs", "#[cfg(test)]\nmod tests;\n"),
        file("a/src/two/tests.rs", ""),
        file("a/tests/it/main.rs", ""),
    ];
    assert_eq!(dead::unreachable(&files, &roots), Vec::<String>::new());
    files.push(file("a/src/three.rs", ""));
    assert_eq!(
        dead::unreachable(&files, &roots),
        ["a/src/three.rs is compiled by nothing: no module names it"]
    );
}

#[test]
fn a_stale_table_of_errors_is_reported() {
    let files = [file("docs/reference/errors.md", "old\n")];
    assert_eq!(stale_page(&files, "docs/reference/errors.md", "old\n"), None);
    assert!(stale_page(&files, "docs/reference/errors.md", "new\n").is_some());
    assert!(stale_page(&files, "docs/reference/metrics.md", "old\n").is_some());
}

#[test]
fn prose_has_a_width_and_code_has_its_formatter() {
    for (path, start, max) in [("a.rs", "//", 100), ("a.md", "", 120), ("a.md", "|", 160)] {
        let faults =
            |width: usize| text::check(&[file(path, &format!("{start:x<width$}\n"))]).len();
        assert_eq!((faults(max), faults(max + 1)), (0, 1), "{path} {start}");
    }
    assert!(text::check(&[file("a.rs", &format!("{:x<200}\n", "let"))]).is_empty());
}

#[test]
fn a_task_that_the_node_starts_by_tokio_itself_is_reported() {
    let reported = |path: &str, text: &str| spawns::direct(&[file(path, text)]).len();
    let direct = "tokio::spawn(run());\ntask::spawn_blocking(read);\n";
    assert_eq!(reported("node/src/a.rs", direct), 2);
    assert_eq!(reported("node/src/a.rs", "spawn::task(run());\n"), 0);
    assert_eq!(reported("node/src/a.rs", &format!("\n#[cfg(test)]\nmod tests {{{direct}")), 0);
    for path in [
        "node/gateway/src/tests.rs",
        "sfu/turn/src/a.rs",
        "platform/runtime/src/spawn.rs",
        "chaos/src/a.rs",
    ] {
        assert_eq!(reported(path, direct), 0, "{path}");
    }
}

#[test]
fn a_level_in_the_place_of_a_rule_is_reported_outside_tests() {
    let reported = |path, text| levels::without_a_rule(&[file(path, text)]).len();
    assert_eq!(reported("im/a.rs", "if tx.level < Level::RELEASE_0_5 {\n"), 1);
    assert_eq!(reported("im/a.rs", "Level::MAX.has(Rule::Jobs)\n"), 0);
    assert_eq!(reported("im/tests.rs", "log.set_level(Level::STORE);\n"), 0);
}

#[test]
fn a_rule_of_the_floor_is_asked_for_only_where_old_logs_are_replayed() {
    let constants = "const OLD: Self = Self(6);\nconst FLOOR: Self = Self::OLD;\n";
    let rules = "6 Chat Gifts \"Gifts.\";\n7 Chat Seats \"Seats.\";\n";
    let reported = |in_state, in_service| {
        levels::below_floor(&[
            file("proto/src/level/mod.rs", constants),
            file("proto/src/level/rules.rs", rules),
            file("state/a.rs", in_state),
            file("im/a.rs", in_service),
        ])
    };

    let old = "level.has(Rule::Gifts)";
    assert!(reported(old, "level.has(Rule::Seats) && DispatchRule::Gifts").is_empty());
    assert_eq!(
        reported(old, old),
        ["im/a.rs:1: delete the gate on Gifts: no service runs without it"]
    );
    assert_eq!(reported("", ""), ["proto/src/level/rules.rs: delete Gifts: nothing asks for it"]);
}

#[test]
fn a_standard_term_counts_in_a_first_line_only() {
    let files = [file("a.rs", "//! Jitter buffer: releases frames.\n//! It sends a NACK.\n")];
    assert!(names::missing_terms(&files, &["jitter buffer"]).is_empty());
    assert_eq!(names::missing_terms(&files, &["NACK", "lease"]).len(), 2);
}

#[test]
fn recorded_metrics_are_those_of_the_table() {
    let files = [file("node/src/a.rs", r#"gauge!("stoa_a"); gauge!("stoa_b");"#)];
    assert_eq!(
        names::unmatched_metrics(&files, &["stoa_b", "stoa_c"].into()),
        ["stoa_a is not in platform/metrics", "stoa_c is recorded nowhere"]
    );
}

#[test]
fn a_prefix_and_the_sum_of_a_listed_metric_are_no_metrics_of_their_own() {
    let files = [file("node/src/a.rs", r#"["stoa_", "stoa_a", "stoa_a_sum", "stoa_b_sum"]"#)];
    let unmatched = names::unmatched_metrics(&files, &["stoa_a"].into());
    assert_eq!(unmatched, ["stoa_b_sum is not in platform/metrics"]);
}

#[test]
fn a_cycle_through_a_folder_is_reported() {
    let with = |config: &str| {
        let live =
            file("node/src/live/pull.rs", "use crate::{\n    clock::{a, b},\n    config,\n};");
        cycles::check(&[live, file("node/src/config.rs", config)])
    };
    assert_eq!(with("use crate::live::Access;"), ["node: cycle live -> config -> live"]);
    assert!(with("/// See [`crate::live`].\nuse crate::{clock::{a, live}};").is_empty());
}

#[test]
fn a_test_file_or_a_crate_of_no_part_is_reported_and_so_is_an_entry_without_a_file() {
    let table = [Part { name: "rooms", sources: &["rooms/"], scenarios: &["e2e/room."] }];
    let mut graph = graph(&[("rooms-control", &[]), ("fuzz", &[])]);
    graph.members.insert("fuzz".into(), "tests/fuzz".into());
    let broken = |paths: &[&str]| {
        let files: Vec<File> = paths.iter().map(|path| file(path, "")).collect();
        parts::check(&table, &graph, &files).join("\n")
    };
    let source = "rooms/control/src/lib.rs";
    let test = "tests/e2e/room.test.mjs";

    assert_eq!(broken(&[source, test, "tests/deploy/helm.test.mjs"]), "");
    assert!(broken(&[source, test, "tests/e2e/rooms.test.mjs"]).contains("belongs to no part"));
    assert!(broken(&[source]).ends_with("names tests/e2e/room., which is gone"));

    let files = [file(source, ""), file(test, "")];
    let crates = parts::check(&table, &self::graph(&[("proto", &[])]), &files);
    assert!(crates[0].starts_with("the crate proto belongs to no part"), "{crates:?}");
}

#[test]
fn a_topic_with_too_many_words_is_reported() {
    let pages = [("docs/chat/a.md", 1_200), ("docs/chat/b.md", 1_201), ("docs/keys.md", 5_000)];
    let pages = pages.map(|(path, count)| file(path, &"word\n".repeat(count)));

    assert_eq!(words::long_topics(&pages), ["docs/chat/b.md has 1201 words, of at most 1200"]);
    assert_eq!(words::total(&pages), 7_401);
}

#[test]
fn a_test_in_no_tier_is_reported_and_so_is_a_first_scenario_that_is_gone() {
    let broken = |path, text| tiers::check(&[], &[file(path, text)]).join("\n");

    for path in ["tests/e2e/a/b.test.mjs", "tests/deploy/a.test.mjs", "web/im/tests/a.test.ts"] {
        assert_eq!(broken(path, ""), "");
    }
    for path in [
        "tests/new/a.test.mjs",
        "tests/e2e/a.test.js",
        "tests/deploy/more/a.test.mjs",
        "tests/sweep/a.test.mjs",
        "web/src/call/a.test.ts",
        "web/src/tests/a.test.tsx",
    ] {
        assert!(broken(path, "").contains("is in no tier"), "{path}");
    }
    assert!(broken("proto/src/id.rs", "    #[ignore = \"slow\"]").ends_with("is in no tier"));
    assert!(
        tiers::check(&["e2e/call"], &[])[0].ends_with("tests/e2e/call.test.mjs, which is gone")
    );
}

#[test]
fn a_crate_needs_the_workspace_hack_for_its_tests_and_for_nothing_else() {
    let advice = ["proto needs workspace-hack in its dev-dependencies alone"];
    assert_eq!(targets::check(&graph(&[("proto", &[])]), &[]), advice);

    let mut graph = graph(&[("proto", &["workspace-hack"])]);
    assert_eq!(targets::check(&graph, &[]), advice);
    graph.normal.clear();
    assert!(targets::check(&graph, &[]).is_empty());
}

#[test]
fn a_test_in_a_target_whose_tests_are_not_compiled_is_reported() {
    let mut graph = graph(&[("node", &["workspace-hack"])]);
    graph.normal.clear();
    graph.roots.extend(["node/src/lib.rs", "node/src/main.rs"].map(String::from));
    graph.untested_roots.insert("node/src/main.rs".into());
    let hidden = |graph: &Graph, path| targets::check(graph, &[file(path, "  #[test]\n")]).len();

    assert_eq!(hidden(&graph, "node/src/main.rs"), 1);
    assert_eq!(hidden(&graph, "node/src/log.rs"), 0);
    graph.untested_roots.insert("node/src/lib.rs".into());
    assert_eq!(hidden(&graph, "node/src/log.rs"), 1);
    assert_eq!(hidden(&graph, "node/tests/it/main.rs"), 0);
}

#[test]
fn only_libraries_with_a_block_of_code_in_their_documentation_have_doctests() {
    let mut graph = graph(&[("node", &["gateway", "proto"])]);
    graph.roots.extend(["node/gateway/src/lib.rs", "proto/src/lib.rs"].map(String::from));
    let files = [
        file("proto/src/time.rs", "    /// ```\n    /// now();\n    /// ```\n"),
        file("node/gateway/src/lib.rs", "//! ```text\n//! ```\nconst FENCE: &str = \"```\";\n"),
        file("node/src/main.rs", "//! ```\n"),
    ];
    assert_eq!(targets::crates_with_doctests(&graph, &files), BTreeSet::from(["proto".into()]));
}
