//! The circuit breaker of an address, so that senders do not wait for a back end that is down.
//! Pure.

use std::time::Duration;

use tokio::time::Instant;

/// Failures in a row that open it.
const FAILURES_MAX: u32 = 5;
/// How long it stays open before a trial.
pub(super) const OPEN_FOR: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Breaker {
    Closed { failures: u32 },
    Open { trial_at: Instant },
}

impl Breaker {
    pub(super) const CLOSED: Self = Self::Closed { failures: 0 };

    /// Admits a call, or says when the next trial is. A trial keeps it open, so one that is
    /// cancelled needs no report.
    pub(super) fn admit(&mut self, now: Instant) -> Result<(), Duration> {
        match self {
            Self::Closed { .. } => {}
            Self::Open { trial_at } if now < *trial_at => return Err(*trial_at - now),
            Self::Open { trial_at } => *trial_at = now + OPEN_FOR,
        }
        Ok(())
    }

    /// Returns whether this closed it.
    pub(super) const fn succeed(&mut self) -> bool {
        matches!(std::mem::replace(self, Self::CLOSED), Self::Open { .. })
    }

    /// Returns whether this opened it.
    pub(super) fn fail(&mut self, now: Instant) -> bool {
        let Self::Closed { failures } = self else { return false };
        *failures += 1;
        let opens = *failures == FAILURES_MAX;
        if opens {
            *self = Self::Open { trial_at: now + OPEN_FOR };
        }
        opens
    }

    pub(super) fn name(self, now: Instant) -> &'static str {
        match self {
            Self::Closed { .. } => "closed",
            Self::Open { trial_at } if now < trial_at => "open",
            Self::Open { .. } => "half_open",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Breaker, Instant, OPEN_FOR};

    #[test]
    fn five_failures_in_a_row_open_it_until_one_trial_succeeds() {
        let (mut breaker, mut now) = (Breaker::CLOSED, Instant::now());
        assert!((0..4).all(|_| !breaker.fail(now)) && !breaker.succeed());
        assert!((0..4).all(|_| !breaker.fail(now)) && breaker.admit(now).is_ok());
        assert!(breaker.fail(now));
        for _ in 0..2 {
            assert_eq!((breaker.admit(now), breaker.name(now)), (Err(OPEN_FOR), "open"));
            now += OPEN_FOR;
            assert_eq!((breaker.name(now), breaker.admit(now)), ("half_open", Ok(())));
            assert!(!breaker.fail(now));
        }
        assert!(breaker.succeed() && breaker.admit(now).is_ok());
    }
}
