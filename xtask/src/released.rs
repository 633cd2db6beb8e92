//! Programs of earlier releases, for the test of rolling upgrades and for `bench compare`.

use std::{fs, path::PathBuf};

use anyhow::{Context, Result, ensure};

use crate::run::{cargo, command, run, say, target};

/// The releases that this program must be able to share a cluster with, the latest first.
pub(crate) const PREVIOUS: [&str; 3] = ["482b4d42", "5882bd6", "1633759"];

/// Builds the debug program of a commit unless it is there, and returns its path.
pub(crate) fn program(commit: &str) -> Result<PathBuf> {
    build_once(commit, "dev", "debug/stoa", "stoa")
}

/// Builds the plain release program of a commit unless it is there, and returns its path.
pub(crate) fn optimised_program(commit: &str) -> Result<PathBuf> {
    build_once(commit, "release", "release/stoa", "stoa-release")
}

/// Keeps the file `artifact` of cargo's target folder as `name` in the commit's folder.
fn build_once(commit: &str, profile: &str, artifact: &str, name: &str) -> Result<PathBuf> {
    let is_hash = commit.len() >= 7 && commit.bytes().all(|byte| byte.is_ascii_hexdigit());
    ensure!(is_hash, "{commit:?} is not a commit hash");

    let dir = std::path::absolute(target())?.join("released").join(commit);
    let program = dir.join(name);
    if !program.exists() {
        let source = dir.join("source");
        let archive = source.join("source.tar");
        fs::create_dir_all(&source)?;
        run(command("git", &["archive", commit, "--output"]).arg(&archive))
            .context("a shallow clone needs `git fetch --unshallow`")?;
        run(command("tar", &["-xf"]).arg(&archive).current_dir(&source))?;

        // Cargo knows a workspace's crates by their relative paths, and judges them by the times of
        // their files. In a shared build folder it would take one commit's crates for another's.
        let built = source.join("target");
        run(cargo(&["build", "--locked", "--bin", "stoa", "--profile", profile])
            .env("CARGO_TARGET_DIR", &built)
            .env("CARGO_BUILD_BUILD_DIR", &built)
            .current_dir(&source))?;

        fs::rename(built.join(artifact), &program)?;
        fs::remove_dir_all(&source)?;
    }

    say(&program.display().to_string());
    Ok(program)
}
