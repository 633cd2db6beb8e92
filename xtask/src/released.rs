//! Programs of earlier releases, for the test of rolling upgrades and for `bench compare`.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, ensure};

use crate::{
    profile::Profile,
    run::{at, command, run, say, target},
};

/// The previous release, with which this program must be able to share a cluster.
pub(crate) const PREVIOUS: &str = "47990e7f4";

/// Builds the debug program of a commit unless it is there, and returns its path.
pub(crate) fn program(commit: &str) -> Result<PathBuf> {
    program_in(Profile::Dev, commit)
}

/// Builds the program of a commit unless it is there, and returns its path.
pub(crate) fn program_in(profile: Profile, commit: &str) -> Result<PathBuf> {
    let is_hash = commit.len() >= 7 && commit.bytes().all(|byte| byte.is_ascii_hexdigit());
    ensure!(is_hash, "{commit:?} is not a commit hash");

    let released = std::path::absolute(target())?.join("released");
    let name = match profile {
        Profile::Dev => "stoa".to_owned(),
        Profile::Tune | Profile::Release => format!("stoa-{}", profile.name()),
    };
    let program = released.join(commit).join(name);
    if !program.exists() {
        let built = build(profile, commit, &released)?;
        fs::create_dir_all(released.join(commit))?;
        // A copy that is cut short must not pass for the program.
        let partial = program.with_extension("partial");
        fs::copy(built, &partial)?;
        fs::rename(partial, &program)?;
    }

    say(&program.display().to_string());
    Ok(program)
}

/// Builds a commit below `folder`, where all earlier commits share their compiled libraries.
///
/// Cargo knows a workspace's crates by their relative paths, and judges them by the times of their
/// files. So the work tree needs another build folder, and each commit's files get the present
/// time.
fn build(profile: Profile, commit: &str, folder: &Path) -> Result<PathBuf> {
    let source = folder.join("source");
    if source.exists() {
        fs::remove_dir_all(&source)?;
    }
    fs::create_dir_all(&source)?;
    let archive = source.join("source.tar");
    run(command("git", &["archive", commit, "--output"]).arg(&archive))
        .context("a shallow clone needs `git fetch --unshallow`")?;
    run(command("tar", &["--touch", "-xf"]).arg(&archive).current_dir(&source))?;

    let built = folder.join("build");
    let mut cargo = profile.cargo("build");
    // That file has the profile `tune`, which old commits lack.
    cargo.args(["--bin", "stoa", "--config"]).arg(at(".cargo/config.toml"));
    cargo.env("CARGO_TARGET_DIR", &built).env("CARGO_BUILD_BUILD_DIR", &built);
    run(cargo.current_dir(&source))?;

    fs::remove_dir_all(&source)?;
    Ok(built.join(profile.folder()).join("stoa"))
}
