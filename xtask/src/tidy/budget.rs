//! Sizes of files: what is larger than a budget is split, not excused. Clippy counts the lines of
//! functions.
//!
//! There is no limit on the fields of a struct or the files of a folder: both had types and modules
//! cut by number, not by meaning.

use super::File;

/// Lines of code in a source file, its tests aside, above which it should be split.
pub(crate) const FILE_LINES_SOFT: usize = 500;
/// Lines of code in a source file, its tests aside.
pub(crate) const FILE_LINES_MAX: usize = 800;

const SOURCES: &[&str] = &[".rs", ".ts", ".mjs", ".js", ".py", ".css"];
/// Generated, and not for reading.
const PAGE_TYPES: &str = "web/src/schemas.d.ts";

/// Files above the hard budget.
pub(crate) fn files(files: &[File]) -> Vec<String> {
    longer_than(files, FILE_LINES_MAX)
}

/// Files above the soft budget and below the hard one.
pub(crate) fn long_files(files: &[File]) -> Vec<String> {
    let hard = longer_than(files, FILE_LINES_MAX);
    longer_than(files, FILE_LINES_SOFT).into_iter().filter(|file| !hard.contains(file)).collect()
}

fn longer_than(files: &[File], max: usize) -> Vec<String> {
    let sources = files.iter().filter(|file| is_source(&file.path) && !is_test(&file.path));
    let lines = sources.map(|file| (file, lines(&file.path, file.without_tests())));
    let long = lines.filter(|(_, lines)| *lines > max);
    long.map(|(file, lines)| format!("{} has {lines} lines of code without tests", file.path))
        .collect()
}

/// Blank lines and comments help the reader, and do not count.
fn lines(path: &str, source: &str) -> usize {
    let comments: &[&str] = if path.ends_with(".py") { &["#"] } else { &["//", "/*", "* ", "*/"] };
    let is_code =
        |line: &&str| !line.is_empty() && !comments.iter().any(|mark| line.starts_with(mark));

    source.lines().map(str::trim_start).filter(is_code).count()
}

fn is_source(path: &str) -> bool {
    path != PAGE_TYPES && SOURCES.iter().any(|ending| path.ends_with(ending))
}

/// Tests, benchmarks and fuzz targets are read one at a time: their length is no burden.
pub(crate) fn is_test(path: &str) -> bool {
    let parts: Vec<&str> = path.split('/').collect();
    parts.iter().any(|part| matches!(*part, "tests" | "benches"))
        || path.ends_with("/tests.rs")
        || path.contains(".test.")
}
