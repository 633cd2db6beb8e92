//! The shard's only clock. Each instant is held in two forms: str0m's and the core's.

use std::time::{Duration, Instant as StdInstant, SystemTime, UNIX_EPOCH};

use proto::time::Instant;

/// Seconds from the epoch of NTP (RFC 5905 section 6) to that of Unix.
const NTP_TO_UNIX_S: u64 = 2_208_988_800;

/// The clock of a shard; all shards of a node share one start, so that their times can be compared.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    start: StdInstant,
    ntp_at_start: u64,
}

/// One moment in both forms.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Now {
    /// For str0m.
    pub(crate) std: StdInstant,
    /// For the core.
    pub(crate) us: Instant,
}

impl Clock {
    /// A clock that starts here.
    #[expect(clippy::disallowed_methods, reason = "the shard's only clock")]
    pub(crate) fn start() -> Self {
        let unix = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let fraction = (u64::from(unix.subsec_nanos()) << 32) / 1_000_000_000;
        let seconds = unix.as_secs().wrapping_add(NTP_TO_UNIX_S) << 32;
        Self { start: StdInstant::now(), ntp_at_start: seconds | fraction }
    }

    /// The wall clock when this clock started, as an NTP timestamp. It is never read again: reports
    /// of audio and video must speak of one clock that does not jump.
    pub(crate) const fn ntp_at_start(&self) -> u64 {
        self.ntp_at_start
    }

    /// Reads the clock.
    #[expect(clippy::disallowed_methods, reason = "the shard's only clock")]
    pub(crate) fn now(&self) -> Now {
        self.at(StdInstant::now())
    }

    /// A moment of str0m in both forms.
    pub(crate) fn at(&self, std: StdInstant) -> Now {
        let micros = std.saturating_duration_since(self.start).as_micros();
        Now { std, us: Instant(u64::try_from(micros).unwrap_or(u64::MAX)) }
    }

    /// A moment of the core in str0m's form.
    pub(crate) fn std_at(&self, us: Instant) -> StdInstant {
        self.start.checked_add(Duration::from_micros(us.0)).unwrap_or(self.start)
    }
}
