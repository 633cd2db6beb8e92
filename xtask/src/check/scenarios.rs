//! Runs files of end-to-end scenarios, as many at a time as the processors allow.

use std::{collections::BTreeMap, fs, process::Command, sync::mpsc, thread};

use anyhow::{Result, ensure};

use super::{
    cpu::{self, QuietRun},
    results::Results,
};
use crate::{
    run::{at, node, say},
    up,
};

/// The room on two cores, in units of a file that mostly waits.
const CAPACITY: usize = 4;
/// The folders whose files encode, decode or put load on a node.
const BUSY_FOLDERS: [&str; 4] =
    ["tests/e2e/library/", "tests/e2e/live/", "tests/e2e/load/", "tests/e2e/sdk/"];
/// The words by which a file in another folder shows that it does.
const BUSY_WORDS: [&str; 6] = ["chromium", "firefox", "Browser", "ffmpeg", "python", "Crowd"];
/// The words of the lines with which node closes a file.
const COUNTS: [&str; 8] =
    ["tests", "suites", "pass", "fail", "cancelled", "skipped", "todo", "duration_ms"];

/// How much of [`CAPACITY`] a file takes.
fn weight(path: &str, text: &str) -> usize {
    if path.starts_with("tests/solo/") {
        return CAPACITY;
    }
    let is_busy = BUSY_FOLDERS.iter().any(|folder| path.starts_with(folder))
        || BUSY_WORDS.iter().any(|word| text.contains(word));
    if is_busy { CAPACITY / 2 } else { 1 }
}

/// Runs the files at `paths`, each even if another fails, and shows each one's output at its end.
///
/// # Errors
///
/// A file has failed.
pub(super) fn run(paths: &[String], with_extended: bool, results: &mut Results) -> Result<()> {
    let mut queue = Vec::new();
    for path in paths {
        queue.push((weight(path, &fs::read_to_string(at(path))?), path.as_str()));
    }
    // The heaviest come last, and are taken first.
    queue.sort_by_key(|(weight, path)| (*weight, std::cmp::Reverse(*path)));

    let mut failed = Vec::new();
    let mut by_folder = BTreeMap::new();
    let (ending, ended) = mpsc::sync_channel(CAPACITY);
    thread::scope(|threads| {
        let mut load = 0;
        while load > 0 || !queue.is_empty() {
            while let Some((weight, path)) = queue.pop_if(|(weight, _)| load + *weight <= CAPACITY)
            {
                load += weight;
                let ending = ending.clone();
                let runner = runner(path, with_extended);
                threads.spawn(move || ending.send((weight, path, cpu::run_quietly(&runner))));
            }

            let Ok((weight, path, (done, run))) = ended.recv() else { return };
            load -= weight;
            show(path, &run, results);
            add_to_folder(&mut by_folder, path, &run);
            failed.extend(done.err().map(|_| path));
        }
    });

    results.breakdown = breakdown(by_folder);
    ensure!(failed.is_empty(), "scenarios failed in {}", failed.join(", "));
    Ok(())
}

fn runner(path: &str, with_extended: bool) -> Command {
    let mut node = node(&["--test", "--test-reporter=spec"]);
    node.arg(at(path)).current_dir(at("tests")).env("STOA", up::stoa(false));
    if with_extended {
        node.env("EXTENDED", "1");
    }
    node
}

fn show(path: &str, run: &QuietRun, results: &mut Results) {
    let title = format!("> {path}: {:.0} s, of which {:.0} s of CPU", run.wall_s, run.cpu_s);
    for line in [title.as_str()].into_iter().chain(run.printed.lines()) {
        results.read(line);
        // The summary adds the counts up.
        let first_word = line.strip_prefix("ℹ ").and_then(|note| note.split(' ').next());
        if !first_word.is_some_and(|word| COUNTS.contains(&word)) {
            say(line);
        }
    }
}

/// The time of the files in one folder.
#[derive(Default)]
struct FolderTime {
    files: usize,
    wall_s: f64,
    cpu_s: f64,
}

fn add_to_folder<'a>(folders: &mut BTreeMap<&'a str, FolderTime>, path: &'a str, run: &QuietRun) {
    let folder = path.rsplit_once('/').map_or(path, |(folder, _)| folder);
    let time = folders.entry(folder).or_default();
    time.files += 1;
    time.wall_s += run.wall_s;
    time.cpu_s += run.cpu_s;
}

fn breakdown(folders: BTreeMap<&str, FolderTime>) -> Vec<String> {
    let mut folders: Vec<_> = folders.into_iter().collect();
    folders.sort_by(|(_, one), (_, other)| other.wall_s.total_cmp(&one.wall_s));
    let line = |(folder, FolderTime { files, wall_s, cpu_s })| {
        format!("{wall_s:>7.0} s  in {folder}/ (files: {files}), with {cpu_s:.0} s of CPU")
    };
    folders.into_iter().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::weight;

    #[test]
    fn files_that_wait_run_four_at_a_time_busy_ones_two_and_solo_ones_alone() {
        assert_eq!(weight("tests/e2e/join.test.mjs", "stage({ node: false })"), 1);
        assert_eq!(weight("tests/e2e/call.test.mjs", "stage({ chromium: true })"), 2);
        assert_eq!(weight("tests/e2e/live/srt.test.mjs", "stage()"), 2);
        assert_eq!(weight("tests/solo/liar.test.mjs", "stage()"), 4);
    }
}
