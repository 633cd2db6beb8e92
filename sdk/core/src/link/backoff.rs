//! How long to wait before the next attempt to connect.

use std::time::Duration;

const FIRST: Duration = Duration::from_millis(500);
const LONGEST: Duration = Duration::from_secs(30);

/// Exponential back-off with full jitter.
#[derive(Debug)]
pub(super) struct Backoff {
    failures: u32,
    random: u64,
}

impl Backoff {
    pub(super) const fn new(seed: u64) -> Self {
        Self { failures: 0, random: seed }
    }

    pub(super) const fn reset(&mut self) {
        self.failures = 0;
    }

    /// Counts a failure. `within` is the server's wish, which holds only while attempts succeed:
    /// a node that closes every socket must not be asked in a loop.
    pub(super) fn next_delay(&mut self, within: Option<Duration>) -> Duration {
        let own = FIRST.saturating_mul(2_u32.saturating_pow(self.failures)).min(LONGEST);
        let longest = match within {
            Some(within) if self.failures == 0 => within,
            Some(within) => within.max(own),
            None => own,
        };
        self.failures = self.failures.saturating_add(1);

        // A linear congruential step with Knuth's constants; its high bits are the good ones.
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        let [share, ..] = self.random.to_be_bytes();
        longest * u32::from(share) / u32::from(u8::MAX)
    }
}
