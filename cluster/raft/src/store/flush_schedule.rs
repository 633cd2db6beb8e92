//! Flush scheduling: triggers, and pacing of a flush over time.

use std::time::Duration;

use parking_lot::{Condvar, Mutex};
use tokio::time::Instant;

use crate::clock;

/// State shared by the flush thread and its waiters.
#[derive(Default)]
pub(super) struct FlushState {
    /// A flush is wanted now.
    pub(super) wanted: bool,
    pub(super) stop: bool,
    /// So many wait for the disk: the flush under way takes no breaks.
    pub(super) hurried_by: usize,
    /// There is little room left: neither does it.
    pub(super) is_full: bool,
    /// Flushes finished, for those who wait for room.
    pub(super) flushes: u64,
}

/// Breaks between the pieces of a flush.
pub(super) struct FlushPauses<'a> {
    pace: (&'a Mutex<FlushState>, &'a Condvar),
    begun: Instant,
    each: Duration,
    taken: u32,
}

impl<'a> FlushPauses<'a> {
    /// Spreads so many pieces over some time.
    pub(super) fn new(
        pace: (&'a Mutex<FlushState>, &'a Condvar),
        time: Duration,
        pieces: u32,
    ) -> Self {
        Self { pace, begun: clock::instant(), each: time / pieces.max(1), taken: 0 }
    }

    /// Waits until the next piece is due.
    pub(super) fn take(&mut self) {
        self.taken = self.taken.saturating_add(1);
        let due = self.begun + self.each.saturating_mul(self.taken);
        let wait = due.saturating_duration_since(clock::instant());
        if wait.is_zero() {
            return;
        }
        let (pace, changed) = self.pace;
        let goes_on = |pace: &mut FlushState| !pace.stop && !pace.is_full && pace.hurried_by == 0;
        changed.wait_while_for(&mut pace.lock(), goes_on, wait);
    }
}
