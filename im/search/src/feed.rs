//! Changes on their way from the thread that applies commands to the index's files.

use std::{collections::VecDeque, sync::Arc, time::Instant};

use parking_lot::{Condvar, Mutex};
use proto::{store::Batch, time::LogTime};
use state_chat::MessageWrite;

use crate::{clock, snapshot::Snapshot, upkeep::UpkeepRequest};

/// Changes of this size are written as one batch: about 15 000 messages of 100 bytes. Each search
/// reads those that wait, and each batch costs a segment.
pub(crate) const BATCH_BYTES: usize = 4 << 20;
/// Most changes that wait. The indexer takes further ones from the rows.
const PENDING_BYTES_MAX: usize = 32 << 20;
/// What a change takes in memory beside its row.
pub(crate) const CHANGE_BYTES: usize = 128;

/// A message that the command at a time wrote or removed.
pub(crate) struct Change {
    pub(crate) at: LogTime,
    pub(crate) write: MessageWrite,
}

/// The changes of commands that became visible together.
pub(crate) type Round = Arc<[Change]>;

/// What the feed, the indexer and searches share. The lock is never held for I/O.
#[derive(Default)]
pub(crate) struct Shared {
    pub(crate) state: Mutex<State>,
    /// The indexer may have work.
    pub(crate) changed: Condvar,
}

#[derive(Default)]
pub(crate) struct State {
    /// What the files hold; `None` while they are closed, and no changes are kept.
    pub(crate) snapshot: Option<Arc<Snapshot>>,
    /// What the files do not hold yet, the oldest first.
    pub(crate) pending: Vec<Round>,
    pub(crate) pending_bytes: usize,
    /// When the first change came after the files were last rid of removed text.
    pub(crate) unerased_since: Option<Instant>,
    /// The log time of the rows. No later change has an earlier time.
    pub(crate) visible_at: Option<LogTime>,
    /// Changes from this time on may be missing, and the indexer has not begun to look for them.
    pub(crate) missed_since: Option<LogTime>,
    /// The snapshot and the pending changes together have every message.
    pub(crate) is_complete: bool,
    /// A search could not read the files.
    pub(crate) is_damaged: bool,
    /// What operators wait for, the oldest first.
    pub(crate) requests: VecDeque<UpkeepRequest>,
    pub(crate) is_started: bool,
    pub(crate) is_stopping: bool,
}

impl State {
    pub(crate) fn miss_since(&mut self, at: LogTime) {
        self.missed_since = Some(self.missed_since.map_or(at, |earlier| earlier.min(at)));
        self.set_complete(false);
    }

    pub(crate) fn set_complete(&mut self, is_complete: bool) {
        self.is_complete = is_complete;
        metrics::gauge!("stoa_im_search_index_complete").set(u8::from(is_complete));
    }
}

/// The index's end on the thread that applies commands. It never waits for the indexer.
pub struct Feed {
    shared: Arc<Shared>,
    round: Vec<Change>,
    round_bytes: usize,
    is_restored: bool,
}

impl Feed {
    pub(crate) const fn new(shared: Arc<Shared>) -> Self {
        Self { shared, round: Vec::new(), round_bytes: 0, is_restored: false }
    }

    /// A command was applied at a time, and changed the rows of `batch`.
    pub fn on_applied(&mut self, at: LogTime, batch: &Batch) {
        for write in MessageWrite::all_in(batch) {
            self.round_bytes += write.row_bytes() + CHANGE_BYTES;
            self.round.push(Change { at, write });
        }
    }

    /// The rows were loaded, or replaced by those of a snapshot.
    pub const fn on_restored(&mut self) {
        self.is_restored = true;
    }

    /// Readers of the rows now see what was applied or restored, up to a time. The indexer may not
    /// learn of a change earlier: it would take the older rows for the truth.
    pub fn on_visible(&mut self, at: LogTime) {
        let round = (!self.round.is_empty()).then(|| self.round.drain(..).collect::<Round>());
        let bytes = std::mem::take(&mut self.round_bytes);

        let mut state = self.shared.state.lock();
        let since = state.visible_at.replace(at).map_or(at, |before| before.min(at));
        if std::mem::take(&mut self.is_restored) {
            state.miss_since(since);
            self.shared.changed.notify_one();
        }
        let Some(round) = round.filter(|_| state.snapshot.is_some()) else { return };

        let before = state.pending_bytes;
        if before + bytes > PENDING_BYTES_MAX {
            metrics::counter!("stoa_im_search_index_overflows_total").increment(1);
            state.miss_since(since);
            self.shared.changed.notify_one();
            return;
        }
        state.pending.push(round);
        state.pending_bytes += bytes;

        let starts_timer = state.unerased_since.is_none();
        state.unerased_since.get_or_insert_with(clock::now);
        if starts_timer || (before < BATCH_BYTES && state.pending_bytes >= BATCH_BYTES) {
            self.shared.changed.notify_one();
        }
    }
}
