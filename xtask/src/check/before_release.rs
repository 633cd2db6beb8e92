//! The steps that only `--all` has. Each runs alone, with its output shown.

use anyhow::Result;

use super::results::Results;
use crate::{
    architecture::Architecture,
    cross::{self, emulator},
    needs::{self, For},
    package,
    profile::Profile,
    released,
    run::{cargo, node, npm, say, target},
    system::Distribution,
    up,
};

/// Runs a script of `tests/`.
pub(super) fn script(results: &mut Results, name: &str) -> Result<()> {
    results.run(npm("tests", &["run", name]).env("STOA", up::stoa(false)))
}

/// A cluster of the previous release is upgraded node by node, and back.
pub(super) fn upgrade(results: &mut Results) -> Result<()> {
    let test = ["--test", "--test-reporter=spec", "tests/released/upgrade.test.mjs"];
    let mut node = node(&test);
    node.env("STOA", up::stoa(false)).env("RELEASED", released::program(released::PREVIOUS)?);
    results.run(&mut node)
}

/// Packages, images and the chart are installed and run.
pub(super) fn deploy(results: &mut Results) -> Result<()> {
    needs::packages(For::Deploy)?;
    let server = "--include=systemd,systemd-sysv,dbus,ca-certificates,iproute2,sudo";
    let options = ["--variant=minbase", server];
    needs::debian_root("server", &Distribution::current()?, &options)?;
    needs::debian_root("newest-server", &Distribution::newest_debian(), &options)?;
    let path = needs::deploy_tools()?;
    results.run(npm("tests", &["run", "deploy"]).env("STOA", up::stoa(false)).env("PATH", path))
}

/// The Swift package is compiled for Linux, and plays the scenarios of the chat clients.
pub(super) fn swift(results: &mut Results) -> Result<()> {
    package::prepare_swift(&target().join("debug"))?;
    script(results, "swift")
}

/// The packages for arm64 are made across, installed, and run under emulation.
pub(super) fn arm64(results: &mut Results) -> Result<()> {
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

/// More mutations of the fuzz corpora, the long searches, the tests of calls with their
/// participants spread over three nodes, and those of push, callbacks, files, SMS and the media
/// library with their full counts.
pub(super) fn thorough(results: &mut Results) -> Result<()> {
    let mut replay = cargo(&["test", "--locked", "--package=fuzz", "--test=replay"]);
    let replayed = results.run(replay.env("FUZZ_MUTATIONS", "3000"));
    let mut floods = cargo(&["test", "--locked", "--package=stoa", "--test=it", "::cluster::"]);
    let flooded = results.run(floods.env("THOROUGH", "1"));
    let scripted = ["thorough", "spread", "sizes"].map(|name| script(results, name));
    [replayed, flooded].into_iter().chain(scripted).collect()
}
