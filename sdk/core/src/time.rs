//! Time as an argument.

use std::time::Duration;

/// One reading of both clocks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Now {
    /// A clock that never goes back, from any origin. All timers use it.
    pub uptime: Duration,
    /// The device's clock, in Unix milliseconds. It dates the outbox, and may be wrong.
    pub unix_ms: u64,
}

/// The present, and the earliest time that something was found to wait for.
#[derive(Debug, Default)]
pub(crate) struct Timer {
    pub(crate) now: Now,
    pub(crate) wake_at: Option<Duration>,
}

impl Timer {
    /// Whether `at` has come. If not, the core is woken then.
    pub(crate) fn is_due(&mut self, at: Duration) -> bool {
        if at <= self.now.uptime {
            return true;
        }

        self.wake_at = Some(self.wake_at.map_or(at, |earliest| earliest.min(at)));
        false
    }

    /// The time that is `delay` from now.
    pub(crate) fn after(&self, delay: Duration) -> Duration {
        self.now.uptime.saturating_add(delay)
    }
}
