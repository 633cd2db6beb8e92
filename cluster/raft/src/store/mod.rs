//! Row store for the replicated state: ordered rows, consistent between batches.
//!
//! Applied batches go into a memtable and are visible at once. In the background the memtable is
//! frozen, and its rows of messages become a new segment. The others are written to a redo file
//! that names this segment, moved into sled in small batches, and made durable by flush and
//! fdatasync. A node that crashes in between replays the redo file at startup, so the store always
//! resumes from one applied index; changes that were only in memory are replayed from the log. The
//! rows are derived data: they can be deleted at any time and are rebuilt from snapshot and log.
//! That happens when they do not add up to their sum; see `totals`.

mod block;
mod bloom;
mod cache;
mod export;
mod fence;
mod flush;
mod flush_schedule;
mod generation;
mod memtable;
mod memtable_rows;
mod migration;
pub(crate) mod row_file;
mod rows;
mod segments;
#[cfg(test)]
mod tests;
mod totals;
mod undo;
mod upkeep;

use std::{
    fs, io,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    path::{Path, PathBuf},
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use parking_lot::{Condvar, Mutex, RwLock};
use proto::store::{Batch, View, space};

pub use self::segments::SegmentStats;
use self::{
    cache::Cache,
    flush_schedule::FlushState,
    generation::{create_generation, current, open_generation, quarantine, remove_others},
    memtable::{Memtables, MemtablesView},
    memtable_rows::Memtable,
    rows::{MemoryRows, Rows},
    undo::UndoLog,
};
pub(crate) use self::{
    flush::Flusher,
    memtable::WriteBatch,
    totals::{POSITION_KEY, RowTotals, TotalsCheck},
};
use crate::file::write_durably;

/// The form of the rows; another number is read by another program.
const FORMAT_KEY: &[u8] = &[space::CLUSTER, b'f'];
const FORMAT: &[u8] = &[3];
/// Above every key.
const KEY_END: &[u8] = &[0xff];
/// The mark of rows that must be rebuilt at the next start.
const SUSPECT_FILE: &str = "SUSPECT";
/// Rows given to the disk at once: a few milliseconds of work.
const WRITE_ROWS: usize = 1024;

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
    /// The rows do not add up to the sum that is stored with them.
    #[error("the rows do not match their checksum")]
    WrongSum,
    /// The folder of the current rows is gone, or the file that names it is wrong.
    #[error("the rows that the file CURRENT names are missing")]
    Missing,
    /// An earlier run has found damage, and stopped.
    #[error("the node stopped at damaged rows")]
    Suspect,
    /// A segment is not as it was written.
    #[error("a segment of the stored rows is damaged: {0}")]
    Segment(&'static str),
    /// The disk does not return a part of a segment.
    #[error("a segment of the stored rows cannot be read")]
    SegmentRead(#[source] io::Error),
    /// There is no room to migrate the rows of an earlier release.
    #[error(
        "the stored rows are copied once into a new layout, which needs {needed_bytes} free bytes on their disk, but {free_bytes} are free"
    )]
    NoRoomToMigrate {
        /// The size of the old rows.
        needed_bytes: u64,
        /// What the disk has left.
        free_bytes: u64,
    },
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

    /// Whether the disk is full, which says nothing about the rows.
    pub(crate) fn is_disk_full(&self) -> bool {
        match self {
            Self::Io(error) | Self::Sled(sled::Error::Io(error)) => {
                matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
            }
            other => matches!(other, Self::NoRoomToMigrate { .. }),
        }
    }

    /// Whether the process is out of file descriptors, which says nothing about the rows either.
    fn is_out_of_files(&self) -> bool {
        use rustix::io::Errno;
        matches!(self, Self::Io(error) | Self::Sled(sled::Error::Io(error))
            if matches!(Errno::from_io_error(error), Some(Errno::MFILE | Errno::NFILE)))
    }

    /// The error of a copy that is being written, which says nothing about its original.
    fn of_copy(self) -> Self {
        match self {
            Self::Io(error) | Self::Sled(sled::Error::Io(error)) => Self::Io(error),
            other => Self::Io(io::Error::other(other)),
        }
    }

    /// Whether the stored rows are not as they were written.
    pub(crate) fn is_damage(&self) -> bool {
        match self {
            Self::Sled(_) => !self.is_disk_full() && !self.is_out_of_files() && !self.is_lock(),
            Self::Panicked | Self::WrongSum | Self::Segment(_) | Self::SegmentRead(_) => true,
            _ => false,
        }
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
    /// `None` for rows in memory.
    dir: Option<PathBuf>,
    /// Held while flushing, or while reading only the disk.
    disk: Mutex<Disk>,
    pace: Mutex<FlushState>,
    paced: Condvar,
    failed: AtomicBool,
}

struct Disk {
    generation: u64,
    /// Those of the exports that scan this generation.
    undo_logs: Vec<Weak<UndoLog>>,
}

/// The store. Cheap to clone.
#[derive(Clone)]
pub struct Store {
    inner: Arc<Inner>,
}

impl Store {
    /// A store that keeps nothing.
    #[must_use]
    pub fn memory(options: Options) -> Self {
        Self::new(
            Memtables::new(Arc::new(MemoryRows::default()), RowTotals::default()),
            None,
            0,
            options,
        )
    }

    /// Opens the rows in `dir`. Damaged rows are quarantined and the store begins empty; the second
    /// value says why.
    ///
    /// # Errors
    /// The disk fails, or another process has the rows open.
    pub fn open(dir: &Path, options: Options) -> Result<(Self, Option<StoreError>), StoreError> {
        fs::create_dir_all(dir)?;
        let generation = current(dir)?;
        let suspect = dir.join(SUSPECT_FILE);
        let create = |number| {
            let rows = create_generation(dir, number, options.sled_bytes)?;
            Ok((rows, RowTotals::default(), number))
        };
        let opened = match generation {
            Some(_) if suspect.exists() => Err(StoreError::Suspect),
            Some(number) => open_generation(dir, number, options.sled_bytes),
            None => create(0),
        };
        let generation = generation.unwrap_or_default();
        let ((rows, totals, generation), reason) = match opened {
            Ok(opened) => (opened, None),
            Err(error) if error.is_lock() || error.is_disk_full() || error.is_out_of_files() => {
                return Err(error);
            }
            Err(error) => {
                quarantine(dir, generation)?;
                (create(generation.saturating_add(1))?, Some(error))
            }
        };
        if suspect.exists() {
            fs::remove_file(&suspect)?;
        }
        remove_others(dir, generation)?;

        let tables = Memtables::new(Arc::new(rows), totals);
        let store = Self::new(tables, Some(dir.to_owned()), generation, options);
        store.store_totals()?;
        Ok((store, reason))
    }

    /// Whether a store was ever made in `dir`.
    pub(crate) fn exists(dir: &Path) -> io::Result<bool> {
        Ok(current(dir)?.is_some())
    }

    /// Has the rows in `dir` quarantined when they are next opened.
    pub(crate) fn condemn(dir: &Path) -> io::Result<()> {
        fs::create_dir_all(dir)?;
        write_durably(&dir.join(SUSPECT_FILE), &[])
    }

    /// Gives the rows of an earlier program their sum.
    fn store_totals(&self) -> Result<(), StoreError> {
        let position = self.read(|view| view.get(POSITION_KEY))?;
        if position.is_some_and(|position| RowTotals::detach(&position).1.is_none()) {
            self.commit(Batch::new())?;
            self.flush()?;
        }
        Ok(())
    }

    fn new(tables: Memtables, dir: Option<PathBuf>, generation: u64, options: Options) -> Self {
        let inner = Inner {
            tables: RwLock::new(tables),
            cache: Cache::new(options.cache_bytes),
            spare: Mutex::default(),
            options,
            dir,
            disk: Mutex::new(Disk { generation, undo_logs: Vec::new() }),
            pace: Mutex::default(),
            paced: Condvar::new(),
            failed: AtomicBool::new(false),
        };
        Self { inner: Arc::new(inner) }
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
        self.change(|draft| {
            draft.take(batch);
            Ok(())
        })
    }

    /// Has `work` make a round of changes, which become visible together, or not at all if it
    /// fails. Only one thread at a time may change the rows.
    pub(crate) fn change<T>(
        &self,
        work: impl FnOnce(&mut WriteBatch<'_>) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        let spare = std::mem::take(&mut *self.inner.spare.lock());
        let ((mut changes, totals), done) = self.look(|view| {
            let mut draft = WriteBatch::new(view, spare);
            let done = work(&mut draft);
            (draft.finish(), done)
        })?;
        let done = done?;
        self.merge(&changes, totals)?;
        changes.clear();
        *self.inner.spare.lock() = changes;
        Ok(done)
    }

    /// Waits when far more was applied than the disk has taken.
    fn merge(&self, changes: &Memtable, totals: RowTotals) -> Result<(), StoreError> {
        let bytes = {
            let mut tables = self.inner.tables.write();
            tables.totals = totals;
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

    /// Refuses all further reads and writes, and has the flusher report that.
    fn fail(&self) {
        self.inner.failed.store(true, Ordering::Release);
        self.inner.pace.lock().wanted = true;
        self.inner.paced.notify_all();
    }

    /// The sums of all rows.
    pub(crate) fn totals(&self) -> RowTotals {
        self.inner.tables.read().totals
    }

    /// Bytes in memory that the disk does not have.
    #[must_use]
    pub fn table_bytes(&self) -> usize {
        self.inner.tables.read().bytes()
    }

    /// Bytes on disk.
    #[must_use]
    pub fn disk_bytes(&self) -> u64 {
        // It asks the disk, for which applying must not wait.
        let rows = Arc::clone(&self.inner.tables.read().rows);
        rows.disk_bytes()
    }

    /// The number and size of the segments, which are a part of [`Self::disk_bytes`].
    #[must_use]
    pub fn segment_stats(&self) -> SegmentStats {
        self.inner.tables.read().rows.segment_stats()
    }

    /// Closes the files, although clones of the store may live on: they read nothing any more.
    pub(crate) fn close(&self) {
        self.inner.failed.store(true, Ordering::Release);
        let nothing: Arc<dyn Rows> = Arc::new(MemoryRows::default());
        *self.inner.tables.write() = Memtables::new(nothing, RowTotals::default());
    }

    /// Notes that the rows must be rebuilt at the next start.
    fn suspect(&self) {
        // No finding: the node stops.
        tracing::error!("the row store is damaged; start the node again to rebuild it");
        // Before the failure is known, which ends the process.
        if let Some(dir) = &self.inner.dir
            && let Err(error) = Self::condemn(dir)
        {
            // No finding: the node stops.
            tracing::error!(%error, "the damaged store could not be marked");
        }
        self.fail();
    }
}

/// Runs what looks at rows; rows that are unreadable are an error here.
fn caught<T>(look: impl FnOnce() -> T) -> Result<T, StoreError> {
    catch_unwind(AssertUnwindSafe(look)).map_err(|thrown| match thrown.downcast::<Unreadable>() {
        Ok(unreadable) => unreadable.0,
        Err(thrown) => resume_unwind(thrown),
    })
}
