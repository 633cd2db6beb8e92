//! Four-byte timestamps for records that are stored by the thousand.

use std::time::Duration;

use proto::time::Instant;

/// Resolution in microseconds. Values wrap after three days; records last only seconds.
const STEP_US: u64 = 64;

/// A recent instant, with a resolution of 64 microseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct CompactInstant(u32);

impl CompactInstant {
    #[expect(clippy::cast_possible_truncation, reason = "it wraps")]
    pub(super) const fn of(at: Instant) -> Self {
        Self((at.0 / STEP_US) as u32)
    }

    /// How long ago it was; nothing if it lies ahead.
    pub(super) fn age(self, now: Instant) -> Duration {
        let steps = Self::of(now).0.wrapping_sub(self.0).cast_signed().max(0).unsigned_abs();
        Duration::from_micros(u64::from(steps) * STEP_US)
    }
}
