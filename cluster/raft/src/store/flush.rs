//! Flushing: moving the memtable to disk, and the thread that does it.

use std::{
    io,
    sync::{Arc, Weak, atomic::Ordering},
    thread::{self, JoinHandle},
    time::Duration,
};

use parking_lot::MutexGuard;
use platform_runtime::background;

use super::{
    Disk, Store, StoreError, WRITE_ROWS,
    flush_schedule::FlushPauses,
    generation::{redo_path, write_redo},
    memtable_rows::Memtable,
    rows::{Change, Rows},
    segments::is_in_segments,
};

/// Of the time between two flushes, the share that one is spread over.
const FLUSH_SHARE: f64 = 0.8;

/// The thread that flushes.
pub(crate) struct Flusher {
    store: Store,
    thread: JoinHandle<()>,
}

impl Flusher {
    /// Flushes what is left and ends the thread.
    pub(crate) fn stop(self) {
        self.store.inner.pace.lock().stop = true;
        self.store.inner.paced.notify_all();
        let _panicked = self.thread.join();
    }

    /// Ends the thread and leaves on disk what a killed process would leave.
    pub(crate) fn abandon(self) {
        self.store.inner.failed.store(true, Ordering::Release);
        self.stop();
    }
}

impl Store {
    /// Starts flushing in the background; `on_failure` is called once when the disk fails.
    pub(crate) fn start_flusher(
        &self,
        on_failure: impl FnOnce(&StoreError) + Send + 'static,
    ) -> io::Result<Flusher> {
        let store = self.clone();
        let thread = thread::Builder::new().name("store".into()).spawn(move || {
            if let Err(error) = store.flush_until_stopped() {
                on_failure(&error);
            }
        })?;
        Ok(Flusher { store: self.clone(), thread })
    }

    /// Moves what is in memory to disk, durably.
    ///
    /// # Errors
    /// The disk failed.
    pub fn flush(&self) -> Result<(), StoreError> {
        self.flush_over(Duration::ZERO)
    }

    /// The disk, of which a flush in the background lets go as soon as it can.
    pub(super) fn disk(&self) -> MutexGuard<'_, Disk> {
        let hurry = |by: fn(usize) -> usize| {
            let mut pace = self.inner.pace.lock();
            pace.hurried_by = by(pace.hurried_by);
            self.inner.paced.notify_all();
        };
        hurry(|count| count.saturating_add(1));
        let disk = self.inner.disk.lock();
        hurry(|count| count.saturating_sub(1));
        disk
    }

    /// Flushes and spreads the work over some time.
    fn flush_over(&self, time: Duration) -> Result<(), StoreError> {
        let disk = if time.is_zero() { self.disk() } else { self.inner.disk.lock() };
        let outcome = self.flush_held(&disk, time);
        if let Err(error) = &outcome {
            self.fail_with(error);
        }
        drop(disk);

        let mut pace = self.inner.pace.lock();
        pace.flushes = pace.flushes.saturating_add(1);
        pace.is_full = false;
        pace.stop |= outcome.is_err();
        self.inner.paced.notify_all();
        outcome
    }

    /// No single step may take long: with all nodes flushing at once, write latency would suffer.
    pub(super) fn flush_held(&self, disk: &Disk, time: Duration) -> Result<(), StoreError> {
        self.check()?;
        self.inner.tables.read().rows.check()?;

        let (frozen, rows, live_bytes) = {
            let mut tables = self.inner.tables.write();
            (tables.freeze(), Arc::clone(&tables.rows), tables.totals.segments.bytes)
        };
        let Some(frozen) = frozen else {
            // Segments grow old on an idle node too.
            rows.merge_if_due(live_bytes);
            return Ok(());
        };
        let redo = self.inner.dir.as_ref().map(|dir| redo_path(dir, disk.generation));
        let undo_logs: Vec<_> = disk.undo_logs.iter().filter_map(Weak::upgrade).collect();
        // Rows are sorted out, written twice unless they went into the segment, preserved for each
        // export, and then forgotten.
        let in_sled = frozen.iter_unsorted().filter(|(key, _)| !is_in_segments(key.bytes)).count();
        let pieces = frozen.len().div_ceil(WRITE_ROWS).saturating_mul(1 + undo_logs.len());
        let pieces = pieces + 2 * in_sled.div_ceil(WRITE_ROWS) + frozen.pieces();
        let pieces = u32::try_from(pieces).unwrap_or(u32::MAX);
        let mut breaks = FlushPauses::new((&self.inner.pace, &self.inner.paced), time, pieces);

        let others = append_to_segment(&*rows, &frozen, || breaks.take())?;
        let last_flush = rows.seal()?;
        if let Some(redo) = &redo {
            write_redo(redo, last_flush, &others, WRITE_ROWS, || breaks.take())?;
        }

        for undo_log in undo_logs {
            undo_log.preserve(&*rows, &frozen, || breaks.take());
        }
        for some in others.chunks(WRITE_ROWS) {
            rows.write(some)?;
            breaks.take();
        }
        rows.sync()?;
        if let Some(redo) = &redo {
            background::remove_file(redo)?;
        }
        self.inner.tables.write().thaw();
        rows.merge_if_due(live_bytes);
        for piece in Arc::into_inner(frozen).into_iter().flat_map(Memtable::into_pieces) {
            drop(piece);
            breaks.take();
        }
        Ok(())
    }

    fn flush_until_stopped(&self) -> Result<(), StoreError> {
        loop {
            let mut pace = self.inner.pace.lock();
            let wait = self.inner.options.flush_after;
            self.inner.paced.wait_while_for(&mut pace, |pace| !pace.wanted && !pace.stop, wait);
            pace.wanted = false;
            let stop = pace.stop;
            drop(pace);
            self.flush_over(wait.mul_f64(FLUSH_SHARE))?;
            if stop {
                return Ok(());
            }
        }
    }
}

/// Appends what belongs in a segment, and returns the other changes. `pause` is called after each
/// piece of the work.
fn append_to_segment<'a>(
    rows: &dyn Rows,
    table: &'a Memtable,
    mut pause: impl FnMut(),
) -> Result<Vec<Change<'a>>, StoreError> {
    let mut others = Vec::new();
    let mut changes = table.iter();
    loop {
        let mut some: Vec<_> = changes.by_ref().take(WRITE_ROWS).collect();
        if some.is_empty() {
            return Ok(others);
        }

        rows.append(&mut some)?;
        others.append(&mut some);
        pause();
    }
}
