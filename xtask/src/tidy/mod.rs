//! Repository lints. Each rule takes data and returns what breaks it, so that each
//! can be shown to fail.
//!
//! - [`layers`]: the order of the folders, and which crates must not reach which
//! - [`edges`]: the graph of dependencies, and the accepted licences
//! - [`links`]: links between pages, and the manual's contents
//! - [`budget`]: sizes of files (clippy counts lines of functions and arguments)
//! - [`words`]: the length of the manual
//! - [`text`]: trailing spaces, long lines, left-over work, sleeps in tests, addresses in lock
//!   files
//! - [`cycles`]: module cycles across folders
//! - [`names`]: metrics and standard terms
//! - [`findings`]: warnings of the log that the health would not show, and the findings' links
//! - [`levels`]: feature levels where a rule should be asked for, and gates below the floor
//! - [`dead`]: Rust files that no module names
//! - [`rebuilds`]: how many crates an edit of a domain recompiles
//! - [`doc_comments`]: public items without documentation
//! - [`parts`]: tests and crates that `test --changed` would forget
//! - [`tiers`]: tests that no command would run
//! - [`spawns`]: tasks that would each compile Tokio's machinery again
//! - [`targets`]: the settings of crates that keep builds small

mod budget;
mod cycles;
mod dead;
mod doc_comments;
pub(crate) mod edges;
mod findings;
mod layers;
mod levels;
mod links;
mod names;
pub(crate) mod parts;
mod rebuilds;
mod spawns;
pub(crate) mod targets;
mod text;
mod tiers;
mod words;

#[cfg(test)]
mod tests;

use std::{fs, path::Path};

use anyhow::{Context, Result, bail};
use platform_metrics::Metric;

use crate::{
    parts::PARTS,
    reference,
    run::{at, cargo, command, output, root, say},
    tiers::FIRST_SCENARIOS,
};

/// The bundler's output, which nobody edits.
const BUILT_PAGES: &str = "node/gateway/pages/";

/// A file of the clone.
#[derive(Clone, Debug)]
pub(crate) struct File {
    /// Path from the root, with `/`.
    pub(crate) path: String,
    /// What it holds; `None`: not text.
    pub(crate) text: Option<String>,
}

impl File {
    /// The text up to the module of tests at its end.
    fn without_tests(&self) -> &str {
        let text = self.text.as_deref().unwrap_or_default();
        text.split_once("\n#[cfg(test)]\nmod tests {").map_or(text, |(source, _)| source)
    }
}

/// Checks every rule.
pub(crate) fn tidy() -> Result<()> {
    let files = files()?;
    let graph = graph()?;
    let deny = fs::read_to_string(at("deny.toml")).context("cannot read deny.toml")?;
    let mut broken = Vec::new();
    broken.extend(layers::against_order(&graph, layers::ORDER));
    broken.extend(layers::misnamed(&graph));
    broken.extend(layers::unmapped(&files, "ARCHITECTURE.md"));
    broken.extend(edges::reaching(&graph, layers::PURE, layers::IMPURE));
    broken.extend(edges::reaching(&graph, layers::RAFT, layers::STATE));
    broken.extend(edges::reaching(&graph, layers::BESIDE_CHAT, layers::CHAT));
    broken.extend(edges::reaching(&graph, layers::GATEWAY, layers::PRODUCTS));
    broken.extend(edges::unlicensed(&graph, &edges::strings_of(&deny, "allow")));
    broken.extend(edges::banned(&graph, &edges::strings_of(&deny, "deny")));
    broken.extend(targets::check(&graph, &files));
    broken.extend(parts::check(PARTS, &graph, &files));
    broken.extend(tiers::check(FIRST_SCENARIOS, &files));
    broken.extend(budget::files(&files));
    broken.extend(words::long_topics(&files));
    broken.extend(rebuilds::over_budget(&graph, rebuilds::FOLDER, rebuilds::BUDGETS));
    broken.extend(cycles::check(&files));
    broken.extend(spawns::direct(&files));
    broken.extend(levels::without_a_rule(&files));
    broken.extend(levels::below_floor(&files));
    broken.extend(findings::check(&files));
    broken.extend(text::check(&files));
    broken.extend(doc_comments::missing(&files));
    broken.extend(links::dangling(&files));
    broken.extend(links::unlisted(&files));
    broken.extend(dead::unreachable(&files, &graph.roots));
    broken.extend(names::missing_terms(&files, names::TERMS));
    broken.extend(names::unmatched_metrics(&files, &Metric::all().map(|one| one.name).collect()));
    broken.extend(stale_page(&files, reference::METRICS_PAGE, &reference::metrics()));
    say(&format!("the manual has {} words", words::total(&files)));
    for advice in budget::long_files(&files) {
        say(&format!("advice: {advice}"));
    }
    for rule in &broken {
        say(&format!("broken: {rule}"));
    }
    if !broken.is_empty() {
        bail!("{} rules broken", broken.len());
    }
    say(&format!("tidy: {} files, {} packages", files.len(), graph.packages.len()));
    Ok(())
}

/// Lists the gates that the next release can delete, when its floor is today's highest level.
pub(crate) fn next_floor() -> Result<()> {
    let files = files()?;
    let table = levels::Table::read(&files).context("cannot read the table of rules")?;
    let gates = table.gates_up_to(u16::MAX, &files);
    for gate in &gates {
        say(gate);
    }
    say(&format!("the next release can delete {} gates", gates.len()));
    Ok(())
}

/// A generated page must be what the code says.
fn stale_page(files: &[File], path: &str, text: &str) -> Option<String> {
    let written = files.iter().find(|file| file.path == path).and_then(|file| file.text.as_deref());
    (written != Some(text)).then(|| format!("{path} is out of date: run `cargo xtask reference`"))
}

/// Every file that is or could be committed.
pub(crate) fn files() -> Result<Vec<File>> {
    let list = ["ls-files", "--cached", "--others", "--exclude-standard", "-z"];
    let list = output(&mut command("git", &list))?;
    let paths = list.split('\0').filter(|path| !path.is_empty() && !path.starts_with(BUILT_PAGES));
    Ok(paths.filter_map(|path| read(root(), path)).collect())
}

/// Reads a file; `None`: it was deleted.
fn read(root: &Path, path: &str) -> Option<File> {
    let bytes = fs::read(root.join(path)).ok()?;
    Some(File { path: path.to_owned(), text: String::from_utf8(bytes).ok() })
}

/// The packages and who depends on whom.
pub(crate) fn graph() -> Result<edges::Graph> {
    graph_with("--all-features")
}

/// The same for this machine alone, for which cargo downloads no libraries of other systems.
pub(crate) fn host_graph() -> Result<edges::Graph> {
    graph_with("--filter-platform=host-tuple")
}

fn graph_with(choice: &str) -> Result<edges::Graph> {
    let json = output(&mut cargo(&["metadata", "--format-version=1", "--locked", choice]))?;
    let metadata =
        serde_json::from_str(&json).context("cannot read the answer of cargo metadata")?;
    Ok(edges::Graph::new(&metadata, root()))
}
