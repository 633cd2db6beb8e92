//! Adaptive jitter buffer: the playout delay, relative to the fastest packet, follows recent
//! jitter.

use std::time::Duration;

/// The longest transit times of this long and of as long before count.
const PERIOD: Duration = Duration::from_secs(5);
/// A second is played by so much faster or slower while the delay changes: more would be seen, as
/// libwebrtc holds it.
const CHANGE: f64 = 0.1;
/// Later than this is too late to talk.
const DELAY_MAX_US: i64 = 1_000_000;

/// A player's buffer. All transit times are in microseconds, and against the sender's clock, whose
/// beginning is not known.
#[derive(Clone, Copy, Debug)]
pub(super) struct JitterBuffer {
    quickest: Option<i64>,
    /// The longest transit times, beyond the quickest, of this period and the last.
    longest: [i64; 2],
    period_began: Duration,
    delay: i64,
    /// It is never shorter.
    least: i64,
    moved_at: Duration,
}

impl JitterBuffer {
    /// A buffer that delays by this at least, and at first.
    pub(super) fn new(at: Duration, least: Duration) -> Self {
        let least = us(least);
        let (longest, delay) = ([0; 2], least);
        Self { quickest: None, longest, period_began: at, delay, least, moved_at: at }
    }

    /// Takes something that is there now and was made at `made` on the sender's clock. How long it
    /// has to wait; `None`: it comes too late, by as much as the delay is short.
    pub(super) fn wait(&mut self, at: Duration, made: Duration) -> Option<Duration> {
        let way = us(at) - us(made);
        let quickest = self.quickest.map_or(way, |quickest| quickest.min(way));
        self.quickest = Some(quickest);
        let way = way - quickest;
        if at.saturating_sub(self.period_began) >= PERIOD {
            self.longest = [0, self.longest[0]];
            self.period_began = at;
        }
        self.longest[0] = self.longest[0].max(way);
        self.move_on(at);
        u64::try_from(self.delay - way).ok().map(Duration::from_micros)
    }

    fn move_on(&mut self, at: Duration) {
        let passed = at.saturating_sub(self.moved_at).min(PERIOD);
        self.moved_at = self.moved_at.max(at);
        let step = us(passed.mul_f64(CHANGE));
        let wanted = self.longest[0].max(self.longest[1]).clamp(self.least, DELAY_MAX_US);
        self.delay = wanted.clamp(self.delay - step, self.delay + step);
    }
}

fn us(time: Duration) -> i64 {
    i64::try_from(time.as_micros()).unwrap_or(i64::MAX)
}
