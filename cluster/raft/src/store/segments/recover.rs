//! Finding the segments of a generation after a stop or a crash.

use std::{cmp::Reverse, fs, path::Path};

use super::file::{self, Flushes, Segment};
use crate::{file::sync_dir, store::StoreError};

/// Opens the segments that hold the flushes up to `last_flush`, the oldest first.
///
/// It deletes all other files: those that were not finished, the segment of a flush that was not
/// committed, and the input of a merge whose output is there.
pub(super) fn recover(
    dir: &Path,
    store_id: u64,
    last_flush: u64,
) -> Result<Vec<Segment>, StoreError> {
    let mut names: Vec<Flushes> = Vec::new();
    let mut leftovers = Vec::new();
    for entry in fs::read_dir(dir)? {
        let path = entry?.path();
        match file::flushes_of(&path) {
            Some(flushes) if *flushes.end() <= last_flush => names.push(flushes),
            _ => leftovers.push(path),
        }
    }
    names.sort_by_key(|flushes| (*flushes.start(), Reverse(*flushes.end())));

    let mut segments = Vec::new();
    let mut covered = 0;
    for flushes in names {
        if *flushes.end() <= covered {
            leftovers.push(file::path(dir, &flushes));
        } else if *flushes.start() == covered + 1 {
            covered = *flushes.end();
            segments.push(Segment::open(dir, store_id, flushes)?);
        }
    }
    if covered != last_flush {
        return Err(StoreError::Segment("its file is missing"));
    }

    if !leftovers.is_empty() {
        // A killed process may have named a merge's output without making that name durable.
        sync_dir(dir)?;
        leftovers.iter().try_for_each(fs::remove_file)?;
    }
    Ok(segments)
}
