//! Target delay of the jitter buffer: long enough for nearly all frames to arrive before playout.

/// Shorter is of no use: a frame is decoded and painted in steps of 33 ms.
const DELAY_MIN: i64 = 60_000;

/// Longer is felt in conversations; what comes later than this is left out.
const DELAY_MAX: i64 = 300_000;

/// Held longer than nearly all need, for decoding.
const MARGIN: i64 = 20_000;

/// Lateness is counted in steps of 8 ms, up to half a second.
const STEP: i64 = 8_000;

/// Frames counted before half of them is forgotten: ten seconds of one sender's audio and video.
const COUNTED_MAX: u32 = 800;

/// This many late frames are ignored as outliers.
const OUTLIERS: u32 = 2;

/// The delay of one sender, in microseconds.
#[derive(Clone, Debug)]
pub(super) struct TargetDelay {
    /// Frames by how late they came.
    counts: [u32; 64],
    us: i64,
    lowered_at: i64,
}

impl Default for TargetDelay {
    fn default() -> Self {
        Self { counts: [0; 64], us: DELAY_MIN, lowered_at: 0 }
    }
}

impl TargetDelay {
    pub(super) const fn us(&self) -> i64 {
        self.us
    }

    /// Counts a frame. The delay grows at once and shrinks by a thousandth of the time.
    pub(super) fn add(&mut self, at: i64, late: i64) {
        let step = usize::try_from(late / STEP).unwrap_or(0).min(self.counts.len() - 1);
        if let Some(count) = self.counts.get_mut(step) {
            *count += 1;
        }
        if self.counts.iter().sum::<u32>() > COUNTED_MAX {
            self.counts.iter_mut().for_each(|count| *count /= 2);
        }
        let wanted = self.wanted();
        if wanted >= self.us {
            (self.us, self.lowered_at) = (wanted, at);
        } else {
            super::slew_towards(&mut self.us, wanted, &mut self.lowered_at, at, 1_000);
        }
    }

    /// The delay that covers the 95th percentile of frames.
    fn wanted(&self) -> i64 {
        let mut left_out = (self.counts.iter().sum::<u32>() / 20).max(OUTLIERS);
        let last = self.counts.iter().rposition(|count| {
            let needs = *count > left_out;
            left_out = left_out.saturating_sub(*count);
            needs
        });
        let needed = last.and_then(|step| i64::try_from(step + 1).ok()).unwrap_or(0) * STEP;
        (needed + MARGIN).clamp(DELAY_MIN, DELAY_MAX)
    }
}
