//! Video freeze detection. What counts as a freeze is what browsers count (W3C webrtc-stats,
//! `freezeCount`): a gap longer than three times the mean of the last 30, and by 150 ms longer than
//! it.

use std::{collections::VecDeque, time::Duration};

/// Gaps that make up the mean.
const GAPS_MAX: usize = 30;
/// Fewer say nothing.
const GAPS_MIN: usize = 5;
const LONGER_BY: Duration = Duration::from_millis(150);

/// The time from one frame to the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Gap {
    pub(crate) time: Duration,
    pub(crate) is_freeze: bool,
}

/// Frames of one camera, as they are shown.
#[derive(Debug, Default)]
pub(crate) struct FreezeDetector {
    last: Option<Duration>,
    gaps: VecDeque<Duration>,
}

impl FreezeDetector {
    /// Shows a frame; the gap that it ends, if it is not the first.
    pub(crate) fn on_frame(&mut self, at: Duration) -> Option<Gap> {
        let gap = self.open(at);
        if let Some(gap) = gap {
            self.gaps.push_back(gap.time);
            if self.gaps.len() > GAPS_MAX {
                self.gaps.pop_front();
            }
        }
        self.last = Some(at);
        gap
    }

    /// The gap that is open now.
    pub(crate) fn open(&self, at: Duration) -> Option<Gap> {
        let time = at.saturating_sub(self.last?);
        let count = u32::try_from(self.gaps.len()).unwrap_or(1).max(1);
        let mean = self.gaps.iter().sum::<Duration>() / count;
        let is_freeze = self.gaps.len() >= GAPS_MIN && time >= (mean * 3).max(mean + LONGER_BY);
        Some(Gap { time, is_freeze })
    }
}
