//! Write-ahead log (WAL): segment files of checksummed records, written by one thread with one
//! fsync for all requests that arrived during the previous one.
//!
//! Requests are written and called back in order. A torn record at the tail is truncated on open.
//! Corruption before a position that was once durable fails the open, because acknowledged entries
//! would be lost silently. After a failed write or fsync the log accepts nothing more: the disk's
//! contents are unknown.
//!
//! Opening reads only the newest segments, and a summary of each older one. Corruption in an older
//! entry is found when that entry is read, or by the scrub (`verify`). `salvage` makes a new log of
//! what a damaged one still has.

mod index;
mod lock;
mod record;
mod recover;
mod salvage;
mod segment;
mod summary;
mod sync_times;
#[cfg(test)]
mod tests;
mod verify;
mod wal_writer;

use std::{
    io,
    ops::Range,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use proto::cluster::ClusterId;
use serde::{Deserialize, Serialize};
use tokio::sync::{Notify, mpsc, oneshot};

use self::{index::Index, sync_times::SlowSyncs, wal_writer::WalWriter};
pub(crate) use self::{
    lock::LogLock,
    salvage::{Salvage, quarantine_path, salvage, write_replacement},
};
use crate::{
    clock::TimeSource,
    latency::{LatencyHistogram, WriteLatency},
    queue_worker,
};

/// Requests that wait for the writer before `append` waits too.
const REQUESTS_MAX: usize = 4096;

/// Has the index of an entry that did not read back.
const SUSPECT_FILE: &str = "SUSPECT";

/// An entry's id: the leader that wrote it, and its index.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct EntryId {
    /// The leader's term.
    pub term: u64,
    /// The leader.
    pub node: u64,
    /// Position in the log, contiguous from 0.
    pub index: u64,
}

/// This node's persisted raft vote. Votes are ordered as raft orders them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Vote {
    /// The term voted in.
    pub term: u64,
    /// The candidate.
    pub node: u64,
    /// Whether a quorum granted it.
    pub committed: bool,
}

/// What an entry carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryKind {
    /// Nothing: a new leader's first entry.
    Blank,
    /// Commands.
    Normal,
    /// A cluster membership.
    Membership,
}

/// One entry of the log. Cheap to clone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Its name.
    pub id: EntryId,
    /// What the payload is.
    pub kind: EntryKind,
    /// Opaque here.
    pub payload: Bytes,
}

/// Sizes of the log.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// A segment file is this large unless one group of writes is larger.
    pub segment_bytes: usize,
    /// Entries kept in memory for replication, besides those not yet written.
    pub recent_bytes: usize,
}

impl Default for Options {
    fn default() -> Self {
        Self { segment_bytes: 64 << 20, recent_bytes: 32 << 20 }
    }
}

/// Why a log does not open or take a write.
#[derive(Debug, thiserror::Error)]
pub enum LogError {
    /// The disk failed.
    #[error("log file {path}")]
    Io {
        /// Which file or folder.
        path: PathBuf,
        /// The underlying error.
        #[source]
        source: io::Error,
    },
    /// Another process has the log open.
    #[error("{path} is in use by another process")]
    InUse {
        /// The lock file.
        path: PathBuf,
    },
    /// Something that was durable once does not read back.
    #[error("{path} is damaged at byte {offset}")]
    Damaged {
        /// Which segment.
        path: PathBuf,
        /// The byte offset.
        offset: usize,
    },
    /// Records read well but do not fit together.
    #[error("{path} does not continue the log at byte {offset}")]
    Gap {
        /// Which segment.
        path: PathBuf,
        /// The byte offset.
        offset: usize,
    },
}

/// Called when a request is durable, or has failed.
pub type DurableCallback = Box<dyn FnOnce(io::Result<()>) + Send>;

pub(crate) enum Request {
    Append { entries: Vec<Entry>, done: DurableCallback },
    Vote { vote: Vote, done: DurableCallback },
    Committed,
    Truncate { since: u64, last: Option<EntryId>, done: DurableCallback },
    Purge { upto: EntryId, done: DurableCallback },
    Claim(ClusterId),
    Roll { done: DurableCallback },
    Probe,
    Close { done: DurableCallback },
}

/// Write counters, for metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WalStats {
    /// Entries made durable.
    pub entries: u64,
    /// Syncs of a segment.
    pub syncs: u64,
    /// Bytes of records written.
    pub bytes: u64,
}

pub(crate) struct LogInner {
    dir: PathBuf,
    index: Mutex<Index>,
    sync_times: LatencyHistogram,
    slow_syncs: Mutex<SlowSyncs>,
    disk_suspected: Notify,
}

impl LogInner {
    /// A panic while the index was locked leaves it whole: every change is a few assignments.
    fn index(&self) -> MutexGuard<'_, Index> {
        self.index.lock()
    }
}

/// The log. One writer at a time must call the writing methods; readers may be many.
#[derive(Clone)]
pub struct Log {
    shared: Arc<LogInner>,
    requests: mpsc::Sender<Request>,
}

impl Log {
    /// Opens the log in `dir`, which is created when missing, and starts its writer.
    ///
    /// # Errors
    /// [`LogError`], see its variants.
    pub fn open(dir: &Path, options: Options) -> Result<Self, LogError> {
        Self::open_locked(TimeSource::Machine, dir, options, LogLock::acquire(dir)?)
    }

    /// As [`Log::open`], for a node that runs on `time` and has taken the [`LogLock`].
    pub(crate) fn open_locked(
        time: TimeSource,
        dir: &Path,
        options: Options,
        lock: LogLock,
    ) -> Result<Self, LogError> {
        let at = |source| LogError::Io { path: dir.to_owned(), source };
        salvage::adopt_replacement(dir).map_err(at)?;
        let (index, writer) = recover::recover(dir, options)?;
        let shared = Arc::new(LogInner {
            dir: dir.to_owned(),
            index: Mutex::new(index),
            sync_times: LatencyHistogram::default(),
            slow_syncs: Mutex::default(),
            disk_suspected: Notify::new(),
        });
        let (requests, queue) = mpsc::channel(REQUESTS_MAX);
        let committer = WalWriter::new(Arc::clone(&shared), queue, writer, lock);

        let log = Self { shared, requests };
        log.read_mark().map_err(at)?;
        queue_worker::spawn("log", time, committer).map_err(at)?;
        Ok(log)
    }

    /// The cluster that the log belongs to, if it says so.
    pub(crate) fn cluster(&self) -> Option<ClusterId> {
        self.shared.index().cluster
    }

    /// Writes whose log this is, unless it says so already. It may block.
    pub(crate) fn claim(&self, cluster: ClusterId) -> io::Result<()> {
        let known = self.cluster();
        match known {
            Some(known) if known == cluster => Ok(()),
            Some(_) => Err(io::Error::other("the log belongs to another cluster than the rows")),
            None => {
                self.shared.index().cluster = Some(cluster);
                self.requests.blocking_send(Request::Claim(cluster)).map_err(stopped)
            }
        }
    }

    /// Begins a new segment, so that a purge can remove the one that was written to.
    pub(crate) async fn roll(&self) -> io::Result<()> {
        let (done, rolled) = oneshot::channel();
        let done = Box::new(move |outcome| drop(done.send(outcome)));
        self.requests.send(Request::Roll { done }).await.map_err(stopped)?;
        rolled.await.map_err(stopped)?
    }

    /// Has the writer use the disk, so that [`Self::stalled_for`] also tells of an idle log.
    pub(crate) fn probe(&self) {
        // A full queue has work enough.
        let _full = self.requests.try_send(Request::Probe);
    }

    /// How long the write that is under way has taken so far.
    pub(crate) fn stalled_for(&self) -> Duration {
        let since = self.shared.index().writing_since;
        since.map_or(Duration::ZERO, |since| TimeSource::Machine.monotonic() - since)
    }

    /// How long the syncs have taken since the log was opened.
    pub(crate) fn sync_times(&self) -> WriteLatency {
        self.shared.sync_times.read()
    }

    pub(crate) fn slow_syncs(&self) -> SlowSyncs {
        *self.shared.slow_syncs.lock()
    }

    /// Waits until a sync has been slow.
    pub(crate) async fn until_disk_is_suspected(&self) {
        self.shared.disk_suspected.notified().await;
    }

    /// Appends entries that follow the last one. They can be read at once; `done` is called when
    /// they are durable.
    ///
    /// # Errors
    /// The writer has stopped, or the entries do not follow the last one.
    pub async fn append(&self, entries: Vec<Entry>, done: DurableCallback) -> io::Result<()> {
        let place = self.requests.reserve().await.map_err(stopped)?;
        self.shared.index().append(&entries)?;
        place.send(Request::Append { entries, done });
        Ok(())
    }

    /// Saves the vote; `done` is called when it is durable.
    ///
    /// # Errors
    /// The writer has stopped.
    pub async fn save_vote(&self, vote: Vote, done: DurableCallback) -> io::Result<()> {
        let place = self.requests.reserve().await.map_err(stopped)?;
        self.shared.index().vote = Some(vote);
        place.send(Request::Vote { vote, done });
        Ok(())
    }

    /// Notes what is known to be committed. Written with the next group, or when
    /// [`Log::write_committed`] asks for it: writing each by itself would wake the writer though no
    /// caller waits for it.
    pub fn save_committed(&self, id: EntryId) {
        self.shared.index().committed = Some(id);
    }

    /// Writes what is known to be committed, without a sync.
    pub fn write_committed(&self) {
        // A full queue is a next group.
        let _full = self.requests.try_send(Request::Committed);
    }

    /// Removes entries from `since` on; `last` is the entry before them.
    ///
    /// # Errors
    /// The writer has stopped.
    pub async fn truncate(
        &self,
        since: u64,
        last: Option<EntryId>,
        done: DurableCallback,
    ) -> io::Result<()> {
        let place = self.requests.reserve().await.map_err(stopped)?;
        let last = self.shared.index().truncate(since, last);
        place.send(Request::Truncate { since, last, done });
        Ok(())
    }

    /// Removes entries up to and with `upto`. Whole segments are unlinked, parts are only
    /// forgotten.
    ///
    /// # Errors
    /// The writer has stopped.
    pub async fn purge(&self, upto: EntryId, done: DurableCallback) -> io::Result<()> {
        let place = self.requests.reserve().await.map_err(stopped)?;
        self.shared.index().purge(upto);
        place.send(Request::Purge { upto, done });
        Ok(())
    }

    /// Writes what is pending and stops the writer; `done` is called when the files are closed.
    ///
    /// # Errors
    /// The writer has stopped before.
    pub async fn close(&self, done: DurableCallback) -> io::Result<()> {
        self.requests.send(Request::Close { done }).await.map_err(stopped)
    }

    /// [`Log::save_vote`] where there is no reactor.
    ///
    /// # Errors
    /// The writer has stopped.
    pub fn blocking_save_vote(&self, vote: Vote, done: DurableCallback) -> io::Result<()> {
        self.shared.index().vote = Some(vote);
        self.requests.blocking_send(Request::Vote { vote, done }).map_err(stopped)
    }

    /// [`Log::close`] where there is no reactor.
    ///
    /// # Errors
    /// The writer has stopped before.
    pub fn blocking_close(&self, done: DurableCallback) -> io::Result<()> {
        self.requests.blocking_send(Request::Close { done }).map_err(stopped)
    }

    /// [`Log::blocking_close`], returning when the lock is released.
    pub(crate) fn close_and_wait(&self) -> io::Result<()> {
        let (done, closed) = oneshot::channel();
        self.blocking_close(Box::new(move |outcome| drop(done.send(outcome))))?;
        closed.blocking_recv().map_err(stopped)?
    }

    /// Entries of `range` that exist, in order, until `bytes_max` is passed; at least one when
    /// there is one.
    ///
    /// # Errors
    /// A segment does not read back.
    pub fn read(&self, range: Range<u64>, bytes_max: usize) -> io::Result<Vec<Entry>> {
        let mut entries = Vec::new();
        let mut bytes = 0_usize;
        for index in range {
            let place = self.shared.index().locate(index);
            let entry = match place {
                index::EntryLocation::Absent => break,
                index::EntryLocation::Memory(entry) => entry,
                index::EntryLocation::Disk { file, offset } => {
                    segment::read_entry(&file, offset, index)
                        .map_err(|_| self.note_damage(index))?
                }
            };
            bytes = bytes.saturating_add(entry.payload.len());
            entries.push(entry);
            if bytes > bytes_max {
                break;
            }
        }
        Ok(entries)
    }

    /// Whether reading `range` needs no disk.
    #[must_use]
    pub fn in_memory(&self, range: &Range<u64>) -> bool {
        let index = self.shared.index();
        index.recent_first().is_none_or(|first| first <= range.start)
            || index.last.is_none_or(|last| last.index < range.start)
    }

    /// The first entry there is.
    #[must_use]
    pub fn first(&self) -> Option<u64> {
        let index = self.shared.index();
        let on_disk = index.disk_range().map(|(first, _)| first);
        on_disk.into_iter().chain(index.recent_first()).min()
    }

    /// The last removed entry and the last entry.
    #[must_use]
    pub fn bounds(&self) -> (Option<EntryId>, Option<EntryId>) {
        let index = self.shared.index();
        (index.purged, index.last)
    }

    /// The saved vote.
    #[must_use]
    pub fn vote(&self) -> Option<Vote> {
        self.shared.index().vote
    }

    /// What was last noted as committed.
    #[must_use]
    pub fn committed(&self) -> Option<EntryId> {
        self.shared.index().committed
    }

    /// Bytes of records in segments that are still there.
    #[must_use]
    pub fn disk_bytes(&self) -> u64 {
        self.shared.index().disk_bytes()
    }

    /// The last entry to purge, if the whole segments before entry `index` exceed `bytes_max`.
    pub(crate) fn last_beyond(&self, index: u64, bytes_max: u64) -> Option<u64> {
        self.shared.index().last_beyond(index, bytes_max)
    }

    /// The last segment and how much of it is written; whatever was called durable lies before.
    #[must_use]
    pub fn end(&self) -> Option<(PathBuf, u64)> {
        self.shared.index().segments.back().map(|last| (last.path.clone(), last.bytes))
    }

    /// What was written since the log was opened.
    #[must_use]
    pub fn stats(&self) -> WalStats {
        self.shared.index().metrics
    }
}

fn stopped<E>(_: E) -> io::Error {
    io::Error::other("the log has stopped after a failed write or sync")
}
