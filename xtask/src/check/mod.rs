//! `cargo xtask test`: chooses the steps of a [tier](crate::tiers) or of a change, and runs them.
//! There is no second definition: CI runs this.
//!
//! - [`scope`]: which crates and files of scenarios are tested
//! - [`steps`]: the order of the steps, and what those of CI do; [`before_release`] has the others
//! - [`queue`]: runs the steps' jobs side by side, each by [`quiet`]
//! - [`rust`], [`scenarios`]: Rust's programs and tests, and end-to-end files, as jobs
//! - [`results`]: what a step has counted, with its [`failures`]
//! - [`summary`]: the end of a run, which says where its minutes went

mod before_release;
mod failures;
mod queue;
mod quiet;
mod results;
mod rust;
mod scenarios;
mod scope;
mod steps;
mod summary;

use anyhow::{Result, bail};
use clap::Args;

use self::{
    queue::Producer,
    scope::{Scope, Slice},
    steps::{STEPS, Step, When, Work},
    summary::Summary,
};
use crate::{
    changed,
    needs::For,
    obstacles::obstacles,
    run::{now, say},
    tiers::{FIRST_BUDGET, REST_BUDGET, Tier},
};

/// What to test. Without options, that is the first tier.
#[derive(Args, Default)]
pub(crate) struct Options {
    /// Runs what CI runs after the first tier.
    #[arg(long, conflicts_with_all = ["changed", "all"])]
    rest: bool,
    /// Runs all that CI runs, and then what precedes a release. It takes hours.
    #[arg(long)]
    all: bool,
    /// Tests only what differs from the commit BASE [default: upstream, `origin/HEAD` or `HEAD`]:
    /// the touched crates and their users, and all scenarios of the touched parts.
    #[arg(long, value_name = "BASE", conflicts_with = "all")]
    changed: Option<Option<String>>,
    /// Says which steps would run, with `--changed` also what they choose and why, and runs
    /// nothing.
    #[arg(long)]
    list: bool,
    /// Runs only the steps with these names, for both tiers of CI.
    #[arg(long, value_delimiter = ',')]
    only: Vec<String>,
    /// With `--rest`, runs only the Kth of N shares of the files of scenarios.
    #[arg(long, value_name = "K/N", requires = "rest", conflicts_with_all = ["changed", "all"])]
    slice: Option<Slice>,
}

/// Runs the two tiers of CI, one after the other.
///
/// # Errors
///
/// A step failed.
pub(crate) fn ci() -> Result<()> {
    check(&Options::default())?;
    check(&Options { rest: true, ..Options::default() })
}

/// Runs the chosen steps, and closes with how many tests passed and failed.
///
/// # Errors
///
/// A step failed, or a name is unknown.
pub(crate) fn check(options: &Options) -> Result<()> {
    let Options { list, only, .. } = options;
    if let Some(unknown) = only.iter().find(|name| STEPS.iter().all(|step| step.name != **name)) {
        bail!("there is no step {unknown}; the steps are {}", names(STEPS));
    }
    let scope = options.scope()?;

    let steps: Vec<Step> = STEPS.iter().filter(|step| options.has(step, &scope)).copied().collect();
    say(&format!("steps: {}", names(&steps)));
    if *list {
        return Ok(());
    }

    let budget = match scope {
        Scope::Tier(Tier::First) => Some(&FIRST_BUDGET),
        Scope::Tier(Tier::Rest) if only.is_empty() => Some(&REST_BUDGET),
        _ => None,
    };
    if let Some(budget) = budget {
        say(&format!("On two slow cores, a first run takes up to {} minutes.", budget.total));
    }
    let mut notes = obstacles(purpose(&scope));
    notes.iter().for_each(|line| say(line));

    let mut summary = Summary::start();
    run_steps(&steps, &scope, &mut summary);

    if scope.is_first_tier() {
        notes.push(left_out()?);
    }
    summary.print(budget, &notes)
}

impl Options {
    fn scope(&self) -> Result<Scope> {
        Ok(match &self.changed {
            Some(base) => Scope::Changed(Box::new(changed::select(base.as_deref())?)),
            None if self.rest => self.slice.map_or(Scope::Tier(Tier::Rest), Scope::Slice),
            None if self.all || !self.only.is_empty() => Scope::Workspace,
            None => Scope::Tier(Tier::First),
        })
    }

    fn has(&self, step: &Step, scope: &Scope) -> bool {
        let is_named = self.only.iter().any(|name| name == step.name);
        let is_wanted = is_named || self.only.is_empty();
        match (scope, step.when) {
            (_, When::Release) => is_named || (is_wanted && self.all),
            (
                Scope::Changed(selection),
                When::Always(has_work) | When::Ci(has_work) | When::Change(has_work),
            ) => is_wanted && has_work(selection),
            (_, When::Change(_)) => is_named || (is_wanted && self.all),
            (_, When::Ci(_)) => is_wanted && !scope.is_first_tier(),
            (_, When::Always(_)) => is_wanted,
        }
    }
}

/// The distribution's packages that the steps of a scope need.
const fn purpose(scope: &Scope) -> For {
    if scope.is_first_tier() { For::FirstTests } else { For::Test }
}

fn names(steps: &[Step]) -> String {
    let mut names: Vec<&str> = steps.iter().map(|step| step.name).collect();
    names.dedup();
    names.join(", ")
}

/// Runs the steps in order, and those of one stage side by side.
fn run_steps(steps: &[Step], scope: &Scope, summary: &mut Summary) {
    let share_a_stage = |one: &Step, next: &Step| match (one.work, next.work) {
        (Work::Queued(one, _), Work::Queued(next, _)) => one == next,
        _ => false,
    };

    for stage in steps.chunk_by(share_a_stage) {
        say(&format!("== {}", names(stage)));
        let mut producers: Vec<Producer<'_>> = Vec::new();
        for step in stage {
            let began_at = now();
            match step.work {
                Work::Queued(_, produce) => {
                    producers.push((step.name, Box::new(move |feed| produce(scope, feed))));
                }
                Work::Alone(work) => {
                    let done = work(scope, summary.results(step.name));
                    summary.end_step(step.name, done);
                }
            }
            summary.charge(step.name, began_at.elapsed().as_secs_f64());
        }
        queue::run(producers, summary);

        if stage.iter().any(|step| step.is_needed && summary.has_failed(step.name)) {
            say("== the later steps need what has failed, and do not run");
            return;
        }
    }
}

/// What the first tier has not tested, and how to test that.
fn left_out() -> Result<String> {
    let files = Scope::Tier(Tier::Rest).scenario_files()?.len();
    Ok(format!(
        "This was the first of three tiers of tests. It left out:\n\
         - {files} files of scenarios, the chat SDKs, the pages' own tests, the live origin's, fuzzing, \
         the linters,\n  and the data of earlier releases. `cargo xtask test --rest` runs them, as CI \
         does, in about {} minutes.\n\
         - the extended scenarios, long searches, packages and upgrades. `cargo xtask test --all` runs \
         everything, for hours.",
        REST_BUDGET.total
    ))
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeSet, fs};

    use clap::Parser as _;

    use super::{Options, STEPS, Scope, Tier, names, steps::step_of};
    use crate::{Args, Task, run::at, tidy};

    /// The steps, crates and files that a command tests, after it has installed and built.
    fn work_of(command: &str) -> Vec<String> {
        let Task::Test(options) = Args::parse_from(command.split(' ').skip(1)).task else {
            panic!("{command} runs no tests");
        };
        let scope = options.scope().unwrap();
        let files = scope.scenario_files().unwrap();
        assert!(files.iter().all(|file| step_of(&file.path).is_some()), "a file has no step");

        let mut work = Vec::new();
        for step in STEPS {
            if !options.has(step, &scope) {
                assert!(!step.is_needed, "{command} lacks the step {}", step.name);
                continue;
            }
            match step.name {
                _ if step.is_needed => {}
                "unit" => work.extend(scope.crates(&tidy::graph().unwrap())),
                "sdk" | "e2e" | "solo" => {
                    let paths = files.iter().map(|file| file.path.clone());
                    work.extend(paths.filter(|path| step_of(path) == Some(step.name)));
                }
                name => work.push(format!("the step {name}")),
            }
        }
        work
    }

    #[test]
    fn the_shards_of_the_workflow_have_all_of_both_tiers_once() {
        let tiers = ["cargo xtask test", "cargo xtask test --rest"];
        let mut left: BTreeSet<String> = tiers.into_iter().flat_map(work_of).collect();

        let workflow = fs::read_to_string(at(".github/workflows/ci.yml")).unwrap();
        let shards = workflow.lines().filter_map(|line| line.trim().strip_prefix("- cargo xtask "));
        for work in shards.flat_map(|shard| work_of(&format!("cargo xtask {shard}"))) {
            assert!(left.remove(&work), "{work} is in two shards, or in neither tier");
        }
        assert!(left.is_empty(), "no shard has {left:?}");
    }

    fn steps(options: &Options, scope: &Scope) -> String {
        let chosen = STEPS.iter().filter(|step| options.has(step, scope));
        names(&chosen.copied().collect::<Vec<_>>())
    }

    #[test]
    fn a_newcomer_gets_the_tests_and_ci_gets_the_linters_and_the_releases_too() {
        let of_tier = |tier| steps(&Options::default(), &Scope::Tier(tier));
        assert_eq!(of_tier(Tier::First), "tidy, install, build, unit, e2e, solo");
        assert_eq!(
            of_tier(Tier::Rest),
            "tidy, install, build, size, released, fmt, lint, web, unit, sdk, e2e, clippy, solo"
        );
    }

    #[test]
    fn all_has_every_step_and_only_has_those_that_it_names() {
        let all = Options { all: true, ..Options::default() };
        assert_eq!(steps(&all, &Scope::Workspace), names(STEPS));

        let only = Options { only: vec!["deploy".into(), "build".into()], ..Options::default() };
        assert_eq!(steps(&only, &Scope::Workspace), "build, deploy");
    }
}
