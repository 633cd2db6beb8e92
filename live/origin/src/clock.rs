//! The origin's only clocks.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use proto::time::Instant;

/// A monotonic clock that began with the process part it belongs to, and the wall clock.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    began: std::time::Instant,
}

impl Clock {
    /// Starts a clock.
    #[must_use]
    #[expect(clippy::disallowed_methods, reason = "this is the clock")]
    pub fn start() -> Self {
        Self { began: std::time::Instant::now() }
    }

    /// Microseconds since the clock was started.
    #[must_use]
    pub fn now(&self) -> Instant {
        Instant(u64::try_from(self.began.elapsed().as_micros()).unwrap_or(u64::MAX))
    }
}

/// Seconds since the Unix epoch.
#[must_use]
pub fn unix_s() -> u64 {
    unix_ms() / 1_000
}

/// Milliseconds since the Unix epoch.
#[must_use]
#[expect(clippy::disallowed_methods, reason = "this is the clock")]
pub fn unix_ms() -> u64 {
    let passed = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(passed.as_millis()).unwrap_or(u64::MAX)
}

/// What [`unix_ms`] was so long ago.
#[must_use]
pub fn unix_ms_before(passed: Duration) -> u64 {
    unix_ms().saturating_sub(u64::try_from(passed.as_millis()).unwrap_or(u64::MAX))
}
