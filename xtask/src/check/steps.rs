//! The steps, their order, and what each step of CI does.

use std::process::Command;

use anyhow::Result;

use super::{
    before_release::{arm64, deploy, script, swift, thorough, upgrade},
    queue::{Feed, Job, Load},
    quiet,
    results::Results,
    rust,
    scenarios::{self, SOLO_FOLDER},
    scope::Scope,
};
use crate::{
    changed::Selection,
    code_size, features, lint, needs,
    run::{command, fmt, idly, npm, say, target},
    tidy::{self, File},
    up,
};

/// One step of a run.
#[derive(Clone, Copy)]
pub(super) struct Step {
    pub(super) name: &'static str,
    pub(super) when: When,
    /// Whether the later stages are useless if it fails.
    pub(super) is_needed: bool,
    pub(super) work: Work,
}

/// Which runs have a step. With `--changed`, the function says whether there is anything to do.
#[derive(Clone, Copy)]
pub(super) enum When {
    /// All.
    Always(fn(&Selection) -> bool),
    /// All but the first tier.
    Ci(fn(&Selection) -> bool),
    /// `--changed` and `--all`.
    Change(fn(&Selection) -> bool),
    /// Only `--all`.
    Release,
}

/// What a step does.
#[derive(Clone, Copy)]
pub(super) enum Work {
    /// It runs by itself, with its output shown.
    Alone(fn(&Scope, &mut Results) -> Result<()>),
    /// It hands jobs to the queue, beside the other steps of its stage.
    Queued(Stage, fn(&Scope, &Feed) -> Result<()>),
}

/// The steps of a stage run side by side, and the next stage begins when all have ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// What can be compiled while the distribution's packages are being installed.
    Prepare,
    /// What needs those packages to compile.
    Mixer,
    Test,
    /// What would keep cargo's lock while the tests wait to be compiled.
    Rustdoc,
    /// What needs the processors to itself, so that nothing may be compiled meanwhile.
    Solo,
    Extended,
}

const E2E_FOLDER: &str = "tests/e2e/";
/// The scenarios that need the packed chat SDKs.
const SDK_FOLDER: &str = "tests/e2e/sdk/";
/// The scenarios that need the packages of `tests/apps`. All of them are extended.
const APPS_FOLDER: &str = "tests/solo/apps/";

/// Every step in order.
pub(super) const STEPS: &[Step] = {
    use Stage::{Extended, Mixer, Prepare, Rustdoc, Solo, Test};
    use When::{Always, Change, Ci, Release};
    &[
        alone("tidy", Always(|_| true), |_, _| tidy::tidy()),
        alone("features", Change(|it| it.has_step("features")), |_, _| features::check()),
        alone("install", Always(|_| true), |scope, _| announce_installation(scope)).needed(),
        queued("install", Always(|_| true), Prepare, install).needed(),
        queued("build", Always(needs_programs), Prepare, rust::programs).needed(),
        queued("build", Always(needs_programs), Mixer, rust::mixer).needed(),
        queued("size", Ci(needs_programs), Test, |_, _| code_size::check()),
        queued("released", Ci(|it| it.has_step("released")), Test, released),
        queued("fmt", Ci(|_| true), Test, formatting),
        queued("lint", Ci(|_| true), Test, linters),
        queued("web", Ci(|it| it.has_step("web")), Test, web),
        queued("unit", Always(has_crates), Test, rust::tests),
        queued("sdk", Ci(|it| has_files(it, SDK_FOLDER)), Test, sdk),
        queued("e2e", Always(|it| has_files(it, E2E_FOLDER)), Test, e2e),
        queued("clippy", Ci(has_crates), Test, rust::clippy),
        queued("doc", Change(|it| !it.touched_crates().is_empty()), Rustdoc, rust::rustdoc),
        queued("solo", Always(|it| has_files(it, SOLO_FOLDER)), Solo, solo),
        queued("extended", Release, Extended, extended),
        alone("thorough", Release, |_, results| thorough(results)),
        alone("ffmpeg", Release, |_, results| script(results, "ffmpeg")),
        alone("upgrade", Release, |_, results| upgrade(results)),
        alone("deploy", Release, |_, results| deploy(results)),
        alone("swift", Release, |_, results| swift(results)),
        alone("arm64", Release, |_, results| arm64(results)),
        alone("models", Release, |_, results| script(results, "models")),
    ]
};

const fn alone(
    name: &'static str,
    when: When,
    work: fn(&Scope, &mut Results) -> Result<()>,
) -> Step {
    Step { name, when, is_needed: false, work: Work::Alone(work) }
}

const fn queued(
    name: &'static str,
    when: When,
    stage: Stage,
    produce: fn(&Scope, &Feed) -> Result<()>,
) -> Step {
    Step { name, when, is_needed: false, work: Work::Queued(stage, produce) }
}

impl Step {
    const fn needed(self) -> Self {
        Self { is_needed: true, ..self }
    }
}

fn has_crates(selection: &Selection) -> bool {
    !selection.crates.is_empty()
}

fn has_files(selection: &Selection, folder: &str) -> bool {
    selection.scenario_files.iter().any(|path| path.starts_with(folder))
}

fn needs_programs(selection: &Selection) -> bool {
    !selection.scenario_files.is_empty() || selection.has_step("released")
}

/// Says what is missing, and makes sure of the rights to install it before anything takes long.
fn announce_installation(scope: &Scope) -> Result<()> {
    let plan = needs::plan_of_tests(scope.is_first_tier());
    plan.announce();
    plan.obtain_rights()
}

/// Installs what is missing, with the installers' output in a log file.
fn install(scope: &Scope, feed: &Feed) -> Result<()> {
    if needs::plan_of_tests(scope.is_first_tier()).is_empty() {
        return Ok(());
    }

    let mut install = xtask(&["install"]);
    install.args(scope.is_first_tier().then_some("--first-tier"));
    let done = run_beside(feed, "install", &install);
    say(if done.is_ok() {
        "all is installed"
    } else {
        "== INSTALLING FAILED, so no test will run. The build goes on for the next try; Ctrl-C stops it."
    });
    done
}

/// Data and programs of released versions go on working.
fn released(_: &Scope, feed: &Feed) -> Result<()> {
    let mut checks = command("tests/released/run.sh", &[&up::stoa(false)]);
    // Beside other jobs, its waits may take long.
    checks.env("PATIENCE_S", "300");
    feed.add(Job { title: "tests/released".into(), load: Load::Busy, command: checks });
    Ok(())
}

fn formatting(_: &Scope, feed: &Feed) -> Result<()> {
    feed.add(check("rustfmt", fmt(true)));
    feed.add(check("biome format", lint::script_formatter(true)));
    Ok(())
}

fn linters(_: &Scope, feed: &Feed) -> Result<()> {
    lint::linters()?.into_iter().for_each(|(title, linter)| feed.add(check(title, linter)));
    lint::check_exemptions()
}

fn web(_: &Scope, feed: &Feed) -> Result<()> {
    feed.add(check("types of the pages", npm("web", &["run", "check"])));
    feed.add(check("bundles of the pages", npm("web", &["run", "build", "--", "--check"])));
    feed.add(check("tests of the pages", npm("web", &["test"])));
    Ok(())
}

fn check(title: &str, command: Command) -> Job {
    Job { title: title.to_owned(), load: Load::Busy, command }
}

/// Packs the chat SDKs with the library that `build` has made, and then runs their scenarios.
fn sdk(scope: &Scope, feed: &Feed) -> Result<()> {
    let files = files_of("sdk", scope)?;
    feed.expect(files.len());
    run_beside(feed, "sdk", &idly(&pack_sdks()))?;
    add_files(&files, scope, feed);
    Ok(())
}

fn pack_sdks() -> Command {
    xtask(&["adapters", &target().join("debug").to_string_lossy()])
}

fn e2e(scope: &Scope, feed: &Feed) -> Result<()> {
    add_files(&files_of("e2e", scope)?, scope, feed);
    Ok(())
}

fn solo(scope: &Scope, feed: &Feed) -> Result<()> {
    if matches!(scope, Scope::Changed(selection) if has_files(selection, APPS_FOLDER)) {
        needs::npm_packages("tests/apps")?;
    }
    add_files(&files_of("solo", scope)?, scope, feed);
    Ok(())
}

/// Runs the files that have extended scenarios, with those.
fn extended(scope: &Scope, feed: &Feed) -> Result<()> {
    needs::npm_packages("tests/apps")?;
    run_beside(feed, "sdk", &pack_sdks())?;

    let files = scope.scenario_files()?.into_iter().filter(scenarios::has_extended);
    files.for_each(|file| feed.add(scenarios::job(&file, true)));
    Ok(())
}

fn files_of(step: &str, scope: &Scope) -> Result<Vec<File>> {
    let mut files = scope.scenario_files()?;
    files.retain(|file| step_of(&file.path) == Some(step));
    Ok(files)
}

/// The step of CI that runs a file of scenarios.
pub(super) fn step_of(path: &str) -> Option<&'static str> {
    let steps = [(SDK_FOLDER, "sdk"), (E2E_FOLDER, "e2e"), (SOLO_FOLDER, "solo")];
    steps.into_iter().find(|(folder, _)| path.starts_with(folder)).map(|(_, step)| step)
}

fn add_files(files: &[File], scope: &Scope, feed: &Feed) {
    let with_extended = matches!(scope, Scope::Changed(_));
    files.iter().for_each(|file| feed.add(scenarios::job(file, with_extended)));
}

/// Runs a command outside the queue, for a row of the summary. Shows its output if it fails.
pub(super) fn run_beside(feed: &Feed, row: &'static str, command: &Command) -> Result<()> {
    let run = quiet::run(row, command);
    feed.charge(row, run.cpu_s);
    run.done.inspect_err(|_| say(&run.printed))
}

/// Another task of this program.
fn xtask(args: &[&str]) -> Command {
    command(&target().join("debug/xtask").to_string_lossy(), args)
}
