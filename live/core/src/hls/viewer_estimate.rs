//! HLS viewer count estimate in constant memory.
//!
//! Linear counting (Whang, Vander-Zanden and Taylor 1990): each viewer sets one bit of a bitmap,
//! and the number of bits still clear gives the estimate.

use std::time::Duration;

use proto::time::Instant;

/// Bits of one window: 2 KiB. Ten viewers are counted as ten, thousands to about one percent.
const BITS: usize = 16_384;
const WORDS: usize = BITS / 64;

/// Estimates the number of distinct recent viewers.
#[derive(Clone, Debug)]
pub struct ViewerEstimate {
    window: Duration,
    /// Bitmaps of the window since `began_at` and of the previous one; empty until the first
    /// request.
    now: Vec<u64>,
    before: Vec<u64>,
    began_at: Instant,
}

impl ViewerEstimate {
    /// A viewer without a request for `window`, or up to twice as long, has left.
    #[must_use]
    pub const fn new(window: Duration) -> Self {
        Self { window, now: Vec::new(), before: Vec::new(), began_at: Instant(0) }
    }

    /// Records a request. `who` is a stable and preferably unique hash of the viewer.
    pub fn record(&mut self, now: Instant, who: u64) {
        self.rotate(now);
        self.now.resize(WORDS, 0);
        let bit = usize::try_from(who % BITS as u64).unwrap_or(0);
        if let Some(word) = self.now.get_mut(bit / 64) {
            *word |= 1 << (bit % 64);
        }
    }

    /// The estimated number of distinct viewers.
    pub fn count(&mut self, now: Instant) -> usize {
        self.rotate(now);
        let words = self.now.len().max(self.before.len());
        let word = |of: &Vec<u64>, at| of.get(at).copied().unwrap_or(0);
        let marked: u32 =
            (0..words).map(|at| (word(&self.now, at) | word(&self.before, at)).count_ones()).sum();
        let free = BITS.saturating_sub(marked as usize).max(1);
        let share = to_f64(free) / to_f64(BITS);
        let count = (-to_f64(BITS) * share.ln()).round();
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "from 0 to 160 000"
        )]
        let count = count as usize;
        count
    }

    fn rotate(&mut self, now: Instant) {
        let passed = now.since(self.began_at);
        if passed < self.window {
            return;
        }
        self.before = std::mem::take(&mut self.now);
        if passed >= self.window * 2 {
            self.before = Vec::new();
        }
        self.began_at = now;
    }
}

/// Numbers here have 15 bits.
fn to_f64(number: usize) -> f64 {
    f64::from(u32::try_from(number).unwrap_or(u32::MAX))
}

#[cfg(test)]
mod tests {
    use super::{Duration, ViewerEstimate};

    const WINDOW: Duration = Duration::from_secs(10);

    fn at(seconds: u64) -> proto::time::Instant {
        proto::time::Instant(seconds * 1_000_000)
    }

    /// Numbers as hashes are: anything.
    fn viewers(count: u64) -> impl Iterator<Item = u64> {
        // SplitMix64 (Steele, Lea and Flood 2014).
        (1..=count).map(|n| {
            let n = n.wrapping_mul(0x9E37_79B9_7F4A_7C15);
            let n = (n ^ (n >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
            let n = (n ^ (n >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
            n ^ (n >> 31)
        })
    }

    #[test]
    fn everybody_is_counted_once_however_often_they_ask() {
        let mut estimate = ViewerEstimate::new(WINDOW);
        assert_eq!(estimate.count(at(100)), 0);
        for second in 100..108 {
            viewers(7).for_each(|who| estimate.record(at(second), who));
        }
        assert_eq!(estimate.count(at(108)), 7);
    }

    #[test]
    fn many_are_counted_to_a_few_percent() {
        for count in [1_000, 10_000, 40_000] {
            let mut estimate = ViewerEstimate::new(WINDOW);
            viewers(count).for_each(|who| estimate.record(at(1), who));
            let found = estimate.count(at(1)) as u64;
            assert!(found.abs_diff(count) * 20 < count, "{found} of {count}");
        }
    }

    #[test]
    fn who_asks_no_more_has_gone_within_two_windows() {
        let mut estimate = ViewerEstimate::new(WINDOW);
        viewers(5).for_each(|who| estimate.record(at(100), who));
        assert_eq!(estimate.count(at(109)), 5);
        viewers(2).for_each(|who| estimate.record(at(111), who));
        assert_eq!(estimate.count(at(111)), 5, "they may ask again in a moment");
        assert_eq!(estimate.count(at(122)), 2);
        assert_eq!(estimate.count(at(200)), 0);
    }
}
