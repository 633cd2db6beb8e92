//! How long the log's syncs take, and whether the disk counts as slow. Pure.

use std::time::{Duration, Instant};

/// A sound disk takes milliseconds. From here on, users notice the wait for each write.
const SLOW_FROM: Duration = Duration::from_millis(150);
/// A spell is worth a finding after so many slow syncs..
const SLOW_SYNCS_MIN: u32 = 3;
/// ..the first and the last of which are so far apart. Any disk stalls for a moment.
const SPELL_MIN: Duration = Duration::from_secs(5);
/// So many quick syncs in a row end a spell.
const QUICK_SYNCS_TO_END: u32 = 3;

/// The present run of slow syncs, if there is one.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SlowSyncs(Option<Spell>);

#[derive(Clone, Copy, Debug)]
struct Spell {
    began_at: Instant,
    lasted: Duration,
    slow: u32,
    /// A moving average of the slow syncs.
    usual: Duration,
    quick_in_a_row: u32,
}

impl SlowSyncs {
    pub(super) fn on_sync(&mut self, now: Instant, took: Duration) {
        if took < SLOW_FROM {
            self.0 = (self.0)
                .map(|spell| Spell { quick_in_a_row: spell.quick_in_a_row + 1, ..spell })
                .filter(|spell| spell.quick_in_a_row < QUICK_SYNCS_TO_END);
            return;
        }

        let (began_at, slow, usual) =
            self.0.map_or((now, 0, took), |spell| (spell.began_at, spell.slow, spell.usual));
        self.0 = Some(Spell {
            began_at,
            lasted: now.saturating_duration_since(began_at),
            slow: slow.saturating_add(1),
            usual: (usual * 3 + took) / 4,
            quick_in_a_row: 0,
        });
    }

    /// Whether further syncs would confirm or end a spell.
    pub(crate) const fn is_suspected(self) -> bool {
        self.0.is_some()
    }

    /// What a sync takes, if the disk has been slow for a while.
    pub(crate) fn lasting(self) -> Option<Duration> {
        let is_lasting = |spell: &Spell| spell.slow >= SLOW_SYNCS_MIN && spell.lasted >= SPELL_MIN;
        self.0.filter(is_lasting).map(|spell| spell.usual)
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, SlowSyncs};

    fn after(apart_ms: u64, syncs_ms: &[u64]) -> Option<u128> {
        let (mut now, mut syncs) = (crate::TimeSource::Machine.monotonic(), SlowSyncs::default());
        for took in syncs_ms {
            now += Duration::from_millis(apart_ms);
            syncs.on_sync(now, Duration::from_millis(*took));
        }
        syncs.lasting().map(|usual| usual.as_millis())
    }

    #[test]
    fn a_disk_is_slow_while_slow_syncs_keep_coming() {
        assert_eq!(after(3_000, &[400, 400, 400]), Some(400));
        assert_eq!(after(2_000, &[400, 2, 400, 2, 2, 400, 2, 2]), Some(400));
        assert_eq!(after(3_000, &[400, 400, 400, 2, 2, 2]), None);
    }

    #[test]
    fn a_stall_or_a_short_burst_is_no_slow_disk() {
        assert_eq!(after(9_000, &[8_000, 400]), None);
        assert_eq!(after(400, &[400; 10]), None);
        assert_eq!(after(3_000, &[400, 400, 2, 2, 2, 400, 400]), None);
    }
}
