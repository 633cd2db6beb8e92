//! The steps, their order, and what each does for the workspace or for a change.

use std::{collections::BTreeSet, process::Command};

use anyhow::Result;

use super::{Scope, results::Results, scenarios, slowest};
use crate::{
    architecture::Architecture,
    changed::Selection,
    code_size,
    cross::{self, emulator},
    features, lint,
    needs::{self, For},
    package,
    parts::is_scenario_file,
    profile::Profile,
    released,
    run::{cargo, command, doc, fmt, node, npm, run, say, target},
    system::Distribution,
    tidy, up,
};

/// One step of a run.
pub(super) struct Step {
    pub(super) name: &'static str,
    pub(super) when: When,
    /// Whether later steps are useless if it fails.
    pub(super) needed: bool,
    pub(super) work: Work,
}

/// Which runs have a step. With `--changed`, the function says whether there is anything to do.
#[derive(Clone, Copy)]
pub(super) enum When {
    /// CI, and all others.
    Always(fn(&Selection) -> bool),
    /// `--changed` and `--all`.
    Change(fn(&Selection) -> bool),
    /// Only `--all`.
    Release,
}

/// What a step does.
#[derive(Clone, Copy)]
pub(super) enum Work {
    /// Something of its own.
    Own(fn(&Scope, &mut Results) -> Result<()>),
    /// A command that may run beside the steps of [`WAITING`].
    Beside(fn(&Scope) -> Command),
}

pub(super) const UNIT: &str = "unit";
/// The step that may run beside [`UNIT`] alone, because the next one needs its files.
pub(super) const SDK: &str = "sdk";
/// The steps whose tests often wait, which leaves time for others. They follow each other.
pub(super) const WAITING: [&str; 2] = [UNIT, "e2e"];

const E2E_FOLDER: &str = "tests/e2e/";
const SOLO_FOLDER: &str = "tests/solo/";

/// Every step in order: the cheap and telling ones first. Nothing runs beside `solo`, whose clients
/// need both cores.
pub(super) const STEPS: &[Step] = &[
    own("install", When::Always(|_| true), |_, _| needs::for_tests()).needed(),
    own("tidy", When::Always(|_| true), |_, _| tidy::tidy()),
    own("fmt", When::Always(|_| true), |_, _| formatting()),
    own("lint", When::Always(|_| true), |_, _| lint::lint()),
    own("features", When::Change(|it| it.has_step("features")), |_, _| features::check()),
    own("web", When::Always(|it| it.has_step("web")), |_, results| web(results)),
    own("build", When::Always(|it| has_crates(it) || needs_programs(it)), build).needed(),
    own("size", When::Always(needs_programs), |_, _| code_size::check()),
    beside(SDK, When::Always(|it| has_files(it, "tests/e2e/sdk/")), |_| adapters()),
    own(UNIT, When::Always(has_crates), unit),
    own("e2e", When::Always(|it| has_files(it, E2E_FOLDER)), e2e),
    own("solo", When::Always(|it| has_files(it, SOLO_FOLDER)), solo),
    beside("released", When::Always(|it| it.has_step("released")), |_| released()),
    own("thorough", When::Release, |_, results| thorough(results)),
    own("ffmpeg", When::Release, |_, results| script(results, "ffmpeg")),
    own("upgrade", When::Release, |_, results| upgrade(results)),
    own("deploy", When::Release, |_, results| deploy(results)),
    own("swift", When::Release, |_, results| swift(results)),
    own("arm64", When::Release, |_, results| arm64(results)),
    own("models", When::Release, |_, results| script(results, "models")),
    beside("clippy", When::Always(has_crates), clippy),
    beside("doc", When::Change(|it| !it.touched_crates().is_empty()), rustdoc),
];

const fn own(name: &'static str, when: When, work: fn(&Scope, &mut Results) -> Result<()>) -> Step {
    Step { name, when, needed: false, work: Work::Own(work) }
}

const fn beside(name: &'static str, when: When, command: fn(&Scope) -> Command) -> Step {
    Step { name, when, needed: false, work: Work::Beside(command) }
}

impl Step {
    const fn needed(self) -> Self {
        Self { needed: true, ..self }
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

impl Scope {
    /// The arguments by which cargo chooses the crates.
    fn packages(&self) -> Vec<String> {
        match self {
            Self::Workspace => vec!["--workspace".to_owned()],
            Self::Changed(selection) => package_arguments(&selection.crates),
        }
    }
}

fn package_arguments(names: &BTreeSet<String>) -> Vec<String> {
    names.iter().map(|name| format!("--package={name}")).collect()
}

/// Checks both languages, the second even if the first fails.
fn formatting() -> Result<()> {
    let rust = run(&mut fmt(true));
    let scripts = lint::format_scripts(true);
    rust.and(scripts)
}

fn web(results: &mut Results) -> Result<()> {
    run(&mut npm("web", &["run", "check"]))?;
    run(&mut npm("web", &["run", "build", "--", "--check"]))?;
    results.run(&mut npm("web", &["test"]))
}

/// Builds the programs and the tests, and says what took the longest. With the examples, the
/// programs get the features of the tests.
fn build(scope: &Scope, results: &mut Results) -> Result<()> {
    let programs = ["build", "--locked", "--workspace", "--lib", "--bins", "--examples"];
    let mut builds = Vec::new();
    match scope {
        Scope::Workspace => builds.push(cargo(&[&programs[..], &["--tests"]].concat())),
        Scope::Changed(selection) => {
            builds.extend(needs_programs(selection).then(|| cargo(&programs)));
            if has_crates(selection) {
                let mut tests = cargo(&["build", "--locked", "--tests"]);
                tests.args(scope.packages());
                builds.push(tests);
            }
        }
    }

    let mut units = Vec::new();
    for mut build in builds {
        run(build.arg("--timings"))?;
        units.extend(slowest::compiled_units(&slowest::page_of_timings())?);
    }
    let graph = tidy::graph()?;
    let is_ours = |name: &str| graph.members.keys().any(|id| graph.name(id) == name);
    results.breakdown = slowest::time_by_kind(&units, is_ours);
    results.durations = slowest::dearest_crates(units);
    Ok(())
}

/// Packs the chat SDKs with the library that [`build`] made.
fn adapters() -> Command {
    let debug = target().join("debug");
    command(&debug.join("xtask").to_string_lossy(), &["adapters", &debug.to_string_lossy()])
}

/// Runs the examples in the documentation, and then the tests. Rustdoc would compile every crate
/// once more to look for examples, so it gets only those that have some.
fn unit(scope: &Scope, results: &mut Results) -> Result<()> {
    let mut documented = tidy::targets::crates_with_doctests(&tidy::graph()?, &tidy::files()?);
    if let Scope::Changed(selection) = scope {
        documented.retain(|name| selection.crates.contains(name));
    }

    let test = |kind| cargo(&["test", "--locked", "--no-fail-fast", kind]);
    let mut outcomes = Vec::new();
    if !documented.is_empty() {
        outcomes.push(results.run(test("--doc").args(package_arguments(&documented))));
    }
    outcomes.push(results.run(test("--tests").args(scope.packages())));
    outcomes.into_iter().collect()
}

fn e2e(scope: &Scope, results: &mut Results) -> Result<()> {
    run_folder(E2E_FOLDER, scope, results)
}

fn solo(scope: &Scope, results: &mut Results) -> Result<()> {
    if matches!(scope, Scope::Changed(selection) if has_files(selection, "tests/solo/apps/")) {
        needs::npm_packages("tests/apps")?;
    }
    run_folder(SOLO_FOLDER, scope, results)
}

fn run_folder(folder: &str, scope: &Scope, results: &mut Results) -> Result<()> {
    let mut paths: Vec<String> = match scope {
        Scope::Workspace => tidy::files()?.into_iter().map(|file| file.path).collect(),
        Scope::Changed(selection) => selection.scenario_files.iter().cloned().collect(),
    };
    paths.retain(|path| path.starts_with(folder) && is_scenario_file(path));
    scenarios::run(&paths, matches!(scope, Scope::Changed(_)), results)
}

fn clippy(scope: &Scope) -> Command {
    let mut clippy = cargo(&["clippy", "--locked", "--all-targets", "--keep-going"]);
    clippy.args(scope.packages()).args(["--", "-Dwarnings"]);
    clippy
}

/// Only the touched crates: what rustdoc finds is nearly always in the comments that were edited.
fn rustdoc(scope: &Scope) -> Command {
    let Scope::Changed(selection) = scope else { return doc() };
    // Cargo gives rustdoc no dev-dependencies, so the crate of features is chosen by name.
    let mut packages = selection.touched_crates();
    packages.insert(tidy::targets::WORKSPACE_HACK.to_owned());

    let mut doc = cargo(&["doc", "--no-deps", "--document-private-items", "--locked"]);
    doc.args(package_arguments(&packages)).env("RUSTDOCFLAGS", "-Dwarnings");
    doc
}

/// Runs a script of `tests/`.
fn script(results: &mut Results, name: &str) -> Result<()> {
    results.run(npm("tests", &["run", name]).env("STOA", up::stoa(false)))
}

/// Data and programs of released versions go on working.
fn released() -> Command {
    let mut checks = command("tests/released/run.sh", &[&up::stoa(false)]);
    // Beside other steps, it may get no processor for a minute.
    checks.env("PATIENCE_S", "300");
    checks
}

/// A cluster of each previous release is upgraded node by node, and back.
fn upgrade(results: &mut Results) -> Result<()> {
    let test = ["--test", "--test-reporter=spec", "tests/released/upgrade.test.mjs"];
    let upgrade_from = |commit| {
        let mut node = node(&test);
        node.env("STOA", up::stoa(false)).env("RELEASE", commit);
        results.run(node.env("RELEASED", released::program(commit)?))
    };
    released::PREVIOUS.map(upgrade_from).into_iter().collect()
}

/// Packages, images and the chart are installed and run.
fn deploy(results: &mut Results) -> Result<()> {
    needs::packages(For::Deploy)?;
    let server = "--include=systemd,systemd-sysv,dbus,ca-certificates,iproute2,sudo";
    let options = ["--variant=minbase", server];
    needs::debian_root("server", &Distribution::current()?, &options)?;
    needs::debian_root("newest-server", &Distribution::newest_debian(), &options)?;
    let path = needs::deploy_tools()?;
    results.run(npm("tests", &["run", "deploy"]).env("STOA", up::stoa(false)).env("PATH", path))
}

/// The Swift package is compiled for Linux, and plays the scenarios of the chat clients.
fn swift(results: &mut Results) -> Result<()> {
    package::prepare_swift(&target().join("debug"))?;
    script(results, "swift")
}

/// The packages for arm64 are made across, installed, and run under emulation.
fn arm64(results: &mut Results) -> Result<()> {
    if Architecture::Arm64.is_native() {
        say("this machine is arm64, so the other steps try its programs without an emulator");
        return Ok(());
    }

    let programs = cross::build(Profile::Dev)?;
    needs::packages(For::Deploy)?;
    needs::packages(For::Emulation)?;
    emulator::register()?;

    let server =
        "--include=systemd,systemd-sysv,ca-certificates,ffmpeg,python3,xz-utils,kmod,iproute2";
    let options = ["--architectures=arm64", "--variant=apt", server];
    needs::debian_root("arm64-server", &Distribution::current()?, &options)?;

    // Debian's only kernel whose pages are larger than 4 KiB.
    let kernel = "--include=linux-image-arm64-16k";
    let options = ["--architectures=arm64", "--variant=extract", kernel];
    needs::debian_root("arm64-kernel", &Distribution::newest_debian(), &options)?;

    results.run(npm("tests", &["run", "arm64"]).env("ARM64_PROGRAMS", programs))
}

/// More mutations of the fuzz corpora, the extended scenarios, the long searches, the tests of
/// calls with their participants spread over three nodes, and those of push, callbacks, files, SMS
/// and the media library with their full counts.
fn thorough(results: &mut Results) -> Result<()> {
    needs::npm_packages("tests/apps")?;

    let mut replay = cargo(&["test", "--locked", "--package=fuzz", "--test=replay"]);
    let replayed = results.run(replay.env("FUZZ_MUTATIONS", "3000"));
    let mut floods = cargo(&["test", "--locked", "--package=stoa", "--test=it", "::cluster::"]);
    let flooded = results.run(floods.env("THOROUGH", "1"));
    let scripted = ["extended", "thorough", "spread", "sizes"].map(|name| script(results, name));
    [replayed, flooded].into_iter().chain(scripted).collect()
}
