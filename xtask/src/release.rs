//! Release builds: compiled, profiled under load, and compiled again for that work
//! (profile-guided optimisation).

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, ensure};

use crate::{
    needs::{self, For},
    run::{at, cargo, command, output, run, say},
};

/// Where they are put, below the root.
pub(crate) const OUT: &str = "target/dist";
/// Where they are made.
const WORKSHOP: &str = "target/pgo";
/// Packages and the programs in them. The load generator comes along: it has to make the work, and
/// operators like to try a cluster out.
const PROGRAMS: [(&str, &str); 3] =
    [("stoa", "stoa"), ("live-mixer", "stoa-mixer"), ("loadgen", "stoa-loadgen")];

/// What the node does while it is watched, as commands of the load generator. Whatever is not done
/// here is compiled as if it were rare; of the mixer nothing is, it spends its time in FFmpeg.
const WORK: [&str; 5] = [
    "bench-im --only writes --nodes 3 --writers 1024 --seconds 10",
    "bench-im --only writes,live,catchup --nodes 1 --writers 64 --audience 1000 --seconds 5",
    "bench-peers --servers stoa --runs 1 --loads camera",
    "bench-peers --servers stoa --runs 1 -- --rooms 8 --publishers 4 --subscribers 4 --call --simulcast --audio --chat 1 --duration 10",
    "bench-live --servers stoa --players 200 --seconds 5",
];

/// Makes them.
///
/// # Errors
///
/// Something that is needed is missing, or does not compile or work.
pub(crate) fn release() -> Result<()> {
    needs::packages(For::Release)?;
    let host = host()?;
    let tools = tools(&host)?;
    let (seen, profile) = (at(WORKSHOP).join("raw"), at(WORKSHOP).join("profile"));
    if seen.exists() {
        fs::remove_dir_all(&seen).context("cannot remove what was seen before")?;
    }

    say("\n== 1 of 3: compiling programs that note what they do");
    let programs = build(&host, &format!("-Cprofile-generate={}", seen.display()))?;
    say("\n== 2 of 3: watching them at work");
    for work in WORK {
        watch(&programs, work)?;
    }
    let tool = |name| command(&tools.join(name).to_string_lossy(), &[]);
    run(tool("llvm-profdata").args(["merge", "--output"]).arg(&profile).arg(&seen))?;
    say("\n== 3 of 3: compiling them for that work");
    let programs = build(&host, &format!("-Cprofile-use={}", profile.display()))?;

    fs::create_dir_all(at(OUT)).with_context(|| format!("cannot make {OUT}"))?;
    for (_, program) in PROGRAMS {
        // Names of functions stay. The line tables of the standard library go.
        let mut strip = tool("llvm-strip");
        strip.args(["--strip-debug", "-o"]).arg(at(OUT).join(program));
        run(strip.arg(programs.join(program)))?;
    }
    Ok(())
}

/// Compiles the programs with one more flag, and returns the folder that they are in.
fn build(host: &str, flag: &str) -> Result<PathBuf> {
    // The flag is for the programs, not for what runs while they are compiled: cargo tells them
    // apart only when it is told the target.
    let mut build = cargo(&["build", "--locked", "--release", "--target", host]);
    build.args(PROGRAMS.iter().flat_map(|(package, _)| ["--package", package]));
    let made = at(WORKSHOP).join("build");
    run(build.env("CARGO_ENCODED_RUSTFLAGS", flag).env("CARGO_TARGET_DIR", &made))?;
    Ok(made.join(host).join("release"))
}

fn watch(programs: &Path, work: &str) -> Result<()> {
    let loadgen = programs.join("stoa-loadgen").to_string_lossy().into_owned();
    let mut words = work.split(' ');
    let mut command = command(&loadgen, &[]);
    command.args(words.next()).arg("--stoa").arg(programs.join("stoa")).args(words);
    run(&mut command)
}

/// The machine's own target, such as `x86_64-unknown-linux-gnu`.
fn host() -> Result<String> {
    let version = output(&mut command("rustc", &["-vV"]))?;
    let host = version.lines().find_map(|line| line.strip_prefix("host: "));
    host.map(String::from).context("rustc does not say for which machine it is")
}

/// The folder with the programs of the compiler's own LLVM: others do not read what was seen.
fn tools(host: &str) -> Result<PathBuf> {
    let sysroot = output(&mut command("rustc", &["--print", "sysroot"]))?;
    let tools = Path::new(sysroot.trim()).join("lib/rustlib").join(host).join("bin");
    let is_there = || tools.join("llvm-profdata").exists();
    if !is_there() {
        run(&mut command("rustup", &["component", "add", "llvm-tools"]))
            .context("rustc's own llvm-profdata is needed")?;
    }
    ensure!(is_there(), "rustup's llvm-tools have no llvm-profdata in {}", tools.display());
    Ok(tools)
}
