//! Dependency cycles between the top-level modules of a crate. Sibling files may use each other; a
//! cycle through a folder breaks the rule. Names that the crate's root exports count as the root's.

use std::collections::{BTreeMap, BTreeSet};

use super::{File, budget::is_test};

/// The `src` folder of a crate, and a module in it.
type Module<'a> = (&'a str, &'a str);
type Uses<'a> = BTreeMap<Module<'a>, BTreeSet<&'a str>>;

/// The shortest cycle of each folder that is in one.
pub(crate) fn across_folders(files: &[File]) -> Vec<String> {
    let (mut uses, mut folders) = (Uses::new(), BTreeSet::new());
    for file in files.iter().filter(|file| file.path.ends_with(".rs") && !is_test(&file.path)) {
        let Some((package, path)) = file.path.split_once("/src/") else { continue };
        let module = path.split(['/', '.']).next().unwrap_or_default();
        // A module with its tests beside it is still one file.
        if path.contains('/') && path != format!("{module}/mod.rs") {
            folders.insert((package, module));
        }
        let used = used_modules(file.text.as_deref().unwrap_or_default());
        uses.entry((package, module)).or_default().extend(used.filter(|used| *used != module));
    }
    let report =
        |folder: Module<'_>| Some(format!("{}: cycle {}", folder.0, cycle(&uses, folder)?));
    folders.into_iter().filter_map(report).collect()
}

fn cycle(uses: &Uses<'_>, (package, start): Module<'_>) -> Option<String> {
    let (mut paths, mut seen) = (vec![(start, start.to_owned())], BTreeSet::new());
    while !paths.is_empty() {
        for (module, path) in std::mem::take(&mut paths) {
            for next in uses.get(&(package, module)).into_iter().flatten() {
                if *next == start {
                    return Some(format!("{path} -> {start}"));
                }
                if seen.insert(*next) {
                    paths.push((next, format!("{path} -> {next}")));
                }
            }
        }
    }
    None
}

/// The first segments of the paths from `crate::`, outside comments and tests.
fn used_modules(text: &str) -> impl Iterator<Item = &str> {
    let text = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let paths = text.match_indices("crate::").map(|(at, found)| text.split_at(at + found.len()));
    let is_code = |before: &str| !before.rsplit('\n').next().unwrap_or_default().contains("//");
    paths.filter(move |(before, _)| is_code(before)).flat_map(|(_, path)| first_segments(path))
}

/// Of `a::b`, `a`; of `{a::{b, c}, d}`, `a` and `d`.
fn first_segments(path: &str) -> Vec<&str> {
    let name = |at: usize| {
        let rest = path.get(at..).unwrap_or_default().trim_start();
        rest.split(|c: char| !c.is_alphanumeric() && c != '_').next().unwrap_or_default()
    };
    let (mut names, mut depth) = (vec![name(0)], 0);
    for (at, character) in path.char_indices() {
        depth += i32::from(character == '{') - i32::from(character == '}');
        match (depth, character) {
            (0, _) => break,
            (1, '{' | ',') => names.push(name(at + 1)),
            _ => {}
        }
    }
    names
}
