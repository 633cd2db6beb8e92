//! Which files of scenarios use a file that is no source of the program: a helper that they
//! import, a script that they start, or a page whose examples they run.

use std::collections::BTreeSet;

use crate::{parts::is_scenario_file, tidy::File};

/// The files of scenarios that use `path`, directly or through helpers, or that are that file.
pub(super) fn scenario_files_using<'a>(path: &str, files: &'a [File]) -> BTreeSet<&'a str> {
    let is_script = |file: &&File| {
        file.path.starts_with("tests/")
            && !file.path.starts_with("tests/released/")
            && [".mjs", ".py", ".html"].iter().any(|ending| file.path.ends_with(ending))
    };
    let mut unreached: Vec<&File> = files.iter().filter(is_script).collect();
    let mut reached: Vec<&File> = unreached.extract_if(.., |file| file.path == path).collect();

    let mut open = vec![path];
    while let Some(used) = open.pop() {
        for user in unreached.extract_if(.., |file| uses(file, used)) {
            open.push(&user.path);
            reached.push(user);
        }
    }
    reached
        .into_iter()
        .map(|file| file.path.as_str())
        .filter(|path| is_scenario_file(path))
        .collect()
}

/// Imports are exact. Other paths are often put together from pieces, so a file counts as used if a
/// string names it or its folder, which errs towards running too much.
fn uses(script: &File, used: &str) -> bool {
    let lines = script.text.as_deref().unwrap_or_default().lines();
    let mut code = lines.filter(|line| !is_comment(line));
    code.any(|line| match imported_by(&script.path, line) {
        Some(imported) => imported == used,
        None if script.path.ends_with(".py") => imports_python_module(line, used),
        None => strings(line).any(|string| names(string, used)),
    })
}

fn is_comment(line: &str) -> bool {
    ["//", "/*", "* ", "# "].iter().any(|mark| line.trim_start().starts_with(mark))
}

/// The path that a line of JavaScript imports, if it is a relative import.
fn imported_by(script: &str, line: &str) -> Option<String> {
    let (_, rest) = line.split_once("from \".").or_else(|| line.split_once("import \"."))?;
    let relative = format!(".{}", rest.split_once('"')?.0);

    let mut path: Vec<&str> = script.split('/').collect();
    path.pop();
    for piece in relative.split('/') {
        match piece {
            "." => {}
            ".." => drop(path.pop()),
            name => path.push(name),
        }
    }
    Some(path.join("/"))
}

fn imports_python_module(line: &str, used: &str) -> bool {
    let module = used.rsplit('/').next().and_then(|name| name.strip_suffix(".py"));
    let mut words = line.split_whitespace();
    matches!(words.next(), Some("import" | "from")) && module.is_some() && words.next() == module
}

/// What stands between quotes and placeholders, and some of the code around them.
fn strings(line: &str) -> impl Iterator<Item = &str> {
    line.split(['"', '`', '\'', '}', '$']).skip(1)
}

/// Whether a string is the end of a path, or the end of one of its folders. A folder must be named
/// by two levels, since one is any word.
fn names(string: &str, path: &str) -> bool {
    let string = string.trim_start_matches(['.', '/']).trim_end_matches('/');
    if string.is_empty() {
        return false;
    }

    let path = format!("/{path}");
    let is_file = path.ends_with(&format!("/{string}"));
    is_file || (string.contains('/') && path.contains(&format!("/{string}/")))
}
