//! Tests of what a trigger takes for new.

use proto::time::LogTime;
use state_library::tasks::Mark;

use crate::rules::{
    names,
    sightings::{FORGET_AFTER, Sighting, WatchMemory, watched_since},
};

fn file(path: &str, version: &str, modified_s: u64) -> Sighting {
    Sighting {
        path: path.into(),
        version: version.into(),
        modified_at: LogTime(modified_s * 1_000),
    }
}

#[test]
fn an_old_file_counts_as_new_only_if_it_was_moved_in_later() {
    let was_there = |modified_s, is_first_listing| {
        file("a", "1", modified_s).was_there(LogTime(100_000), is_first_listing, false)
    };
    assert_eq!([0, 99, 100].map(|second| was_there(second, true)), [true, true, false]);
    assert_eq!([0, 99, 100].map(|second| was_there(second, false)), [false, true, false]);
}

#[test]
fn a_new_file_counts_as_new_while_log_time_is_ahead() {
    let log_time = LogTime(105_000);
    let now = LogTime(100_000);
    for is_first_listing in [true, false] {
        let since = watched_since(log_time, now, is_first_listing);
        assert!(!file("a", "1", 101).was_there(since, false, false));
    }
    assert!(file("a", "1", 99).was_there(watched_since(log_time, now, true), true, false));
}

#[test]
fn a_changed_file_is_new_unless_a_task_wrote_it() {
    let mut memory = WatchMemory::default();
    let written = Mark { path: "b".into(), version: None, at: LogTime(0) };
    memory.remember([file("a", "1", 0).mark(LogTime(0)), written]);
    let files = [("a", "1"), ("a", "2"), ("b", "2"), ("c", "1")];
    let known = files.map(|(path, version)| memory.knows(&file(path, version, 0)));
    assert_eq!(known, [true, false, true, false]);
}

#[test]
fn a_file_is_forgotten_only_after_it_has_been_missing_for_a_day() {
    let (mut memory, seen) = (WatchMemory::default(), [file("a", "1", 0)]);
    memory.remember([seen[0].mark(LogTime(0))]);
    let mut forgotten = |listing: &[_], days| {
        memory.forget_missing(listing, LogTime(0) + FORGET_AFTER * days).len()
    };
    assert_eq!([forgotten(&[], 0), forgotten(&seen, 1), forgotten(&[], 2)], [0; 3]);
    assert_eq!(forgotten(&[], 3), 1);
}

#[test]
fn a_folder_covers_only_the_paths_below_it() {
    let is_below = |path| names::is_below(&names::normalised(path), &names::normalised("/in/"));
    assert_eq!(["/in//a", "./in/b/c", "input/a", "in"].map(is_below), [true, true, false, false]);
}
