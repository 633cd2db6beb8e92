//! Adaptive buffer limit for a path whose throughput can be measured only while it is in use.

use std::time::Duration;

use proto::time::Instant;

/// The smallest allowance: less than one message of a file would do nothing but stutter.
const BYTES_MIN: usize = 16 * 1024;
/// The largest: as much as str0m lets a client have in flight.
const BYTES_MAX: usize = 1024 * 1024;
/// What it begins with.
const BYTES_START: usize = 32 * 1024;

/// An amount that follows the speed of a path: what passes in a given time. It is measured in
/// rounds, each as long as one allowance takes to pass, and at most doubles or halves in each.
#[derive(Debug)]
pub(super) struct AdaptiveWindow {
    bytes: usize,
    span: Duration,
    /// When the round began, and what has passed since.
    round: Option<(Instant, usize)>,
}

impl AdaptiveWindow {
    /// As much as passes in `span`.
    pub(super) const fn of(span: Duration) -> Self {
        Self { bytes: BYTES_START, span, round: None }
    }

    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Something waits from here on.
    pub(super) fn begin(&mut self, now: Instant) {
        self.round.get_or_insert((now, 0));
    }

    /// Nothing waits any more: the time until [`Self::begin`] says nothing of the path.
    pub(super) const fn rest(&mut self) {
        self.round = None;
    }

    /// So much has passed since the last call.
    pub(super) fn on_passed(&mut self, now: Instant, bytes: usize) {
        let Some((began, passed)) = &mut self.round else { return };
        *passed += bytes;
        if *passed < self.bytes {
            return;
        }
        let took = now.since(*began).as_micros().max(1);
        let fitting = self.span.as_micros().saturating_mul(*passed as u128) / took;
        let fitting = usize::try_from(fitting).unwrap_or(usize::MAX);
        self.bytes = fitting.clamp(self.bytes / 2, self.bytes * 2).clamp(BYTES_MIN, BYTES_MAX);
        self.round = Some((now, 0));
    }
}
