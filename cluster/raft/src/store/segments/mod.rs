//! Segments: immutable sorted files for the rows that every message adds or changes.
//!
//! Those rows are scattered over all conversations, so a tree would rewrite a page for each of
//! them. Here a flush writes them once, in order, as a new segment. A newer segment hides the older
//! ones, and merges keep their number small. See decision 17.
//!
//! Flushes that write a segment are numbered from 1. A segment counts once the number of its flush
//! is stored with the other rows.

mod block;
mod cursor;
mod file;
mod filter;
mod gaps;
mod list;
mod merge;
mod merge_policy;
mod recover;
mod tables;
#[cfg(test)]
mod tests;
mod writer;

use std::{
    fs,
    io::{self, BufReader},
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use parking_lot::{Mutex, RwLock};
use platform_runtime::background;
use proto::store::{Direction, ScanControl};

use self::{
    cursor::{Cursor, MergingCursor},
    file::Segment,
    filter::StableHash,
    gaps::{Gap, Gaps},
    merge::Merges,
    writer::{BUFFER_BYTES, SegmentWriter},
};
pub(super) use self::{
    list::SegmentList,
    tables::{is_in_segments, split_range},
};
use super::{StoreError, rows::Change};
use crate::file::sync_dir;

/// A scan that passes so many removals before its first row remembers the [`Gap`].
const GAP_REMOVALS_MIN: usize = 256;

/// The segments of one generation of rows.
pub(super) struct Segments {
    shared: Arc<Shared>,
    next: Mutex<NextSegment>,
    gaps: Mutex<Gaps>,
}

/// The segments that a store reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SegmentStats {
    /// How many there are. A scan searches each of them.
    pub count: u64,
    /// The size of their files.
    pub bytes: u64,
}

/// What the merges use too.
struct Shared {
    dir: PathBuf,
    /// What the files are stamped with.
    store_id: u64,
    /// The oldest first. Readers take the list as it is, and hold no lock while they read.
    list: RwLock<Arc<[Arc<Segment>]>>,
    merges: Mutex<Merges>,
    failure: Mutex<Option<StoreError>>,
    is_closing: AtomicBool,
}

/// The segment of the flush in progress.
#[derive(Default)]
struct NextSegment {
    open: Option<SegmentWriter>,
    sealed: Option<Segment>,
}

impl Segments {
    /// Opens those in `dir`, which must have exactly the flushes up to `last_flush`.
    pub(super) fn open(dir: &Path, store_id: u64, last_flush: u64) -> Result<Self, StoreError> {
        let segments = recover::recover(dir, store_id, last_flush)?;
        let shared = Shared {
            dir: dir.to_owned(),
            store_id,
            list: RwLock::new(segments.into_iter().map(Arc::new).collect()),
            merges: Mutex::default(),
            failure: Mutex::default(),
            is_closing: AtomicBool::new(false),
        };
        Ok(Self { shared: Arc::new(shared), next: Mutex::default(), gaps: Mutex::default() })
    }

    /// Returns why a merge has failed, or what was passed to [`Self::failure_reporter`].
    pub(super) fn check(&self) -> Result<(), StoreError> {
        self.shared.failure.lock().take().map_or(Ok(()), Err)
    }

    /// Returns a function with which another thread can fail the next [`Self::check`].
    pub(super) fn failure_reporter(&self) -> impl FnOnce(StoreError) + use<> {
        let shared = Arc::clone(&self.shared);
        move |error| *shared.failure.lock() = Some(error)
    }

    /// Adds changes to the next segment, in ascending order of their keys.
    pub(super) fn append<'a>(
        &self,
        changes: impl Iterator<Item = Change<'a>>,
    ) -> Result<(), StoreError> {
        let mut next = self.next.lock();
        for change in changes {
            let writer = match &mut next.open {
                Some(writer) => writer,
                none => {
                    let older = self.shared.segments().to_vec();
                    let flush = last_flush(&older) + 1;
                    none.insert(SegmentWriter::create(&self.shared, flush..=flush, older)?)
                }
            };
            writer.push(change)?;
        }
        Ok(())
    }

    /// Makes the next segment durable, if there is one. Returns the number to store for it.
    pub(super) fn seal(&self) -> Result<u64, StoreError> {
        let mut next = self.next.lock();
        if let Some(writer) = next.open.take() {
            next.sealed = Some(writer.finish()?);
        }
        let sealed = next.sealed.as_ref().map(|segment| *segment.flushes.end());
        Ok(sealed.unwrap_or_else(|| last_flush(&self.shared.segments())))
    }

    /// Shows the sealed segment to readers and merges. Its number must be stored by now.
    pub(super) fn commit(&self) {
        if let Some(segment) = self.next.lock().sealed.take() {
            self.shared.publish(segment);
        }
    }

    /// Starts a merge if one is due. The rows that are not dead have `live_bytes`.
    pub(super) fn merge_if_due(&self, live_bytes: u64) {
        self.shared.merges.lock().note_live_bytes(live_bytes, last_flush(&self.shared.segments()));
        self.shared.start_merge();
    }

    /// Merges all segments that there are now into one, on this thread.
    pub(super) fn merge_all(&self) -> Result<(), StoreError> {
        self.shared.merge_all()
    }

    /// Opens the same segments in a new folder. Merges that are running here are given up.
    pub(super) fn link_into(&self, dir: &Path) -> Result<Self, StoreError> {
        // A merge would delete its input meanwhile.
        self.shared.is_closing.store(true, Ordering::Release);
        self.shared.join_merges();
        let linked = self.link_files(dir);
        self.shared.is_closing.store(false, Ordering::Release);

        Self::open(dir, self.shared.store_id, linked?)
    }

    /// Returns the number of the last flush.
    fn link_files(&self, dir: &Path) -> Result<u64, StoreError> {
        fs::create_dir(dir)?;
        let segments = self.shared.segments();
        for segment in segments.iter() {
            let from = file::path(&self.shared.dir, &segment.flushes);
            let to = file::path(dir, &segment.flushes);
            // Some network file systems have no hard links.
            if fs::hard_link(&from, &to).is_err() {
                let mut copy = background::PacedWriter::create(&to)?;
                let original = background::open(&from)?;
                io::copy(&mut BufReader::with_capacity(BUFFER_BYTES, original), &mut copy)?;
                copy.finish()?;
            }
        }
        sync_dir(dir)?;
        Ok(last_flush(&segments))
    }

    pub(super) fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        let hash = StableHash::of(key);
        for segment in self.shared.segments().iter().rev() {
            if let Some(value) = segment.get(key, hash)? {
                return Ok(value);
            }
        }
        Ok(None)
    }

    /// Shows the rows with `from <= key < to`.
    pub(super) fn scan(
        &self,
        (from, to): (&[u8], &[u8]),
        direction: Direction,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) -> Result<(), StoreError> {
        // The gap first: one that is newer than the list would hide rows that the list still has.
        let gap = self.gaps.lock().at(from);
        let segments = self.shared.segments();

        let start_in = |segment: &Segment| match (direction, &gap) {
            (Direction::Down, _) => to,
            (Direction::Up, Some(gap)) if *segment.flushes.end() <= gap.last_flush => &gap.to,
            (Direction::Up, _) => from,
        };
        let cursors =
            segments.iter().map(|segment| Cursor::seek(segment, start_in(segment), direction));
        let mut changes = MergingCursor::new(cursors.collect::<Result<_, _>>()?);
        let is_within = |(key, _): &Change<'_>| from <= *key && *key < to;

        let mut removals = 0;
        while let Some((_, None)) = changes.change().filter(is_within) {
            removals += 1;
            changes.advance()?;
        }
        if direction == Direction::Up && removals >= GAP_REMOVALS_MIN {
            let end = changes.change().filter(is_within).map_or(to, |(key, _)| key);
            let last_flush = last_flush(&segments);
            self.gaps.lock().remember(Gap { from: from.to_vec(), to: end.to_vec(), last_flush });
        }

        while let Some((key, value)) = changes.change().filter(is_within) {
            if value.is_some_and(|value| visit(key, value) == ScanControl::Stop) {
                break;
            }
            changes.advance()?;
        }
        Ok(())
    }

    /// The segments as they are now, for another thread to read.
    pub(super) fn list(&self) -> SegmentList {
        SegmentList { shared: Arc::clone(&self.shared), segments: self.shared.segments() }
    }

    pub(super) fn stats(&self) -> SegmentStats {
        let segments = self.shared.segments();
        let bytes = segments.iter().map(|segment| segment.bytes).sum();
        SegmentStats { count: segments.len() as u64, bytes }
    }
}

impl Drop for Segments {
    fn drop(&mut self) {
        self.shared.is_closing.store(true, Ordering::Release);
        self.shared.join_merges();
    }
}

impl Shared {
    fn segments(&self) -> Arc<[Arc<Segment>]> {
        Arc::clone(&self.list.read())
    }

    /// Adds a segment, in the place of those whose flushes it has.
    fn publish(&self, new: Segment) {
        let mut list = self.list.write();
        let mut segments = list.to_vec();
        segments.retain(|segment| !new.flushes.contains(segment.flushes.end()));
        segments.push(Arc::new(new));
        segments.sort_by_key(|segment| *segment.flushes.end());
        *list = segments.into();
    }
}

fn last_flush(segments: &[Arc<Segment>]) -> u64 {
    segments.last().map_or(0, |segment| *segment.flushes.end())
}
