//! Dependency cycles between the modules of a crate, as the paths in their files show them.
//!
//! A module and its own children may use each other. So a path counts as an edge between two
//! *siblings*: the modules of one parent that hold its two ends. A use of `plan::picture` in
//! `plan::erase::patch` leads from `plan::erase` to `plan::picture`.
//!
//! In the [`STRICT`] crates no siblings form a cycle, at any depth, and a name that a parent
//! re-exports counts as its child's. In the others, only a top-level folder must be in none, and
//! the names that the crate's root exports count as the root's.
//!
//! A call of a method is no path, so it is not seen.

use std::collections::{BTreeMap, BTreeSet};

use super::{File, budget::is_test};

/// The crates without any cycle. Add one when its last cycle is broken.
const STRICT: [&str; 7] = [
    "cluster/admin",
    "cluster/store",
    "media/library",
    "media/model",
    "media/sandbox",
    "media/speech",
    "media/steps",
];

/// The segments of a path from the crate's root.
type Path<'a> = Vec<&'a str>;
/// The modules of a crate, each with the paths that its file names.
type Modules<'a> = BTreeMap<Path<'a>, Vec<Path<'a>>>;
/// The siblings that each module uses, itself or by its children.
type Edges<'a> = BTreeMap<&'a [&'a str], BTreeSet<&'a [&'a str]>>;

/// The shortest cycle of each module that is in one, and may not be.
pub(crate) fn check(files: &[File]) -> Vec<String> {
    let mut crates: BTreeMap<&str, Modules<'_>> = BTreeMap::new();
    for file in files.iter().filter(|file| !is_test(&file.path)) {
        let source = file.path.strip_suffix(".rs").and_then(|path| path.split_once("/src/"));
        let Some((package, path)) = source else { continue };
        let module: Path<'_> =
            path.split('/').filter(|name| !["lib", "mod"].contains(name)).collect();
        let paths = paths_in(file.without_tests(), &module);
        let modules = crates.entry(package).or_default();
        // A top-level folder counts even if its own file is not among those given.
        modules.entry(module.iter().take(1).copied().collect()).or_default();
        modules.insert(module, paths);
    }

    let mut broken = Vec::new();
    for (package, modules) in &crates {
        let is_strict = STRICT.contains(package);
        // A module with only its tests beside it is still one file.
        let is_top_folder = |module: &[&str]| {
            module.len() == 1 && modules.keys().any(|it| it.len() > 1 && it.starts_with(module))
        };
        let edges = edges(modules, is_strict);
        let checked = edges.keys().filter(|module| is_strict || is_top_folder(module));
        let cycles = checked.filter_map(|module| cycle(&edges, module));
        broken.extend(cycles.map(|cycle| format!("{package}: cycle {cycle}")));
    }
    broken
}

fn edges<'a>(modules: &'a Modules<'a>, follows_exports: bool) -> Edges<'a> {
    let mut edges = Edges::new();
    for (module, paths) in modules {
        for path in paths {
            if let Some((from, to)) = siblings(modules, module, path, follows_exports) {
                edges.entry(from).or_default().insert(to);
            }
        }
    }
    edges
}

/// The siblings that hold `module` and `path`. `None`: one of the two holds the other.
fn siblings<'a>(
    modules: &'a Modules<'a>,
    module: &'a [&'a str],
    path: &'a [&'a str],
    follows_exports: bool,
) -> Option<(&'a [&'a str], &'a [&'a str])> {
    let shared = module.iter().zip(path).take_while(|(one, other)| one == other).count();
    let (from, to) = (module.get(..=shared)?, path.get(..=shared)?);
    if modules.contains_key(to) {
        return Some((from, to));
    }

    // It is an item of their parent, which may have it from a child.
    let (name, parent) = to.split_last().filter(|_| follows_exports)?;
    let is_origin =
        |it: &&Path<'_>| it.len() > to.len() && it.starts_with(parent) && it.last() == Some(name);
    let origin = modules.get(parent)?.iter().filter(|it| !it.starts_with(to)).find(is_origin)?;
    let is_in_child = modules.contains_key(origin.get(..=shared)?);
    is_in_child.then(|| siblings(modules, module, origin, true))?
}

fn cycle(edges: &Edges<'_>, start: &[&str]) -> Option<String> {
    let first = start.join("::");
    let mut paths = vec![(edges.iter().find(|(module, _)| **module == start)?.1, first.clone())];
    let mut seen = BTreeSet::new();
    while !paths.is_empty() {
        for (used, path) in std::mem::take(&mut paths) {
            for next in used {
                if *next == start {
                    return Some(format!("{path} -> {first}"));
                }
                if let Some(used) = edges.get(next).filter(|_| seen.insert(*next)) {
                    paths.push((used, format!("{path} -> {}", next.join("::"))));
                }
            }
        }
    }
    None
}

/// The paths into the crate that the text of `module` names outside comments.
fn paths_in<'a>(text: &'a str, module: &[&'a str]) -> Vec<Path<'a>> {
    let mut paths = Vec::new();
    for keyword in ["crate::", "self::", "super::"] {
        for (at, _) in text.match_indices(keyword) {
            let (before, tree) = text.split_at(at);
            let line = before.rsplit('\n').next().unwrap_or_default();
            if !line.contains("//") && !line.ends_with(|c| is_in_name(c) || c == ':') {
                read_tree(tree, module.to_vec(), &mut paths);
            }
        }
    }
    paths
}

/// Adds the paths of a tree such as `a::{b, c::d}`, which goes on from `path`. Returns the text
/// after it.
fn read_tree<'a>(text: &'a str, mut path: Path<'a>, paths: &mut Vec<Path<'a>>) -> &'a str {
    let text = text.trim_start();
    if let Some(mut rest) = text.strip_prefix('{') {
        loop {
            rest =
                read_tree(rest, path.clone(), paths).trim_start_matches(|c| c != ',' && c != '}');
            match rest.strip_prefix(',') {
                Some(next) => rest = next,
                None => return rest.strip_prefix('}').unwrap_or(rest),
            }
        }
    }

    let (name, rest) = text.split_at(text.find(|c| !is_in_name(c)).unwrap_or(text.len()));
    match name {
        "crate" => path.clear(),
        "super" => path.truncate(path.len().saturating_sub(1)),
        "self" | "" => {}
        _ => path.push(name),
    }
    if let Some(rest) = rest.strip_prefix("::") {
        return read_tree(rest, path, paths);
    }
    paths.push(path);
    rest
}

fn is_in_name(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

#[cfg(test)]
mod tests {
    use super::{File, check};

    fn cycles(package: &str, files: &[(&str, &str)]) -> Vec<String> {
        let file = |(path, text): &(&str, &str)| File {
            path: format!("{package}/src/{path}"),
            text: Some((*text).to_owned()),
        };
        check(&files.iter().map(file).collect::<Vec<_>>())
    }

    #[test]
    fn two_files_of_a_folder_may_use_each_other_only_outside_the_strict_crates() {
        let files = [
            ("plan/a.rs", "use super::{b::{self, B as Other}, c};"),
            ("plan/b.rs", "fn f() { crate::plan::a::g::<u8>() }"),
        ];
        assert_eq!(
            cycles("media/steps", &files),
            [
                "media/steps: cycle plan::a -> plan::b -> plan::a",
                "media/steps: cycle plan::b -> plan::a -> plan::b"
            ]
        );
        assert!(cycles("media/compat", &files).is_empty());
    }

    #[test]
    fn a_name_that_a_parent_exports_counts_as_that_of_its_child() {
        let with_root = |root| {
            let files = [("lib.rs", root), ("a.rs", "use crate::B;"), ("b.rs", "use crate::a::A;")];
            cycles("cluster/store", &files).len()
        };
        assert_eq!(with_root("pub use self::{a::A, b::B};"), 2);
        assert_eq!(with_root("pub use self::a::A;\npub struct B;"), 0);
    }

    #[test]
    fn a_module_and_its_children_may_use_each_other() {
        let files = [
            ("api/mod.rs", "use self::nodes::endpoints;"),
            ("api/nodes.rs", "use super::AdminApi;"),
        ];
        assert!(cycles("cluster/admin", &files).is_empty());
    }
}
