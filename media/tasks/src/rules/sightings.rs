//! Which files of a watched folder are new, and which marks can go.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use media_library::sources::Object;
use proto::time::LogTime;
use state_library::tasks::Mark;

use super::names;

/// A folder's listing leaves out files that changed this recently, at most.
const SETTLING: Duration = Duration::from_secs(10);
/// A mark stays for so long after its file has gone: a folder may be unmounted for a while, and a
/// task marks its files before it writes them.
pub(crate) const FORGET_AFTER: Duration = Duration::from_hours(24);

/// A file in a listing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Sighting {
    /// Normalised.
    pub(crate) path: String,
    pub(crate) version: String,
    pub(crate) modified_at: LogTime,
}

/// What a watch remembers.
#[derive(Debug, Default)]
pub(crate) struct WatchMemory {
    /// By path, with the time since which the file is missing.
    marks: BTreeMap<String, (Mark, Option<LogTime>)>,
}

/// When a watch began by the clock of its files, given its start in log time. The two differ if log
/// time is ahead. A watch that is making its first listing has then begun just now, and for an
/// older one every file without a mark is new.
pub(crate) fn watched_since(since: LogTime, now: LogTime, is_first_listing: bool) -> LogTime {
    match (since <= now, is_first_listing) {
        (true, _) => since,
        (false, true) => now,
        (false, false) => LogTime(0),
    }
}

impl Sighting {
    /// A bucket gives the same bytes the same tag, so there the time tells a repeated upload.
    pub(crate) fn of(object: &Object, is_bucket: bool) -> Self {
        let (path, modified_at) = (names::normalised(&object.path.path), object.modified_at);
        let time = if is_bucket { modified_at.0 } else { 0 };
        let version = format!("{}@{time}", object.version);
        Self { path, version, modified_at: modified_at.into() }
    }

    /// Whether it was there when the watch began. A later listing may show an older file because it
    /// was moved in, or because it had not settled.
    pub(crate) fn was_there(
        &self,
        since: LogTime,
        is_first_listing: bool,
        is_bucket: bool,
    ) -> bool {
        let was_settling = !is_bucket && since < self.modified_at + SETTLING;
        self.modified_at < since && (is_first_listing || was_settling)
    }

    pub(crate) fn mark(&self, at: LogTime) -> Mark {
        Mark { path: self.path.clone(), version: Some(self.version.clone()), at }
    }
}

impl WatchMemory {
    pub(crate) fn remember(&mut self, marks: impl IntoIterator<Item = Mark>) {
        self.marks.extend(marks.into_iter().map(|mark| (mark.path.clone(), (mark, None))));
    }

    /// Whether a file was seen in this version, or is a task's.
    pub(crate) fn knows(&self, file: &Sighting) -> bool {
        let mark = self.marks.get(&file.path);
        mark.is_some_and(|(mark, _)| mark.version.as_ref().is_none_or(|it| *it == file.version))
    }

    /// Takes a listing, and forgets and returns the marks of files that have been missing for long.
    pub(crate) fn forget_missing(&mut self, listing: &[Sighting], now: LogTime) -> Vec<Mark> {
        let present: BTreeSet<&String> = listing.iter().map(|file| &file.path).collect();
        let forgotten = self.marks.extract_if(.., |path, (_, missing_since)| {
            *missing_since = missing_since.or(Some(now)).filter(|_| !present.contains(path));
            missing_since.is_some_and(|since| since + FORGET_AFTER <= now)
        });
        forgotten.map(|(_, (mark, _))| mark).collect()
    }
}
