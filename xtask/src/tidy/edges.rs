//! Dependency lints: what a package reaches, and the accepted licences, held against `cargo
//! metadata`.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use serde::Deserialize;

/// What `cargo metadata` says, as far as it matters here.
#[derive(Deserialize)]
pub(crate) struct Metadata {
    packages: Vec<Package>,
    resolve: Resolve,
    workspace_members: BTreeSet<String>,
}

#[derive(Deserialize)]
struct Package {
    id: String,
    name: String,
    license: Option<String>,
    manifest_path: PathBuf,
    targets: Vec<Target>,
}

#[derive(Deserialize)]
struct Target {
    src_path: String,
    /// Whether cargo compiles its tests.
    test: bool,
}

#[derive(Deserialize)]
struct Resolve {
    nodes: Vec<Node>,
}

#[derive(Deserialize)]
struct Node {
    id: String,
    deps: Vec<Dep>,
}

#[derive(Deserialize)]
struct Dep {
    pkg: String,
    dep_kinds: Vec<Kind>,
}

#[derive(Deserialize)]
struct Kind {
    kind: Option<String>,
}

/// The packages of a build and their edges.
#[derive(Debug, Default)]
pub(crate) struct Graph {
    /// Name and licence of every package by id.
    pub(crate) packages: BTreeMap<String, (String, String)>,
    /// The `Cargo.toml` of every package by id.
    pub(crate) manifests: BTreeMap<String, PathBuf>,
    /// The folder of each package of the workspace by id, from the root of the clone.
    pub(crate) members: BTreeMap<String, String>,
    /// Normal dependencies by id.
    pub(crate) normal: BTreeMap<String, BTreeSet<String>>,
    /// Dependencies of every kind by id.
    pub(crate) all: BTreeMap<String, BTreeSet<String>>,
    /// Paths, from the root of the clone, of the first file of every target of the workspace.
    pub(crate) roots: BTreeSet<String>,
    /// Those of `roots` whose tests are not compiled.
    pub(crate) untested_roots: BTreeSet<String>,
}

impl Graph {
    /// Reads the answer of `cargo metadata`.
    pub(crate) fn new(metadata: &Metadata, root: &Path) -> Self {
        let mut graph = Self::default();
        for package in &metadata.packages {
            let licence = package.license.clone().unwrap_or_default();
            graph.packages.insert(package.id.clone(), (package.name.clone(), licence));
            graph.manifests.insert(package.id.clone(), package.manifest_path.clone());
            if !metadata.workspace_members.contains(&package.id) {
                continue;
            }

            let folder = package.manifest_path.parent().unwrap_or(root);
            let folder = folder.strip_prefix(root).unwrap_or(folder);
            graph.members.insert(package.id.clone(), folder.to_string_lossy().into_owned());

            for target in &package.targets {
                let Ok(path) = Path::new(&target.src_path).strip_prefix(root) else { continue };
                let path = path.to_string_lossy().into_owned();
                if !target.test {
                    graph.untested_roots.insert(path.clone());
                }
                graph.roots.insert(path);
            }
        }
        for node in &metadata.resolve.nodes {
            let normal = |dep: &&Dep| dep.dep_kinds.iter().any(|kind| kind.kind.is_none());
            let ids = node.deps.iter().map(|dep| dep.pkg.clone()).collect();
            graph.all.insert(node.id.clone(), ids);
            let ids = node.deps.iter().filter(normal).map(|dep| dep.pkg.clone()).collect();
            graph.normal.insert(node.id.clone(), ids);
        }
        graph
    }

    /// The name of a package.
    pub(crate) fn name<'a>(&'a self, id: &'a str) -> &'a str {
        self.packages.get(id).map_or(id, |(name, _)| name)
    }

    /// The id and the folder of the workspace's package that has this file.
    pub(crate) fn member_with(&self, path: &str) -> Option<(&str, &str)> {
        let has_file =
            |folder: &str| path.strip_prefix(folder).is_some_and(|it| it.starts_with('/'));
        let around = self.members.iter().filter(|(_, folder)| has_file(folder));
        let (id, folder) = around.max_by_key(|(_, folder)| folder.len())?;
        Some((id, folder))
    }

    /// The workspace's packages whose code or tests are compiled with this package, by id.
    pub(crate) fn users<'a>(&'a self, id: &'a str) -> BTreeSet<&'a str> {
        // A package that only its tests use is not passed on to its own users.
        self.recompiled(id).into_iter().flat_map(|used| self.using(&self.all, used)).collect()
    }

    /// This package, and those of the workspace that link it, by id.
    pub(crate) fn recompiled<'a>(&'a self, id: &'a str) -> BTreeSet<&'a str> {
        let mut linked = BTreeSet::from([id]);
        let mut open = vec![id];
        while let Some(used) = open.pop() {
            open.extend(self.using(&self.normal, used).filter(|user| linked.insert(user)));
        }
        linked
    }

    fn using<'a>(
        &'a self,
        edges: &'a BTreeMap<String, BTreeSet<String>>,
        used: &'a str,
    ) -> impl Iterator<Item = &'a str> {
        let members = self.members.keys().map(String::as_str);
        members.filter(move |id| edges.get(*id).is_some_and(|deps| deps.contains(used)))
    }

    fn members_with_name(&self, name: &str) -> impl Iterator<Item = &String> {
        self.members.keys().filter(move |id| self.name(id) == name)
    }
}

/// Those of `packages` that reach a forbidden one, with the way there, and those that do not exist:
/// a renamed package must not slip out of the rule.
pub(crate) fn reaching(graph: &Graph, packages: &[&str], forbidden: &[&str]) -> Vec<String> {
    let unknown = packages.iter().filter(|name| graph.members_with_name(name).next().is_none());
    let mut broken: Vec<String> =
        unknown.map(|name| format!("a rule names {name}, which is not in the workspace")).collect();

    for start in packages.iter().flat_map(|name| graph.members_with_name(name)) {
        let mut came_from: BTreeMap<&str, &str> = BTreeMap::new();
        let mut open = vec![start.as_str()];
        while let Some(id) = open.pop() {
            for dep in graph.normal.get(id).into_iter().flatten() {
                if dep != start && !came_from.contains_key(dep.as_str()) {
                    came_from.insert(dep, id);
                    open.push(dep);
                }
            }
        }
        for id in came_from.keys().filter(|id| forbidden.contains(&graph.name(id))) {
            let mut way = vec![graph.name(id)];
            let mut at = *id;
            while let Some(from) = came_from.get(at) {
                way.push(graph.name(from));
                at = from;
            }
            way.reverse();
            broken.push(format!("a package reaches what it may not: {}", way.join(" -> ")));
        }
    }
    broken
}

/// Packages from elsewhere whose licence is not on the list. `A OR B` needs one of them, `A AND B`
/// both.
pub(crate) fn unlicensed(graph: &Graph, accepted: &[String]) -> Vec<String> {
    let outside = graph.packages.iter().filter(|(id, _)| !graph.members.contains_key(*id));
    let refused = outside.filter(|(_, (_, licence))| !is_accepted(licence, accepted));
    refused
        .map(|(_, (name, licence))| format!("licence of {name} is not accepted: {licence:?}"))
        .collect()
}

/// Reads a licence expression; parentheses nest at most one deep in practice and are read from the
/// inside out.
fn is_accepted(expression: &str, accepted: &[String]) -> bool {
    if let Some((head, rest)) = expression.rsplit_once('(')
        && let Some((inner, tail)) = rest.split_once(')')
    {
        let inner = if is_accepted(inner, accepted) { "yes" } else { "no" };
        return is_accepted(&format!("{head}{inner}{tail}"), accepted);
    }
    let term = |term: &str| term == "yes" || accepted.iter().any(|licence| licence == term);
    let all = |terms: &str| terms.split(" AND ").all(|t| term(t.trim()));
    // An old spelling of OR.
    expression.replace('/', " OR ").split(" OR ").any(all)
}

/// Packages that are refused by name.
pub(crate) fn banned(graph: &Graph, names: &[String]) -> Vec<String> {
    let all = graph.packages.values().map(|(name, _)| name);
    all.filter(|name| names.contains(name))
        .map(|name| format!("package {name} is refused in deny.toml"))
        .collect()
}

/// The strings of the array `key = [..]` in a TOML text that spreads it over lines, one string a
/// line.
pub(crate) fn strings_of(toml: &str, key: &str) -> Vec<String> {
    let begins = format!("{key} = [");
    let lines = toml.lines().skip_while(|line| *line != begins).skip(1);
    let inside = lines.take_while(|line| *line != "]");
    inside.filter_map(|line| line.split('"').nth(1)).map(String::from).collect()
}
