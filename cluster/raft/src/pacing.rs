//! When a proposer makes its next batch. Pure.
//!
//! A batch costs every node a sync, messages and wake-ups, however small it is. So the larger the
//! last batch was, the longer the next one gathers. A caller that proposes one command at a time
//! never waits.

use std::time::Duration;

use tokio::time::Instant;

/// Commands in a batch.
pub(crate) const BATCH_COMMANDS_MAX: usize = 256;
/// The next batch waits this long for each command of the last one but the first.
const PAUSE_EACH: Duration = Duration::from_micros(400);
/// The longest pause after the last batch has its outcome.
const PAUSE_MAX: Duration = Duration::from_millis(6);
/// The least time between two batches while one has no outcome. Above 2 500 commands a second, a
/// batch of this time earns a longer pause, so batches grow until they wait for outcomes.
const APART_MIN: Duration = Duration::from_millis(8);
/// The most of that time. Among distant voters, a busy node's commands wait up to this long.
const APART_MAX: Duration = Duration::from_millis(40);

/// The pace of one proposer.
pub(crate) struct BatchPacing {
    /// When the last batch was made.
    made_at: Instant,
    /// Its commands, with those of the full batches that it continued.
    commands: usize,
    is_full: bool,
    /// When it was noticed that every batch had its outcome.
    settled_at: Option<Instant>,
}

impl BatchPacing {
    pub(crate) const fn new(now: Instant) -> Self {
        Self { made_at: now, commands: 0, is_full: false, settled_at: Some(now) }
    }

    /// Notes that so many commands were gathered.
    pub(crate) fn made(&mut self, now: Instant, commands: usize) {
        let continues = self.is_full && self.settled_at.is_none();
        let earlier = if continues { self.commands } else { 0 };
        *self = Self {
            made_at: now,
            commands: earlier.saturating_add(commands),
            is_full: commands >= BATCH_COMMANDS_MAX,
            settled_at: None,
        };
    }

    /// From when on a batch may be made. `is_settled` says that every batch has its outcome.
    pub(crate) fn due(&mut self, now: Instant, is_settled: bool) -> Instant {
        if is_settled {
            self.settled_at.get_or_insert(now);
        }
        if self.is_full {
            return self.made_at;
        }

        let several = u32::try_from(self.commands.saturating_sub(1)).unwrap_or(u32::MAX);
        let pause = PAUSE_EACH.saturating_mul(several);
        match self.settled_at {
            Some(settled_at) => settled_at + pause.min(PAUSE_MAX),
            None => self.made_at + pause.clamp(APART_MIN, APART_MAX),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{APART_MAX, APART_MIN, BATCH_COMMANDS_MAX, BatchPacing, Duration, PAUSE_MAX};
    use crate::clock;

    /// The time between batches that a steady rate leads to while no outcome comes.
    fn steady_gap(commands_per_s: u128) -> Duration {
        let mut now = clock::instant();
        let mut pacing = BatchPacing::new(now);
        let mut gap = APART_MIN;
        for _ in 0..100 {
            let commands = usize::try_from(commands_per_s * gap.as_micros() / 1_000_000).unwrap();
            pacing.made(now, commands);
            gap = pacing.due(now, false) - now;
            now += gap;
        }
        gap
    }

    #[test]
    fn only_a_high_rate_makes_batches_wait_longer_for_an_outcome() {
        assert_eq!([200, 2_500, 4_000].map(steady_gap), [APART_MIN, APART_MIN, APART_MAX]);
    }

    #[test]
    fn after_an_outcome_one_command_has_no_pause_and_many_a_short_one() {
        let began = clock::instant();
        let settled_at = began + Duration::from_millis(3);
        for (commands, pause) in [(1, Duration::ZERO), (200, PAUSE_MAX)] {
            let mut pacing = BatchPacing::new(began);
            pacing.made(began, commands);
            assert_eq!(pacing.due(settled_at, true), settled_at + pause);
            assert_eq!(pacing.due(settled_at + PAUSE_MAX, true), settled_at + pause);
        }
    }

    #[test]
    fn the_rest_of_a_full_batch_follows_at_once_and_counts_with_it() {
        let now = clock::instant();
        for (is_settled, gap) in [(false, APART_MAX), (true, APART_MIN)] {
            let mut pacing = BatchPacing::new(now);
            pacing.made(now, BATCH_COMMANDS_MAX);
            assert_eq!(pacing.due(now, is_settled), now);

            pacing.made(now, 1);
            assert_eq!(pacing.due(now, false), now + gap);
        }
    }
}
