//! The jobs that watch folders for orchestrations, and the files that they have seen.

use alloc::{string::ToString as _, vec::Vec};

use proto::{error::NodeError, store::View};
use state_machine::{
    Domain as _, Table, Transaction,
    jobs::{self, Job, JobKind, JobPolicy, Jobs},
};

use super::{Folder, Mark, Tasks, Watch, counts::next_sequence};

/// The marks that one command sweeps.
const SWEPT_AT_ONCE_MAX: usize = 1_024;

/// By watch and path.
const MARKS: Table<Mark> = Table::of::<Tasks>(8);
/// The ids of ended watches that still have marks, by id.
const RETIRED: Table<u64> = Table::of::<Tasks>(9);

/// The job that watches a folder, named by its orchestration's number. It has a checkpoint once the
/// files that were there before are marked.
pub struct FolderWatch;

impl JobKind for FolderWatch {
    const KIND: &'static str = "orchestration_trigger";
    type Spec = Watch;
    type Checkpoint = ();
    type Output = ();
}

/// A watch's mark of a path.
#[must_use]
pub fn mark(rows: &dyn View, watch: u64, path: &str) -> Option<Mark> {
    MARKS.get(rows, &mark_key(watch, path))
}

/// All marks of a watch.
#[must_use]
pub fn marks(rows: &dyn View, watch: u64) -> Vec<Mark> {
    MARKS.list(rows, &watch.to_be_bytes(), usize::MAX)
}

/// Starts an orchestration's watch, instead of any that it has.
pub(super) fn begin(
    tx: &mut Transaction<'_>,
    library: &str,
    number: u32,
    folder: &Folder,
) -> Result<(), NodeError> {
    let (id, library, folder) = (next_sequence(tx), library.into(), folder.clone());
    let watch = Watch { id, library, number, folder, since: tx.at };
    let put = jobs::put::<FolderWatch>(&number.to_string(), &watch, JobPolicy::default());
    let replaced = Jobs::apply(tx, put)?;
    retire(tx, replaced.as_deref());
    Ok(())
}

pub(super) fn end(tx: &mut Transaction<'_>, number: u32) {
    let removed = Jobs::apply(tx, jobs::remove::<FolderWatch>(&number.to_string()));
    retire(tx, removed.ok().flatten().as_deref());
}

pub(super) fn change(tx: &mut Transaction<'_>, watch: u64, put: &[Mark], forget: &[Mark]) -> bool {
    let watches = tx.state().jobs.of_kind(FolderWatch::KIND);
    if !watches.filter_map(Job::spec::<FolderWatch>).any(|running| running.id == watch) {
        return false;
    }
    for old in forget {
        if mark(tx, watch, &old.path).as_ref() == Some(old) {
            MARKS.remove(tx, &mark_key(watch, &old.path));
        }
    }
    for new in put {
        // What a task writes stays marked as that, whatever the watch saw in the meantime.
        let is_written = mark(tx, watch, &new.path).is_some_and(|old| old.version.is_none());
        if new.version.is_none() || !is_written {
            MARKS.put(tx, &mark_key(watch, &new.path), new);
        }
    }
    true
}

pub(super) fn has_retired(rows: &dyn View) -> bool {
    !RETIRED.list(rows, &[], 1).is_empty()
}

pub(super) fn sweep(tx: &mut Transaction<'_>) {
    let Some(watch) = RETIRED.list(tx, &[], 1).pop() else { return };
    let swept = MARKS.list(tx, &watch.to_be_bytes(), SWEPT_AT_ONCE_MAX);
    for mark in &swept {
        MARKS.remove(tx, &mark_key(watch, &mark.path));
    }
    if swept.len() < SWEPT_AT_ONCE_MAX {
        RETIRED.remove(tx, &watch.to_be_bytes());
    }
}

fn retire(tx: &mut Transaction<'_>, job: Option<&Job>) {
    if let Some(watch) = job.and_then(Job::spec::<FolderWatch>) {
        RETIRED.put(tx, &watch.id.to_be_bytes(), &watch.id);
    }
}

fn mark_key(watch: u64, path: &str) -> Vec<u8> {
    [&watch.to_be_bytes()[..], path.as_bytes()].concat()
}
