//! What a change needs tested: `cargo xtask test --changed`.
//!
//! - [`usage`]: which scenarios use a helper, an example or a page of the manual
//! - [`selection`]: the choice, with its reasons

mod selection;
#[cfg(test)]
mod tests;
mod usage;

use std::collections::BTreeSet;

use anyhow::{Context, Result, bail};

pub(crate) use self::selection::Selection;
use crate::{
    parts,
    run::{command, output, say},
    tidy,
};

/// Chooses the tests of all that differs from `base`, committed or not, and says what and why.
/// Without a base, that is all that has not been pushed.
///
/// # Errors
///
/// The base is no commit, or a source or a file of scenarios belongs to no part.
pub(crate) fn select(base: Option<&str>) -> Result<Selection> {
    let files = tidy::files()?;
    let graph = tidy::graph()?;
    let unassigned = tidy::parts::check(parts::PARTS, &graph, &files);
    if !unassigned.is_empty() {
        bail!("the tests of a change cannot be chosen:\n{}", unassigned.join("\n"));
    }

    let exists = |name: &&str| git(&["rev-parse", "--verify", name]).is_ok();
    let pushed = || ["@{upstream}", "origin/HEAD"].into_iter().find(exists);
    let base = base.or_else(pushed).unwrap_or("HEAD");
    let commit = git(&["merge-base", "--end-of-options", base, "HEAD"])
        .with_context(|| format!("{base} is no commit of this history"))?;
    let commit = commit.trim();
    let changed = changed_paths(commit)?;

    let short = commit.get(..8).unwrap_or(commit);
    say(&format!("== files that differ from {base} ({short}): {}", changed.len()));
    if changed.is_empty() {
        say("to test what is committed, name a base, as in `--changed main`");
    }
    let selection = Selection::new(&changed, parts::PARTS, &graph, &files);
    selection.explanation().iter().for_each(|line| say(line));
    Ok(selection)
}

/// A moved file counts with both of its paths.
fn changed_paths(commit: &str) -> Result<BTreeSet<String>> {
    let tracked = git(&["diff", "--name-only", "--no-renames", "-z", commit])?;
    let untracked = git(&["ls-files", "--others", "--exclude-standard", "-z"])?;
    let paths = tracked.split('\0').chain(untracked.split('\0'));
    Ok(paths.filter(|path| !path.is_empty()).map(String::from).collect())
}

fn git(args: &[&str]) -> Result<String> {
    output(&mut command("git", args))
}
