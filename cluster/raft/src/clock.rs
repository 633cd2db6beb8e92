//! System clock access. No other module of this crate reads clocks.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use proto::time::LogTime;
use tokio::time::Instant;

/// Where a node takes the time from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeSource {
    /// The machine's clocks, whatever the runtime makes of time.
    Machine,
    /// The clock of the runtime, which a test may pause.
    Runtime {
        /// An instant of that clock.
        origin: Instant,
        /// The wall time at `origin`.
        time_at_origin: LogTime,
    },
}

impl TimeSource {
    /// Milliseconds since the Unix epoch. The machine's clock may jump.
    #[must_use]
    pub fn unix_ms(self) -> u64 {
        match self {
            Self::Machine => unix_ms(),
            Self::Runtime { origin, time_at_origin } => (time_at_origin + origin.elapsed()).0,
        }
    }

    /// A reading of the clock that never jumps.
    #[expect(clippy::disallowed_methods, reason = "this is the clock module")]
    pub(crate) fn monotonic(self) -> std::time::Instant {
        match self {
            Self::Machine => std::time::Instant::now(),
            Self::Runtime { .. } => instant().into_std(),
        }
    }
}

/// Monotonic time, for deadlines.
pub(crate) fn instant() -> Instant {
    Instant::now()
}

#[expect(clippy::disallowed_methods, reason = "this is the clock module")]
fn since_epoch() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

/// Milliseconds since the Unix epoch by the machine's clock, which may jump.
pub(crate) fn unix_ms() -> u64 {
    u64::try_from(since_epoch().as_millis()).unwrap_or(u64::MAX)
}

/// The incarnation number, unique to this run of the node: nanoseconds since the Unix epoch.
pub(crate) fn incarnation() -> u64 {
    u64::try_from(since_epoch().as_nanos()).unwrap_or(u64::MAX)
}
