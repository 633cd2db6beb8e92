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

    /// A number of milliseconds that grows by as much as the machine is suspended, where the system
    /// tells. Linux counts that time in its uptime, and not in [`Self::monotonic`].
    pub(crate) fn suspended_ms(self, since: std::time::Instant) -> Option<i64> {
        if self != Self::Machine {
            return None;
        }
        let uptime = std::fs::read_to_string("/proc/uptime").ok()?;
        let uptime = Duration::try_from_secs_f64(uptime.split(' ').next()?.parse().ok()?).ok()?;
        let awake = self.monotonic().saturating_duration_since(since);
        Some(i64::try_from(uptime.as_millis()).ok()? - i64::try_from(awake.as_millis()).ok()?)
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
