//! Exponential back-off, without jitter.

use core::time::Duration;

/// A delay that doubles with each retry, up to a limit.
///
/// Replicated state stores times that are computed with it, so its results must never change.
#[derive(Clone, Copy, Debug)]
pub struct Backoff {
    first: Duration,
    max: Duration,
}

impl Backoff {
    /// A back-off whose delays grow from `first` to `max`.
    #[must_use]
    pub const fn new(first: Duration, max: Duration) -> Self {
        Self { first, max }
    }

    /// The delay before a retry that follows `retries` earlier ones.
    #[must_use]
    pub fn delay(self, retries: u32) -> Duration {
        self.first.saturating_mul(2_u32.saturating_pow(retries)).min(self.max)
    }

    /// The delay that follows `previous`. The first follows zero.
    #[must_use]
    pub fn after(self, previous: Duration) -> Duration {
        previous.saturating_mul(2).max(self.first).min(self.max)
    }
}

#[cfg(test)]
mod tests {
    use super::{Backoff, Duration};

    #[test]
    fn the_delay_doubles_up_to_its_limit() {
        let backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(30));
        let mut previous = Duration::ZERO;

        for (retries, seconds) in [(0, 1), (1, 2), (2, 4), (3, 8), (4, 16), (5, 30), (u32::MAX, 30)]
        {
            previous = backoff.after(previous);
            assert_eq!(previous, Duration::from_secs(seconds));
            assert_eq!(backoff.delay(retries), previous);
        }
    }
}
