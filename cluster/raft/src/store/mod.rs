//! Row store for the replicated state: ordered rows, consistent between batches.
//!
//! Applied batches go into a memtable and are visible at once. In the background the memtable is
//! frozen, written to a redo file, moved into sled in small batches, and made durable by flush and
//! fdatasync. A node that crashes in between replays the redo file at startup, so sled always
//! resumes from one applied index; changes that were only in memory are replayed from the log. The
//! rows are derived data: they can be deleted at any time and are rebuilt from snapshot and log.

mod block;
mod bloom;
mod cache;
mod export;
mod fence;
mod flush_schedule;
mod generation;
mod memtable;
mod memtable_rows;
pub(crate) mod row_file;
mod rows;
#[cfg(test)]
mod tests;
mod undo;

use std::{
    fs, io,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    path::{Path, PathBuf},
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, Ordering},
    },
    thread::{self, JoinHandle},
    time::Duration,
};

use parking_lot::{Condvar, Mutex, MutexGuard, RwLock};
use proto::store::{Batch, View, space};

pub(crate) use self::memtable::WriteBatch;
use self::{
    cache::Cache,
    flush_schedule::{FlushPauses, FlushState},
    generation::{
        create_generation, current, open_generation, quarantine, redo_path, remove_others,
        write_redo,
    },
    memtable::{Memtables, MemtablesView},
    memtable_rows::Memtable,
    rows::{Change, MemoryRows, Rows},
    undo::UndoLog,
};
use crate::file::write_durably;

/// The form of the rows; another number is read by another program.
const FORMAT_KEY: &[u8] = &[space::CLUSTER, b'f'];
const FORMAT: &[u8] = &[2];
/// Rows given to the disk at once: a few milliseconds of work.
const WRITE_ROWS: usize = 1024;
/// Of the time between two flushes, the share that one is spread over.
const FLUSH_SHARE: f64 = 0.8;

/// Sizes of the store.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// The memtable is flushed when it is this large.
    pub table_bytes: usize,
    /// Commands wait when the memtables are this large; from half of it on, flushes hurry.
    pub table_bytes_max: usize,
    /// Clean rows kept for reading.
    pub cache_bytes: usize,
    /// sled's own cache.
    pub sled_bytes: u64,
    /// The memtable is flushed at this age. The background flush is spread over most of this time:
    /// in one burst it would monopolise a core and the disk for a second.
    pub flush_after: Duration,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            table_bytes: 32 << 20,
            table_bytes_max: 256 << 20,
            cache_bytes: 64 << 20,
            sled_bytes: 64 << 20,
            flush_after: Duration::from_secs(5),
        }
    }
}

/// Why rows cannot be read or written. The node must stop: what it holds is not known any more.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The disk failed.
    #[error("store file")]
    Io(#[from] io::Error),
    /// sled failed.
    #[error("stored rows")]
    Sled(#[source] sled::Error),
    /// sled panicked, as it does over some damage.
    #[error("stored rows are damaged")]
    Panicked,
    /// The rows are not of this program's form.
    #[error("stored rows have an unknown format")]
    Format,
    /// The store failed before.
    #[error("the store has stopped after a failure")]
    Stopped,
}

impl StoreError {
    /// Whether another process, and not damage, keeps the rows from opening.
    pub(super) fn is_lock(&self) -> bool {
        matches!(self, Self::Sled(sled::Error::Io(error)) if error.to_string().contains("lock"))
    }
}

/// Thrown by a view whose rows are unreadable, caught in [`Store::read`].
struct Unreadable(StoreError);

struct Inner {
    tables: RwLock<Memtables>,
    cache: Cache,
    /// Memory of the round before.
    spare: Mutex<Memtable>,
    options: Options,
    /// Held while flushing, or while reading only the disk.
    disk: Mutex<Disk>,
    pace: Mutex<FlushState>,
    paced: Condvar,
    failed: AtomicBool,
}

struct Disk {
    dir: Option<PathBuf>,
    generation: u64,
    /// Those of the exports that scan this generation.
    undo_logs: Vec<Weak<UndoLog>>,
}

/// The store. Cheap to clone.
#[derive(Clone)]
pub struct Store {
    inner: Arc<Inner>,
}

/// The thread that flushes.
pub(crate) struct Flusher {
    store: Store,
    thread: JoinHandle<()>,
}

impl Store {
    /// A store that keeps nothing.
    #[must_use]
    pub fn memory(options: Options) -> Self {
        let disk = Disk { dir: None, generation: 0, undo_logs: Vec::new() };
        Self::new(Arc::new(MemoryRows::default()), disk, options)
    }

    /// Opens the rows in `dir`. Damaged rows are quarantined and the store begins empty; the second
    /// value says why.
    ///
    /// # Errors
    /// The disk fails, or another process has the rows open.
    pub fn open(dir: &Path, options: Options) -> Result<(Self, Option<StoreError>), StoreError> {
        fs::create_dir_all(dir)?;
        let generation = current(dir)?;
        let suspect = dir.join("SUSPECT");
        let opened = match generation {
            Some(_) if suspect.exists() => Err(StoreError::Panicked),
            Some(number) => open_generation(dir, number, options.sled_bytes),
            None => create_generation(dir, 0, options.sled_bytes),
        };
        let generation = generation.unwrap_or_default();
        let (rows, generation, reason) = match opened {
            Ok(rows) => (rows, generation, None),
            Err(error) if error.is_lock() => return Err(error),
            Err(error) => {
                quarantine(dir, generation)?;
                let next = generation.saturating_add(1);
                (create_generation(dir, next, options.sled_bytes)?, next, Some(error))
            }
        };
        if suspect.exists() {
            fs::remove_file(&suspect)?;
        }
        remove_others(dir, generation)?;
        let disk = Disk { dir: Some(dir.to_owned()), generation, undo_logs: Vec::new() };
        Ok((Self::new(Arc::new(rows), disk, options), reason))
    }

    fn new(rows: Arc<dyn Rows>, disk: Disk, options: Options) -> Self {
        let inner = Inner {
            tables: RwLock::new(Memtables::new(rows)),
            cache: Cache::new(options.cache_bytes),
            spare: Mutex::default(),
            options,
            disk: Mutex::new(disk),
            pace: Mutex::default(),
            paced: Condvar::new(),
            failed: AtomicBool::new(false),
        };
        Self { inner: Arc::new(inner) }
    }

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

    /// Shows one state to `look`, which sees no later change.
    ///
    /// # Errors
    /// Rows are unreadable; the store is marked and rebuilt at the next start.
    pub fn read<T>(&self, look: impl FnOnce(&dyn View) -> T) -> Result<T, StoreError> {
        self.look(|view| look(&view))
    }

    fn look<T>(&self, look: impl FnOnce(MemtablesView<'_>) -> T) -> Result<T, StoreError> {
        self.check()?;
        let tables = self.inner.tables.read();
        // Again with the tables in hand: those of a store that was closed meanwhile are empty.
        self.check()?;
        let view = MemtablesView { tables: &tables, cache: &self.inner.cache };
        let seen = caught(|| look(view));
        if seen.is_err() {
            drop(tables);
            self.suspect();
        }
        seen
    }

    /// Makes changes visible.
    ///
    /// # Errors
    /// The store failed before.
    pub fn commit(&self, batch: Batch) -> Result<(), StoreError> {
        let mut changes = Memtable::default();
        changes.take(batch);
        self.merge(&changes)
    }

    /// Has `work` make a round of changes, which become visible together, or not at all if it
    /// fails.
    pub(crate) fn change<T>(
        &self,
        work: impl FnOnce(&mut WriteBatch<'_>) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        let spare = std::mem::take(&mut *self.inner.spare.lock());
        let (mut changes, done) = self.look(|view| {
            let mut draft = WriteBatch::new(view, spare);
            let done = work(&mut draft);
            (draft.finish(), done)
        })?;
        let done = done?;
        self.merge(&changes)?;
        changes.clear();
        *self.inner.spare.lock() = changes;
        Ok(done)
    }

    /// Waits when far more was applied than the disk has taken.
    fn merge(&self, changes: &Memtable) -> Result<(), StoreError> {
        let bytes = {
            let mut tables = self.inner.tables.write();
            tables.merge(changes, &self.inner.cache)
        };
        if bytes < self.inner.options.table_bytes {
            return self.check();
        }
        let mut pace = self.inner.pace.lock();
        let is_full = bytes >= self.inner.options.table_bytes_max / 2;
        if !pace.wanted || pace.is_full != is_full {
            pace.wanted = true;
            pace.is_full = is_full;
            self.inner.paced.notify_all();
        }
        let flushes = pace.flushes;
        while bytes >= self.inner.options.table_bytes_max && pace.flushes == flushes && !pace.stop {
            self.inner.paced.wait(&mut pace);
        }
        drop(pace);
        self.check()
    }

    fn check(&self) -> Result<(), StoreError> {
        let failed = self.inner.failed.load(Ordering::Acquire);
        if failed { Err(StoreError::Stopped) } else { Ok(()) }
    }

    /// Moves what is in memory to disk, durably.
    ///
    /// # Errors
    /// The disk failed.
    pub fn flush(&self) -> Result<(), StoreError> {
        self.flush_over(Duration::ZERO)
    }

    /// The disk, of which a flush in the background lets go as soon as it can.
    fn disk(&self) -> MutexGuard<'_, Disk> {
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
        if outcome.is_err() {
            self.inner.failed.store(true, Ordering::Release);
        }
        let mut pace = self.inner.pace.lock();
        pace.flushes = pace.flushes.saturating_add(1);
        pace.is_full = false;
        pace.stop |= outcome.is_err();
        self.inner.paced.notify_all();
        outcome
    }

    /// No single step may take long: with all nodes flushing at once, write latency would suffer.
    fn flush_held(&self, disk: &Disk, time: Duration) -> Result<(), StoreError> {
        self.check()?;
        let (frozen, rows) = {
            let mut tables = self.inner.tables.write();
            let Some(frozen) = tables.freeze() else { return Ok(()) };
            (frozen, Arc::clone(&tables.rows))
        };
        let redo = disk.dir.as_ref().map(|dir| redo_path(dir, disk.generation));
        let undo_logs: Vec<_> = disk.undo_logs.iter().filter_map(Weak::upgrade).collect();
        // Rows are written twice, preserved for each export, and then forgotten.
        let pieces = frozen.len().div_ceil(WRITE_ROWS).saturating_mul(2 + undo_logs.len());
        let pieces = pieces.saturating_add(frozen.pieces());
        let pieces = u32::try_from(pieces).unwrap_or(u32::MAX);
        let mut breaks = FlushPauses::new((&self.inner.pace, &self.inner.paced), time, pieces);
        if let Some(redo) = &redo {
            write_redo(redo, &frozen, WRITE_ROWS, || breaks.take())?;
        }
        for undo_log in undo_logs {
            undo_log.preserve(&*rows, &frozen, || breaks.take());
        }
        let mut changes = frozen.iter();
        loop {
            let some: Vec<Change<'_>> = changes.by_ref().take(WRITE_ROWS).collect();
            if some.is_empty() {
                break;
            }
            rows.write(&some)?;
            breaks.take();
        }
        drop(changes);
        rows.sync()?;
        if let Some(redo) = &redo {
            fs::remove_file(redo)?;
        }
        self.inner.tables.write().thaw();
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

    /// Bytes in memory that the disk does not have.
    #[must_use]
    pub fn table_bytes(&self) -> usize {
        self.inner.tables.read().bytes()
    }

    /// Bytes on disk.
    #[must_use]
    pub fn disk_bytes(&self) -> u64 {
        let tables = self.inner.tables.read();
        tables.rows.disk_bytes()
    }

    /// Closes the files, although clones of the store may live on: they read nothing any more.
    pub(crate) fn close(&self) {
        self.inner.failed.store(true, Ordering::Release);
        let nothing: Arc<dyn Rows> = Arc::new(MemoryRows::default());
        *self.inner.tables.write() = Memtables::new(nothing);
    }

    /// Notes that the rows must be rebuilt at the next start.
    fn suspect(&self) {
        self.inner.failed.store(true, Ordering::Release);
        if let Some(dir) = &self.inner.disk.lock().dir
            && let Err(error) = write_durably(&dir.join("SUSPECT"), &[])
        {
            tracing::error!(%error, "the damaged store could not be marked");
        }
    }
}

impl Flusher {
    /// Flushes what is left and ends the thread.
    pub(crate) fn stop(self) {
        self.store.inner.pace.lock().stop = true;
        self.store.inner.paced.notify_all();
        let _panicked = self.thread.join();
    }
}

impl Flusher {
    /// Ends the thread and leaves on disk what a killed process would leave.
    pub(crate) fn abandon(self) {
        self.store.inner.failed.store(true, Ordering::Release);
        self.stop();
    }
}

/// Runs what looks at rows; rows that are unreadable are an error here.
fn caught<T>(look: impl FnOnce() -> T) -> Result<T, StoreError> {
    catch_unwind(AssertUnwindSafe(look)).map_err(|thrown| match thrown.downcast::<Unreadable>() {
        Ok(unreadable) => unreadable.0,
        Err(thrown) => resume_unwind(thrown),
    })
}
