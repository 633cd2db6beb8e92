//! Line lints: white space, width, left-over work, sleeps in tests.

use super::{File, budget::is_test};

/// The only files of tests that may know of time passing: how they wait for a condition.
const WAITS: &[&str] =
    &["node/tests/it/harness/time.rs", "tests/harness/wait.mjs", "tests/python/wait.py"];
/// This rule names what it looks for.
const SELF: &str = "xtask/src/tidy/";

/// Columns of a comment in Rust, as of its code.
const RUST_COMMENT_COLUMNS_MAX: usize = 100;
/// Columns of other comments and of Markdown.
const PROSE_COLUMNS_MAX: usize = 120;
/// Columns of a Markdown table's row or of an example, which cannot be wrapped.
const ROW_COLUMNS_MAX: usize = 160;

/// Lines that break a rule of text.
pub(crate) fn check(files: &[File]) -> Vec<String> {
    let mut broken = Vec::new();
    for file in files.iter().filter(|file| !file.path.starts_with(SELF) && !is_recorded(&file.path))
    {
        let Some(text) = &file.text else { continue };
        let is_paused = runs_on_a_paused_clock(text);
        for (number, line) in text.lines().enumerate() {
            let faults = line_rules(&file.path, line, is_paused);
            broken.extend(
                faults.iter().map(|faults| format!("{}:{}: {faults}", file.path, number + 1)),
            );
        }
        if !text.is_empty() && !text.ends_with('\n') {
            broken.push(format!("{}: the last line has no end", file.path));
        }
    }
    broken
}

/// On a paused clock a sleep waits for nothing: it is how a stand-in is slow.
fn runs_on_a_paused_clock(text: &str) -> bool {
    let paused = text.matches("#[tokio::test(start_paused = true)]").count();
    paused > 0 && paused == text.matches("#[tokio::test").count()
}

fn line_rules(path: &str, line: &str, is_paused: bool) -> Vec<&'static str> {
    let mut faults = Vec::new();
    if line.ends_with([' ', '\t', '\r']) {
        faults.push("trailing space");
    }
    if columns_max(path, line).is_some_and(|max| line.chars().count() > max) {
        faults.push("too wide for an editor: wrap it");
    }
    if is_code(path) && ["TODO", "FIXME", "XXX"].iter().any(|mark| has_word(line, mark)) {
        faults.push("left-over work: do it or file an issue");
    }
    let tests = is_test(path) || path.starts_with("tests/");
    if tests && is_code(path) && !is_paused && !WAITS.contains(&path) && sleeps(line) {
        faults.push("a test waits for a condition, never for a time");
    }
    if path.ends_with("package-lock.json") && line.contains("\"resolved\":") {
        faults.push("lock files name no addresses: install with omit-lockfile-registry-resolved");
    }
    faults
}

/// The limit for a line of prose; `None`: it is code.
fn columns_max(path: &str, line: &str) -> Option<usize> {
    let starts = |marks: &[&str]| marks.iter().any(|mark| line.trim_start().starts_with(mark));
    match path.rsplit_once('.')?.1 {
        "md" if starts(&["|"]) || line.starts_with("    ") => Some(ROW_COLUMNS_MAX),
        "md" => Some(PROSE_COLUMNS_MAX),
        "rs" | "proto" if starts(&["//"]) => Some(RUST_COMMENT_COLUMNS_MAX),
        "ts" | "tsx" | "mjs" if starts(&["//", "/*", "* "]) => Some(PROSE_COLUMNS_MAX),
        "toml" | "py" | "sh" if starts(&["#"]) => Some(PROSE_COLUMNS_MAX),
        _ => None,
    }
}

fn sleeps(line: &str) -> bool {
    ["sleep(", "setTimeout(", "wait_for_timeout", "waitForTimeout"]
        .iter()
        .any(|call| line.contains(call))
}

fn is_code(path: &str) -> bool {
    [".rs", ".ts", ".mjs", ".js", ".py", ".toml", ".sh", ".html", ".css"]
        .iter()
        .any(|end| path.ends_with(end))
}

/// Inputs of fuzz targets, and the programs and data of released versions, stay as they were.
fn is_recorded(path: &str) -> bool {
    path.starts_with("tests/fuzz/corpus/") || path.starts_with("tests/released/")
}

fn has_word(line: &str, word: &str) -> bool {
    line.match_indices(word).any(|(at, _)| {
        let edge = |c: Option<char>| c.is_none_or(|c| !c.is_alphanumeric() && c != '_');
        let before = line.get(..at).and_then(|text| text.chars().next_back());
        let after = line.get(at + word.len()..).and_then(|text| text.chars().next());
        edge(before) && edge(after)
    })
}
