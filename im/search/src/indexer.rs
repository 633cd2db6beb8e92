//! The thread that writes the index. It sleeps without a timer while no change waits.

use std::{
    fs, io,
    panic::{AssertUnwindSafe, catch_unwind},
    path::PathBuf,
    sync::Arc,
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

use platform_runtime::{
    background,
    conditions::{Condition, MINUTE},
};
use proto::{store::View, time::LogTime};
use state_chat::ChatRows;

use crate::{
    catch_up, clock,
    feed::{BATCH_BYTES, Shared, State},
    files::{self, IndexFiles},
    snapshot::Snapshot,
    update::Update,
    upkeep::{UpkeepTask, Verification},
};

/// How long a node lets removed text stay in the files. Erasing rewrites each segment that has
/// some, so it is done for many messages at once.
pub const ERASE_WITHIN: Duration = Duration::from_mins(10);
/// The index leaves so much of the disk to the log and to uploads, which cannot do without.
const FREE_BYTES_MIN: u64 = 1 << 30;
/// The back-off after the second failure in a row. It doubles with each further one.
const BACK_OFF_MIN: Duration = Duration::from_secs(5);
const BACK_OFF_MAX: Duration = Duration::from_hours(1);

const INDEX_FAILING: Condition = Condition::new(
    "searchIndexFailing",
    "Check the data folder's disk. Searches are slower meanwhile.",
    "/docs/chat/search.html#if-it-does-not-work",
)
.after(MINUTE);

/// What the indexer needs of its node.
pub trait Host: Send + 'static {
    /// Shows the rows, unless the node is stopping. Commands wait meanwhile.
    fn read(&self, look: &mut dyn FnMut(&dyn View));

    /// Bytes that are free on the index's disk.
    fn free_bytes(&self) -> u64;
}

/// Where and how the index is kept.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Its folder, in one that exists. The indexer deletes it to rebuild it.
    pub dir: PathBuf,
    /// A random number, for a new index.
    pub salt: u64,
    /// How long a change waits at most, until it is written and what it removed is erased.
    pub erase_within: Duration,
}

/// The running thread.
pub struct Indexer {
    shared: Arc<Shared>,
    thread: JoinHandle<()>,
}

impl Indexer {
    pub(crate) fn start(
        shared: Arc<Shared>,
        settings: Settings,
        host: Box<dyn Host>,
    ) -> io::Result<Self> {
        let thread = thread::Builder::new().name("search-index".into()).spawn({
            let shared = Arc::clone(&shared);
            move || {
                supervise(&shared, &settings, &*host);
                shared.state.lock().requests.clear();
            }
        })?;
        shared.state.lock().is_started = true;
        Ok(Self { shared, thread })
    }

    /// Writes the changes that wait, and ends the thread. Blocks.
    pub fn stop(self) {
        self.shared.state.lock().is_stopping = true;
        self.shared.changed.notify_one();
        // The thread catches the panics of its work.
        let _panicked = self.thread.join();
    }
}

/// Why the indexer does not go on.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Interruption {
    #[error("the node is stopping")]
    Stopping,
    #[error("less than {} MiB of the disk are free", FREE_BYTES_MIN >> 20)]
    DiskFull,
    #[error("its files are damaged")]
    Damaged,
    #[error(transparent)]
    Index(#[from] tantivy::TantivyError),
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// Answers every failure alike: the folder is deleted, which also frees the disk and erases what
/// is due, and the index is built again.
fn supervise(shared: &Shared, settings: &Settings, host: &dyn Host) {
    let mut back_off = Duration::ZERO;
    loop {
        let started_at = clock::now();
        let work = || Writer::open(shared, settings, host)?.run();
        let outcome = catch_unwind(AssertUnwindSafe(work)).unwrap_or(Err(Interruption::Damaged));
        close(shared);
        let error = match outcome {
            Ok(()) | Err(Interruption::Stopping) => return,
            Err(error) => error,
        };

        if clock::now() > started_at + BACK_OFF_MAX {
            back_off = Duration::ZERO;
        }
        metrics::counter!("stoa_im_search_index_failures_total").increment(1);
        tracing::warn!(%error, after_s = back_off.as_secs(), "the search index will be rebuilt");
        INDEX_FAILING.occurred("", format_args!("The search index keeps failing: {error}"));
        delete_files(shared, settings, &error);

        let mut state = shared.state.lock();
        let is_unwanted = |state: &mut State| !state.is_stopping && state.requests.is_empty();
        shared.changed.wait_while_for(&mut state, is_unwanted, back_off);
        if state.is_stopping {
            return;
        }
        back_off = (back_off * 2).clamp(BACK_OFF_MIN, BACK_OFF_MAX);
    }
}

/// Deletes the folder, which settles all requests: neither damage nor removed text is left.
fn delete_files(shared: &Shared, settings: &Settings, cause: &Interruption) {
    let deleted = fs::remove_dir_all(&settings.dir);
    let failure = deleted.err().filter(|error| error.kind() != io::ErrorKind::NotFound);
    if let Some(error) = &failure {
        tracing::error!(%error, "the search index cannot be deleted");
        INDEX_FAILING.occurred("", format_args!("The search index cannot be deleted: {error}"));
    }

    let damage = (!matches!(cause, Interruption::DiskFull)).then(|| cause.to_string());
    let requests = std::mem::take(&mut shared.state.lock().requests);
    for request in requests {
        request.answer(match &failure {
            Some(error) => Err(io::Error::other(format!("it cannot be deleted: {error}"))),
            None => Ok(Verification { bytes: 0, damage: damage.clone() }),
        });
    }
}

/// Lets searches scan, and the feed drop its changes.
fn close(shared: &Shared) {
    let mut state = shared.state.lock();
    state.set_complete(false);
    state.is_damaged = false;
    state.pending_bytes = 0;
    state.unerased_since = None;
    let dropped = (state.snapshot.take(), std::mem::take(&mut state.pending));
    drop(state);
    drop(dropped);
    report_size(0, 0);
}

fn report_size(messages: u64, bytes: u64) {
    metrics::gauge!("stoa_im_search_index_messages").set(messages as f64);
    metrics::gauge!("stoa_im_search_index_bytes").set(bytes as f64);
}

/// The open index, and the work on it.
pub(crate) struct Writer<'a> {
    shared: &'a Shared,
    settings: &'a Settings,
    host: &'a dyn Host,
    files: IndexFiles,
    pub(crate) snapshot: Arc<Snapshot>,
    /// The time from which it is catching up, if it is.
    catching_up_since: Option<LogTime>,
}

impl<'a> Writer<'a> {
    fn open(
        shared: &'a Shared,
        settings: &'a Settings,
        host: &'a dyn Host,
    ) -> Result<Self, Interruption> {
        shared.state.lock().set_complete(false);
        check_room(host)?;
        let files = IndexFiles::open(&settings.dir, settings.salt)?;
        let snapshot = Arc::new(files.snapshot(&[])?);

        let mut state = shared.state.lock();
        state.snapshot = Some(Arc::clone(&snapshot));
        state.miss_since(files.complete_before);
        drop(state);
        Ok(Self { shared, settings, host, files, snapshot, catching_up_since: None })
    }

    fn run(mut self) -> Result<(), Interruption> {
        loop {
            let mut state = self.shared.state.lock();
            while !self.has_work(&state) {
                match self.erase_at(&state) {
                    Some(at) => _ = self.shared.changed.wait_until(&mut state, at),
                    None => self.shared.changed.wait(&mut state),
                }
            }

            if state.is_damaged {
                return Err(Interruption::Damaged);
            }
            if state.is_stopping {
                drop(state);
                return self.write_pending();
            }
            self.catching_up_since = state.missed_since.take();
            let requested = state.requests.front().map(|request| request.task);
            drop(state);
            match (self.catching_up_since, requested) {
                (Some(since), _) => self.catch_up(since)?,
                (None, Some(task)) => self.serve_request(task)?,
                (None, None) => self.do_due_work()?,
            }
        }
    }

    fn serve_request(&mut self, task: UpkeepTask) -> Result<(), Interruption> {
        match task {
            UpkeepTask::Verify => {
                self.files.verify(self.snapshot.messages())?;
            }
            UpkeepTask::Erase => {
                self.shared.state.lock().unerased_since = None;
                self.write_pending()?;
                self.erase()?;
            }
        }

        let bytes = files::folder_bytes(&self.settings.dir)?;
        let request = self.shared.state.lock().requests.pop_front();
        if let Some(request) = request {
            request.answer(Ok(Verification { bytes, damage: None }));
        }
        Ok(())
    }

    fn erase_at(&self, state: &State) -> Option<Instant> {
        state.unerased_since.map(|since| since + self.settings.erase_within)
    }

    fn is_time_to_erase(&self, state: &State) -> bool {
        self.erase_at(state).is_some_and(|at| at <= clock::now())
    }

    fn has_work(&self, state: &State) -> bool {
        state.pending_bytes >= BATCH_BYTES
            || state.missed_since.is_some()
            || state.is_damaged
            || !state.requests.is_empty()
            || state.is_stopping
            || self.is_time_to_erase(state)
    }

    /// Whether [`Self::do_due_work`] has any. Long work asks often, and so ends at a stop.
    pub(crate) fn is_due(&self) -> Result<bool, Interruption> {
        let state = self.shared.state.lock();
        if state.is_stopping {
            return Err(Interruption::Stopping);
        }
        Ok(state.pending_bytes >= BATCH_BYTES || self.is_time_to_erase(&state))
    }

    pub(crate) fn do_due_work(&mut self) -> Result<(), Interruption> {
        let mut state = self.shared.state.lock();
        let is_time_to_erase = self.is_time_to_erase(&state);
        if is_time_to_erase {
            state.unerased_since = None;
        }
        drop(state);

        if is_time_to_erase || self.is_due()? {
            self.write_pending()?;
        }
        if is_time_to_erase { self.erase() } else { Ok(()) }
    }

    fn catch_up(&mut self, since: LogTime) -> Result<(), Interruption> {
        // Changes from before the gap must not overwrite what the rows say.
        self.write_pending()?;
        self.check_mapped_files()?;
        catch_up::run(self, since)?;
        self.catching_up_since = None;
        if self.is_blank() {
            // A commit would have nothing to record, so a node without chat starts no writer.
            self.publish(0, 0)?;
        } else {
            self.commit_pending()?;
        }

        let mut state = self.shared.state.lock();
        let is_complete = state.missed_since.is_none() && !state.is_damaged;
        state.set_complete(is_complete);
        drop(state);
        tracing::debug!(messages = self.snapshot.messages(), "the search index has caught up");
        self.erase()
    }

    /// Whether the files have no message, and claim to be complete up to no time.
    fn is_blank(&self) -> bool {
        self.snapshot.segments.is_empty() && self.files.complete_before == LogTime(0)
    }

    fn erase(&mut self) -> Result<(), Interruption> {
        for segment in self.files.segments_to_erase()? {
            self.check_before_writing()?;
            self.files.erase(segment)?;
            self.publish(0, 0)?;
            if self.is_due()? {
                self.write_pending()?;
            }
        }
        Ok(())
    }

    fn write_pending(&mut self) -> Result<(), Interruption> {
        let is_empty = self.shared.state.lock().pending.is_empty();
        if is_empty { Ok(()) } else { self.commit_pending() }
    }

    /// Writes the changes that wait, and records up to which time the files have all.
    fn commit_pending(&mut self) -> Result<(), Interruption> {
        let state = self.shared.state.lock();
        let rounds = state.pending.clone();
        let bytes = state.pending_bytes;
        let bounds = [state.visible_at, state.missed_since, self.catching_up_since];
        let is_awaited = state.is_stopping || !state.requests.is_empty();
        drop(state);

        self.check_before_writing()?;
        let complete_before = bounds.into_iter().flatten().min().unwrap_or_default();
        let files = &mut self.files;
        let mut commit = || files.commit(Update::of(files.hasher, &rounds), complete_before);
        // All nodes write a batch at the same moment, so no majority would be spared its delay.
        // But the priority is not lowered when the index falls behind, or when somebody waits.
        if (BATCH_BYTES..2 * BATCH_BYTES).contains(&bytes) && !is_awaited {
            background::with_low_priority(commit)?;
        } else {
            commit()?;
        }
        self.publish(rounds.len(), bytes)
    }

    /// Writes what the comparison with the rows has found.
    pub(crate) fn write_found(&mut self, update: Update) -> Result<(), Interruption> {
        if update.bytes == 0 {
            return Ok(());
        }
        self.check_before_writing()?;
        self.files.commit(update, self.catching_up_since.unwrap_or_default())?;
        self.publish(0, 0)
    }

    /// Lets searches see the files as they are, in place of the first pending rounds.
    fn publish(&mut self, rounds: usize, bytes: usize) -> Result<(), Interruption> {
        // The next snapshot would take such a file as it finds it.
        self.check_mapped_files()?;
        self.snapshot = Arc::new(self.files.snapshot(&self.snapshot.segments)?);
        report_size(self.snapshot.messages(), files::folder_bytes(&self.settings.dir)?);

        let mut state = self.shared.state.lock();
        let replaced = state.snapshot.replace(Arc::clone(&self.snapshot));
        let written: Vec<_> = state.pending.drain(..rounds).collect();
        state.pending_bytes -= bytes;
        drop(state);
        drop((replaced, written));
        Ok(())
    }

    fn check_before_writing(&self) -> Result<(), Interruption> {
        check_room(self.host)?;
        self.check_mapped_files()
    }

    /// Reading a mapped file that has been cut short would end the process.
    fn check_mapped_files(&self) -> Result<(), Interruption> {
        if self.snapshot.is_overwritten() { Err(Interruption::Damaged) } else { Ok(()) }
    }

    pub(crate) fn read<T>(&self, look: impl Fn(ChatRows<'_>) -> T) -> Result<T, Interruption> {
        let mut seen = None;
        self.host.read(&mut |rows| seen = Some(look(ChatRows(rows))));
        seen.ok_or(Interruption::Stopping)
    }
}

fn check_room(host: &dyn Host) -> Result<(), Interruption> {
    if host.free_bytes() < FREE_BYTES_MIN { Err(Interruption::DiskFull) } else { Ok(()) }
}
