//! Merging segments in the background.
//!
//! Each merge has a thread of its own, so that a long one does not hold up those of lower tiers.
//! Its output takes the place of its input by its name alone; see [`super::recover`].

use std::{
    io,
    ops::Range,
    sync::{Arc, atomic::Ordering},
    thread::{self, JoinHandle},
    time::Duration,
};

use platform_runtime::{
    background,
    conditions::{Condition, MINUTE},
};
use proto::store::Direction;

use super::{
    Shared,
    cursor::{Cursor, MergingCursor},
    file::{self, Flushes, Segment},
    last_flush,
    merge_policy::{Candidate, next_merge},
    writer::SegmentWriter,
};
use crate::{clock, copy_writer::room_for_copy, store::StoreError};

/// A merge on request looks this often whether the running ones have ended.
const WAIT_EVERY: Duration = Duration::from_millis(20);

const MERGE_FAILING: Condition = Condition::new(
    "mergeFailing",
    "Check the data folder's disk. Reads get slower meanwhile.",
    "/docs/operating/on-call.html#a-full-disk",
)
.after(MINUTE);

/// The state of the merges of one generation.
#[derive(Default)]
pub(super) struct Merges {
    running: Vec<Flushes>,
    threads: Vec<JoinHandle<()>>,
    /// The size of the rows that are not dead, and the last flush that it includes.
    live_bytes: Option<(u64, u64)>,
    /// A merge of everything waits for the running ones, so no other may start.
    is_reserved: bool,
}

impl Merges {
    pub(super) const fn note_live_bytes(&mut self, bytes: u64, last_flush: u64) {
        self.live_bytes = Some((bytes, last_flush));
    }

    fn live_bytes_of(&self, segments: &[Arc<Segment>]) -> Option<u64> {
        let (bytes, flush) = self.live_bytes?;
        (flush == last_flush(segments)).then_some(bytes)
    }
}

/// One merge.
struct Merge {
    flushes: Flushes,
    input: Vec<Arc<Segment>>,
    older: Vec<Arc<Segment>>,
}

impl Shared {
    /// Starts a merge if one is due. If it cannot, the next flush tries again.
    pub(super) fn start_merge(self: &Arc<Self>) {
        if let Err(error) = self.try_start_merge() {
            tracing::warn!(%error, "segments of the row store stay unmerged for now");
            MERGE_FAILING
                .occurred("", format_args!("The files of the rows cannot be merged: {error}"));
        }
    }

    fn try_start_merge(self: &Arc<Self>) -> io::Result<()> {
        let mut merges = self.merges.lock();
        if merges.is_reserved || self.is_closing.load(Ordering::Acquire) {
            return Ok(());
        }

        let segments = self.segments();
        let now_s = clock::unix_ms() / 1_000;
        let candidate = |segment: &Arc<Segment>| Candidate {
            bytes: segment.bytes,
            rows: segment.summary.rows,
            removals: segment.summary.removals,
            age_s: now_s.saturating_sub(segment.written_at_s),
            is_merging: merges.running.iter().any(|merge| merge.contains(segment.flushes.end())),
        };
        let candidates: Vec<_> = segments.iter().map(candidate).collect();
        let live_bytes = merges.live_bytes_of(&segments);
        // An idle node comes here every few seconds, and need not ask the disk each time.
        if next_merge(&candidates, live_bytes, u64::MAX).is_none() {
            return Ok(());
        }
        let due = next_merge(&candidates, live_bytes, room_for_copy(&self.dir)?);
        let Some(merge) = due.and_then(|range| Merge::of(&segments, range)) else { return Ok(()) };

        let flushes = merge.flushes.clone();
        let shared = Arc::clone(self);
        let thread = thread::Builder::new().name("merge".into());
        let thread = thread.spawn(move || shared.run_merge(merge))?;

        merges.running.push(flushes);
        merges.threads.retain(|earlier| !earlier.is_finished());
        merges.threads.push(thread);
        Ok(())
    }

    /// Merges everything, after the merges that are running.
    pub(super) fn merge_all(&self) -> Result<(), StoreError> {
        let mut merges = self.merges.lock();
        merges.is_reserved = true;
        while !merges.running.is_empty() {
            parking_lot::MutexGuard::unlocked(&mut merges, || thread::park_timeout(WAIT_EVERY));
        }
        merges.is_reserved = false;

        let segments = self.segments();
        let Some(merge) = Merge::of(&segments, 0..segments.len()) else { return Ok(()) };
        merges.running.push(merge.flushes.clone());
        drop(merges);

        let merged = background::with_low_priority(|| self.merge(&merge));
        self.merges.lock().running.retain(|running| *running != merge.flushes);
        if self.is_closing.load(Ordering::Acquire) { Err(StoreError::Stopped) } else { merged }
    }

    /// Waits until no merge runs.
    pub(super) fn join_merges(&self) {
        loop {
            // A merge may start the next one before it ends.
            let Some(thread) = self.merges.lock().threads.pop() else { return };
            // Its input is untouched if it panicked.
            let _panicked = thread.join();
        }
    }

    fn run_merge(self: &Arc<Self>, merge: Merge) {
        background::lower_priority();
        let merged = self.merge(&merge);
        self.merges.lock().running.retain(|running| *running != merge.flushes);
        drop(merge);

        match merged {
            Ok(()) => self.start_merge(),
            Err(error) if error.is_disk_full() => {
                tracing::warn!(%error, "segments of the row store stay unmerged for now");
                MERGE_FAILING
                    .occurred("", format_args!("The files of the rows cannot be merged: {error}"));
            }
            Err(error) => *self.failure.lock() = Some(error),
        }
    }

    fn merge(&self, Merge { flushes, input, older }: &Merge) -> Result<(), StoreError> {
        let mut writer = SegmentWriter::create(self, flushes.clone(), older.clone())?;
        let cursors = input.iter().map(|segment| Cursor::seek(segment, &[], Direction::Up));
        let mut changes = MergingCursor::new(cursors.collect::<Result<_, _>>()?);

        while let Some(change) = changes.change() {
            if self.is_closing.load(Ordering::Acquire) {
                return Ok(());
            }
            writer.push(change)?;
            changes.advance()?;
        }

        self.publish(writer.finish()?);
        for segment in input {
            background::remove_file(&file::path(&self.dir, &segment.flushes))?;
        }
        Ok(())
    }
}

impl Merge {
    /// `None` for fewer than two segments, whose output would have the name of its input.
    fn of(segments: &[Arc<Segment>], range: Range<usize>) -> Option<Self> {
        let older = segments.get(..range.start)?.to_vec();
        let input @ [first, .., last] = segments.get(range)? else { return None };
        let flushes = *first.flushes.start()..=*last.flushes.end();
        Some(Self { flushes, input: input.to_vec(), older })
    }
}
