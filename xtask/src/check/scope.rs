//! Which of its tests each step runs.

use std::{collections::BTreeSet, str::FromStr};

use anyhow::Result;

use crate::{
    changed::Selection,
    parts::is_scenario_file,
    tidy::{self, File, edges::Graph},
    tiers::{self, Tier},
};

/// How much of its kind each step tests.
pub(super) enum Scope {
    /// The first tier, or the rest of CI.
    Tier(Tier),
    /// The rest of CI, with only a share of its files of scenarios.
    Slice(Slice),
    /// Both tiers.
    Workspace,
    /// What a change needs, with its extended scenarios.
    Changed(Box<Selection>),
}

/// One of several equal shares, written as `2/4`.
#[derive(Clone, Copy)]
pub(super) struct Slice {
    /// From 1 to `count`.
    number: usize,
    count: usize,
}

impl FromStr for Slice {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parse = |(number, count): (&str, &str)| {
            Some(Self { number: number.parse().ok()?, count: count.parse().ok()? })
        };
        let slice = text.split_once('/').and_then(parse);
        let slice = slice.filter(|slice| (1..=slice.count).contains(&slice.number));
        slice.ok_or("write the second of four shares as 2/4")
    }
}

impl Scope {
    /// Whether this is a newcomer's run.
    pub(super) const fn is_first_tier(&self) -> bool {
        matches!(self, Self::Tier(Tier::First))
    }

    /// The names of the crates whose tests run.
    pub(super) fn crates(&self, graph: &Graph) -> BTreeSet<String> {
        let is_chosen = |name: &str, folder: &str| match self {
            Self::Tier(tier) => tiers::of_crate(folder) == *tier,
            Self::Slice(_) => tiers::of_crate(folder) == Tier::Rest,
            Self::Workspace => true,
            Self::Changed(selection) => selection.crates.contains(name),
        };
        let members = graph.members.iter().map(|(id, folder)| (graph.name(id), folder));
        let chosen = members.filter(|(name, folder)| is_chosen(name, folder));
        chosen.map(|(name, _)| name.to_owned()).collect()
    }

    /// The files of scenarios that run.
    ///
    /// # Errors
    ///
    /// Git cannot list the files of the clone.
    pub(super) fn scenario_files(&self) -> Result<Vec<File>> {
        let is_chosen = |path: &str| match self {
            Self::Tier(tier) => tiers::of_script(path) == Some(*tier),
            Self::Slice(_) => tiers::of_script(path) == Some(Tier::Rest),
            Self::Workspace => true,
            Self::Changed(selection) => selection.scenario_files.contains(path),
        };
        let mut files = tidy::files()?;
        files.retain(|file| is_scenario_file(&file.path) && is_chosen(&file.path));

        // Neighbours take about as long as each other, so they are dealt out in turn.
        let Self::Slice(Slice { number, count }) = *self else { return Ok(files) };
        Ok(files.into_iter().skip(number - 1).step_by(count).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::{Scope, Slice, Tier, tidy};

    #[test]
    fn a_slice_is_one_of_its_count() {
        assert!("4/4".parse::<Slice>().is_ok());
        for wrong in ["0/4", "5/4", "0/0", "2", "a/b"] {
            assert!(wrong.parse::<Slice>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn the_two_tiers_of_ci_have_every_crate_and_file_once() {
        let graph = tidy::graph().unwrap();
        let tests_of = |scopes: &[Scope]| {
            let mut names = Vec::new();
            for scope in scopes {
                names.extend(scope.crates(&graph));
                names.extend(scope.scenario_files().unwrap().into_iter().map(|file| file.path));
            }
            names.sort();
            names
        };

        let tiers = [Scope::Tier(Tier::First), Scope::Tier(Tier::Rest)];
        assert_eq!(tests_of(&tiers), tests_of(&[Scope::Workspace]));
    }
}
