//! Processes, their output, and the one clock of this program.

use std::{
    env,
    io::{self, BufRead, BufReader, Write},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Instant,
};

use anyhow::{Context, Result, bail};

use crate::{conda, system::exists};

/// The root of the clone.
pub(crate) fn root() -> &'static Path {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    here.parent().unwrap_or(here)
}

/// A path below the root.
pub(crate) fn at(path: &str) -> PathBuf {
    root().join(path)
}

/// The folder that cargo builds in.
pub(crate) fn target() -> PathBuf {
    at(env::var("CARGO_TARGET_DIR").as_deref().unwrap_or("target"))
}

/// Prints a line. A closed output is nobody's concern.
pub(crate) fn say(line: &str) {
    let mut out = io::stdout().lock();
    let _ = writeln!(out, "{line}");
    let _ = out.flush();
}

/// Reads the clock.
#[expect(clippy::disallowed_methods, reason = "the one place of this program that reads the clock")]
pub(crate) fn now() -> Instant {
    Instant::now()
}

/// The folders in which commands and their children look for programs: those of our own Node.js and
/// Python, which may not be installed yet, and then the user's.
pub(crate) fn search_path() -> Vec<PathBuf> {
    let own = [conda::NODE.commands_folder(), conda::PYTHON.commands_folder()];
    let own: Vec<PathBuf> = own.into_iter().flatten().collect();
    let inherited = env::var_os("PATH");

    // This program also runs itself, and then inherits its own folders.
    let others = inherited.iter().flat_map(env::split_paths);
    let others = others.filter(|folder| !own.contains(folder));
    own.iter().cloned().chain(others).collect()
}

/// A command that runs in the root of the clone, with the [`search_path`].
pub(crate) fn command(program: &str, args: &[&str]) -> Command {
    let mut command = Command::new(program);
    command.args(args).current_dir(root()).stdin(Stdio::null());

    // Only a cache folder with a colon in its name cannot be joined, and `conda` refuses that.
    if let Ok(path) = env::join_paths(search_path()) {
        command.env("PATH", path);
    }
    command
}

/// A Node.js command.
pub(crate) fn node(args: &[&str]) -> Command {
    command("node", args)
}

/// A cargo command, by the cargo that runs this.
pub(crate) fn cargo(args: &[&str]) -> Command {
    let cargo = env::var("CARGO").unwrap_or_else(|_| String::from("cargo"));
    command(&cargo, args)
}

/// An npm command in a folder.
pub(crate) fn npm(folder: &str, args: &[&str]) -> Command {
    let mut npm = command("npm", args);
    npm.current_dir(at(folder));
    npm
}

/// The format command of the workspace: import grouping needs options that rustfmt still calls
/// unstable.
pub(crate) fn fmt(check: bool) -> Command {
    let config = "imports_granularity=Crate,group_imports=StdExternalCrate,wrap_comments=true,comment_width=100";
    let mut args = vec!["fmt", "--all", "--"];
    if check {
        args.push("--check");
    }
    args.extend(["--config", "unstable_features=true", "--config", config]);
    cargo(&args)
}

/// The documentation command: private items too, warnings denied.
pub(crate) fn doc() -> Command {
    let mut doc =
        cargo(&["doc", "--workspace", "--no-deps", "--document-private-items", "--locked"]);
    doc.env("RUSTDOCFLAGS", "-Dwarnings");
    doc
}

/// The command as it would be typed.
pub(crate) fn typed(command: &Command) -> String {
    let program = Path::new(command.get_program());
    let name = program.file_name().unwrap_or(program.as_os_str());
    let words = std::iter::once(name).chain(command.get_args());
    words.map(|word| word.to_string_lossy()).collect::<Vec<_>>().join(" ")
}

/// Says what runs, runs it with its output shown, and fails if it fails.
pub(crate) fn run(command: &mut Command) -> Result<()> {
    say(&format!("+ {}", typed(command)));
    let status = command.status().with_context(|| format!("cannot start: {}", typed(command)))?;
    if !status.success() {
        bail!("{} ended with {status}", typed(command));
    }
    Ok(())
}

/// As [`run`], and hands every line of both outputs to `line` as well: cargo says on the one which
/// program it runs, and that program says on the other how it went.
pub(crate) fn run_watched(command: &mut Command, mut line: impl FnMut(&str)) -> Result<()> {
    say(&format!("+ {}", typed(command)));
    let typed = typed(command);
    let (out, written) = io::pipe().context("cannot make a pipe")?;
    command.stdout(written.try_clone().context("cannot share a pipe")?).stderr(written);
    let mut child = command.spawn().with_context(|| format!("cannot start: {typed}"))?;
    // What stays open here would never end.
    command.stdout(Stdio::null()).stderr(Stdio::null());
    for read in BufReader::new(out).split(b'\n') {
        let text = read.context("cannot read the child's output")?;
        let text = String::from_utf8_lossy(&text);
        say(&text);
        line(&text);
    }
    let status = child.wait().context("cannot wait for the child")?;
    if !status.success() {
        bail!("{typed} ended with {status}");
    }
    Ok(())
}

/// The same command for when nobody else wants the processors.
///
/// Linux first shares them between sessions, of which each browser has its own, and priorities
/// count only within one (sched(7), "The autogroup feature"). So the command gets a session of the
/// lowest priority. Ctrl-C does not reach it there, so it ends with its parent instead.
pub(crate) fn idly(command: &Command) -> Command {
    if !["setpriv", "setsid", "chrt"].into_iter().all(exists) {
        return wrapped("nice", &["-n", "19"], command);
    }
    let script = r#"{ echo 19 > /proc/self/autogroup; } 2> /dev/null; exec chrt --idle 0 "$@""#;
    wrapped(
        "setpriv",
        &["--pdeathsig", "TERM", "setsid", "--wait", "sh", "-c", script, "sh"],
        command,
    )
}

/// A program that gets the command `inner` after its `args`, with that one's folder and variables.
pub(crate) fn wrapped(program: &str, args: &[&str], inner: &Command) -> Command {
    let mut outer = command(program, args);
    outer.arg(inner.get_program()).args(inner.get_args());
    outer.current_dir(inner.get_current_dir().unwrap_or_else(|| root()));
    for (name, value) in inner.get_envs() {
        match value {
            Some(value) => outer.env(name, value),
            None => outer.env_remove(name),
        };
    }
    outer
}

/// Runs quietly and returns the standard output.
pub(crate) fn output(command: &mut Command) -> Result<String> {
    let typed = typed(command);
    let out = command.output().with_context(|| format!("cannot start: {typed}"))?;
    if !out.status.success() {
        bail!("{typed} ended with {}: {}", out.status, String::from_utf8_lossy(&out.stderr).trim());
    }
    Ok(String::from_utf8_lossy(&out.stdout).into_owned())
}

#[cfg(test)]
mod tests {
    use std::env;

    use super::{cargo, command, conda, idly, node, npm};

    #[test]
    fn every_command_finds_our_node_and_python_first() {
        let own = [conda::NODE, conda::PYTHON].map(|program| program.commands_folder().unwrap());

        for command in [node(&[]), npm("web", &[]), cargo(&[]), idly(&command("sh", &[]))] {
            let (_, path) = command.get_envs().find(|(name, _)| *name == "PATH").unwrap();
            let folders: Vec<_> = env::split_paths(path.unwrap()).collect();

            assert_eq!(folders[..2], own);
            assert!(!folders[2..].iter().any(|folder| own.contains(folder)));
        }
    }
}
