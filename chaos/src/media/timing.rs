//! Video render timing of a stock browser: an adaptive jitter buffer delay, after libwebrtc.
//!
//! A frame is due at its capture time plus the usual transit time plus a delay. The delay covers
//! jitter, and part of the round trip once packets were retransmitted; the sender's playout delay
//! applies if it is larger. Repaired frames do not update the transit time.

use core::time::Duration;

use proto::time::Instant;

/// Standard deviations of transit time to wait for, less an unnoticeable offset.
const DEVIATIONS: f64 = 2.33;
const UNSEEN_MS: f64 = 30.0;
/// A single step counts as so many deviations at most.
const STEP_MAX: f64 = 3.5;
/// Frames over which the deviation is smoothed, once as many came.
const SMOOTHED: f64 = 400.0;
/// What decoding and painting take.
const PAINTING_MS: f64 = 20.0;

/// Frames that had to be repaired before anything is added for repairs, and what is added at most.
const REPAIRED_MIN: u32 = 3;
const REPAIRS_MAX_MS: f64 = 200.0;

/// The transit time has changed for good when frames are off its mean by more than this, summed up
/// to [`SHIFTED_MS`].
const SHIFT_MS: f64 = 73.0;
const SHIFT_MAX_MS: f64 = 78.0;
const SHIFTED_MS: f64 = 667.0;

/// The clock of one stream of frames.
#[derive(Clone, Copy, Debug)]
pub struct Timing {
    round_trip_ms: f64,
    /// The mean transit time of so many frames.
    way_ms: f64,
    ways: f64,
    /// By how much the latest were later, and earlier, than that.
    shifted: (f64, f64),
    /// How the transit time changes from frame to frame: its variance, over so many.
    variance: f64,
    steps: f64,
    /// The transit time of the last frame that was shown without a repair.
    last_ms: Option<f64>,
    repaired: u32,
    /// What the sender asks for.
    pub asked: Duration,
    delay_ms: f64,
}

impl Timing {
    /// A clock that has seen nothing.
    #[must_use]
    pub fn new(round_trip: Duration) -> Self {
        Self {
            round_trip_ms: round_trip.as_secs_f64() * 1_000.0,
            way_ms: 0.0,
            ways: 0.0,
            shifted: (0.0, 0.0),
            variance: 4.0,
            steps: 1.0,
            last_ms: None,
            repaired: 0,
            asked: Duration::ZERO,
            delay_ms: 0.0,
        }
    }

    /// Records that a frame is whole, without a repair, so long after it was recorded.
    pub fn on_whole(&mut self, way: Duration) {
        let way_ms = way.as_secs_f64() * 1_000.0;
        let off = (way_ms - self.way_ms).clamp(-SHIFT_MAX_MS, SHIFT_MAX_MS);
        if self.ways > 1.0 {
            let (later, earlier) = self.shifted;
            self.shifted = ((later + off - SHIFT_MS).max(0.0), (earlier - off - SHIFT_MS).max(0.0));
        }
        if self.shifted.0.max(self.shifted.1) > SHIFTED_MS {
            self.shifted = (0.0, 0.0);
            self.ways = 0.0;
        }
        self.ways += 1.0;
        self.way_ms += (way_ms - self.way_ms) / self.ways;
    }

    /// How long after its capture a frame is due; `None` before the first.
    #[must_use]
    pub fn due_after(&self) -> Option<Duration> {
        let delay = self.delay_ms.max(self.asked.as_secs_f64() * 1_000.0);
        (self.ways > 0.0).then(|| Duration::from_secs_f64((self.way_ms + delay).max(0.0) / 1_000.0))
    }

    /// Records that a frame was shown at `now` that was due at `due`; `way` is what it took, if it
    /// needed no repair.
    pub fn on_shown(&mut self, now: Instant, due: Instant, way: Option<Duration>) {
        let Some(way) = way else {
            self.repaired += 1;
            return;
        };
        let way_ms = way.as_secs_f64() * 1_000.0;
        if let Some(last_ms) = self.last_ms.replace(way_ms) {
            let most = STEP_MAX * self.variance.sqrt() + 0.5;
            let step = (way_ms - last_ms).clamp(-most, most);
            let kept = (self.steps - 1.0) / self.steps;
            self.variance = (kept * self.variance + (1.0 - kept) * step * step).max(1.0);
            self.steps = (self.steps + 1.0).min(SMOOTHED);
        }
        let jitter = (DEVIATIONS * self.variance.sqrt() - UNSEEN_MS).max(1.0);
        let is_repaired = self.repaired >= REPAIRED_MIN;
        let repairs =
            if is_repaired { (self.round_trip_ms * 0.9).min(REPAIRS_MAX_MS) } else { 0.0 };
        let wanted = (jitter + repairs + PAINTING_MS).max(self.asked.as_secs_f64() * 1_000.0);
        let late = now.since(due).as_secs_f64() * 1_000.0;
        self.delay_ms =
            if self.delay_ms == 0.0 { wanted } else { (self.delay_ms + late).min(wanted) };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    /// Shows 300 frames whose transit times go in a circle.
    fn after(ways: &[u64], asked: u64) -> u128 {
        let mut timing = Timing::new(ms(100));
        timing.asked = ms(asked);
        for (nth, way) in ways.iter().cycle().take(300).enumerate() {
            let recorded = Instant(nth as u64 * 33_333);
            timing.on_whole(ms(*way));
            let due = recorded + timing.due_after().unwrap();
            timing.on_shown(due.max(recorded + ms(*way)), due, Some(ms(*way)));
        }
        timing.due_after().unwrap().as_millis()
    }

    #[test]
    fn patience_grows_with_jitter_and_with_what_is_asked_for() {
        assert!((50..90).contains(&after(&[50], 0)), "{}", after(&[50], 0));
        let jittery = after(&[50, 350, 50, 200], 0);
        assert!((300..800).contains(&jittery), "{jittery}");
        assert!((545..=555).contains(&after(&[50], 500)), "{}", after(&[50], 500));
    }

    #[test]
    fn a_way_that_changes_for_good_is_followed() {
        let mut timing = Timing::new(ms(100));
        for way in [50, 350] {
            (0..300).for_each(|_| timing.on_whole(ms(way)));
        }
        let due = timing.due_after().unwrap();
        assert!(due > ms(300) && due < ms(360), "{due:?}");
    }
}
