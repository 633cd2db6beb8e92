//! Processor time: of the whole machine, and of one command.

use std::{
    fs::{self, File},
    io::{Read as _, Seek as _},
    process::Command,
    sync::atomic::{AtomicU32, Ordering},
};

use anyhow::{Context, Result, ensure};

use crate::run::{command, now, root, target, typed};

/// The unit of `/proc/stat`, which Linux keeps the same for programs (proc(5)).
const TICKS_PER_SECOND: f64 = 100.0;
/// Runs its arguments, and then prints the processor time of itself and of its children.
const TIMING_SCRIPT: &str = r#""$@"; status=$?; echo; times; exit $status"#;

/// For how many seconds all processors together have worked since the machine started; 0 where the
/// system does not say.
pub(super) fn machine_busy_s() -> f64 {
    busy_s(&fs::read_to_string("/proc/stat").unwrap_or_default())
}

fn busy_s(stat: &str) -> f64 {
    let all_processors = stat.lines().next().unwrap_or_default();
    let ticks = all_processors.split_whitespace().skip(1).filter_map(|it| it.parse::<f64>().ok());
    // The columns are user, nice, system, idle, iowait, irq and softirq.
    let busy = ticks.take(7).enumerate().filter(|(column, _)| ![3, 4].contains(column));
    busy.map(|(_, ticks)| ticks).sum::<f64>() / TICKS_PER_SECOND
}

/// What a command has printed, and what it took.
#[derive(Debug, Default)]
pub(super) struct QuietRun {
    pub(super) printed: String,
    pub(super) wall_s: f64,
    /// Of the command and of all processes that it waited for.
    pub(super) cpu_s: f64,
}

/// Runs a command without showing anything. Returns whether it succeeded.
pub(super) fn run_quietly(inner: &Command) -> (Result<()>, QuietRun) {
    let began_at = now();
    let mut printed = Vec::new();
    let done = run_timed(inner, &mut printed);

    let printed = String::from_utf8_lossy(&printed);
    let (printed, cpu_s) = split_times(&printed).unwrap_or((&printed, 0.0));
    (
        done,
        QuietRun { printed: printed.to_owned(), wall_s: began_at.elapsed().as_secs_f64(), cpu_s },
    )
}

fn run_timed(inner: &Command, printed: &mut Vec<u8>) -> Result<()> {
    let mut shell = command("sh", &["-c", TIMING_SCRIPT, "sh"]);
    shell.arg(inner.get_program()).args(inner.get_args());
    shell.current_dir(inner.get_current_dir().unwrap_or_else(|| root()));
    for (name, value) in inner.get_envs() {
        match value {
            Some(value) => shell.env(name, value),
            None => shell.env_remove(name),
        };
    }

    // A pipe would stay open for as long as a process lives that the command has left behind.
    let mut out = unnamed_file().context("cannot make a file for the output")?;
    let status = shell.stdout(out.try_clone()?).stderr(out.try_clone()?).status();
    let status = status.with_context(|| format!("cannot start: {}", typed(inner)))?;
    out.rewind()?;
    out.read_to_end(printed)?;
    ensure!(status.success(), "{} ended with {status}", typed(inner));
    Ok(())
}

fn unnamed_file() -> std::io::Result<File> {
    static MADE: AtomicU32 = AtomicU32::new(0);
    let number = MADE.fetch_add(1, Ordering::Relaxed);
    let path = target().join(format!("output-{}-{number}", std::process::id()));

    let file = File::options().read(true).append(true).create_new(true).open(&path)?;
    fs::remove_file(path)?;
    Ok(file)
}

/// Parts the output of a command from the two lines of `times`, of which the second has the
/// children's user and system time: `1m2.500000s 0m0.250000s`.
fn split_times(printed: &str) -> Option<(&str, f64)> {
    let (rest, children) = printed.trim_end().rsplit_once('\n')?;
    let (output, _shell) = rest.rsplit_once('\n')?;
    let seconds = |time: &str| {
        let (minutes, seconds) = time.strip_suffix('s')?.split_once('m')?;
        Some(minutes.parse::<f64>().ok()? * 60.0 + seconds.parse::<f64>().ok()?)
    };
    let (user, system) = children.split_once(' ')?;
    Some((output, seconds(user)? + seconds(system)?))
}

#[cfg(test)]
mod tests {
    use super::{busy_s, command, run_quietly, split_times};

    #[test]
    fn idle_time_and_waits_for_disks_are_no_work() {
        assert_eq!(
            busy_s("cpu  100 200 300 9000 800 40 10 7 0 0\ncpu0 1 1 1 1").to_string(),
            "6.5"
        );
    }

    #[test]
    fn the_times_of_the_children_are_taken_from_the_end() {
        let printed = "done\n\n0m0.000000s 0m0.010000s\n1m2.500000s 0m0.250000s\n";
        assert_eq!(split_times(printed), Some(("done\n", 62.75)));
        assert_eq!(split_times("one\ntwo\nthree\n"), None);
    }

    #[test]
    fn a_quiet_command_keeps_its_variables_its_output_and_its_failure() {
        let mut failing = command("sh", &["-c", "echo $WORD; echo late >&2; exit 3"]);
        let (done, run) = run_quietly(failing.env("WORD", "early"));
        assert_eq!(run.printed, "early\nlate\n");
        assert!(done.unwrap_err().to_string().ends_with("exit status: 3"));
    }
}
