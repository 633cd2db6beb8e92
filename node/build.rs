//! The commit and the build id that `stoa --version` names.

use std::{env, path::Path, process::Command};

fn main() {
    // Debian's GCC asks the linker for a build id, but other builds of GCC do not.
    if env::var("CARGO_CFG_TARGET_OS").is_ok_and(|system| system == "linux") {
        println!("cargo::rustc-link-arg-bins=-Wl,--build-id=sha1");
    }

    println!("cargo::rerun-if-env-changed=STOA_COMMIT");
    let given = env::var("STOA_COMMIT").unwrap_or_default();
    // Cargo marks the checkouts of `cargo install --git`.
    let is_dev = env::var("PROFILE").is_ok_and(|profile| profile == "debug")
        && !Path::new("../.cargo-ok").exists();
    let commit = match given.trim() {
        // Following HEAD would compile and link the program again after every commit.
        "" if is_dev => "dev".to_owned(),
        "" => head().unwrap_or_else(|| "unknown".to_owned()),
        given => given.to_owned(),
    };
    if commit.chars().all(|c| c.is_ascii_alphanumeric() || "._+-".contains(c)) {
        println!("cargo::rustc-env=BUILD_COMMIT={commit}");
    } else {
        println!("cargo::error=STOA_COMMIT may only hold letters, digits and ._+-: {commit:?}");
    }
}

fn head() -> Option<String> {
    let branch = git(&["rev-parse", "--symbolic-full-name", "HEAD"])?;
    for name in ["HEAD", "logs/HEAD", &branch] {
        let path = git(&["rev-parse", "--git-path", name])?;
        // A missing file counts as changed at every build.
        if Path::new(&path).exists() {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    // The length of git's own abbreviation depends on the clone.
    git(&["rev-parse", "HEAD"])?.get(..7).map(str::to_owned)
}

/// Asks only the workspace's own repository: unpacked sources may lie inside another.
fn git(args: &[&str]) -> Option<String> {
    let output = Command::new("git").arg("--git-dir=../.git").args(args).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
