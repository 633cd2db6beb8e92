//! Forwards the frames of a pulled playlist or file in real time.

use std::{mem, time::Duration};

use proto::{media::MediaKind, time::Instant};

use super::us;
use crate::media::Time;

/// Initial buffering delay, which gives the next segment time to arrive. Frames may be this late
/// without rebuffering.
const BUFFER: Duration = Duration::from_secs(1);
/// Timestamps that differ by at most so many microseconds are in step.
const IN_STEP_US_MAX: u64 = 1_000_000;
/// A longer step forward, in microseconds, is a jump of the clock unless two segments can span it.
const STEP_US_MAX: u64 = 10_000_000;

/// Says when each frame is due. The leading track sets the pace: a frame that trails it, as a slide
/// does, is not late. A jump of the clock takes no time, because a delay is never made up for.
#[derive(Clone, Copy, Debug, Default)]
pub struct Pacer {
    anchor: Option<Anchor>,
    /// The anchor before the latest jump.
    former_anchor: Option<Anchor>,
    /// The timestamp that sets the pace.
    leading: Time,
    video: LastFrame,
    audio: LastFrame,
    /// Since when all frames have been on another clock than the leading timestamp.
    apart_since: Option<Time>,
    /// The longest segment.
    target: Duration,
}

/// A timestamp, and when it is due.
#[derive(Clone, Copy, Debug)]
struct Anchor {
    time: Time,
    due_at: Instant,
}

/// The timestamp of a track's last frame, and how long after the one before, in microseconds.
#[derive(Clone, Copy, Debug, Default)]
struct LastFrame {
    time: Time,
    step_us: u64,
}

impl Pacer {
    /// Sets the duration of the longest segment, which bounds how long a frame may wait.
    pub const fn set_target(&mut self, target: Duration) {
        self.target = target;
    }

    /// When to forward a frame with this timestamp.
    pub fn due(&mut self, now: Instant, kind: MediaKind, time: Time) -> Instant {
        self.advance(kind, time);

        let due = self.anchor.map(|anchor| anchor.due(self.leading));
        due.filter(|due| now.since(*due) <= BUFFER).unwrap_or_else(|| {
            self.anchor.insert(Anchor { time: self.leading, due_at: now + BUFFER }).due_at
        })
    }

    /// When to forward a frame of another rendition, so that it keeps to this one's pace and
    /// catches up if it is late. `None`: there is no pace yet, or the timestamps are unrelated.
    #[must_use]
    pub fn due_beside(&self, now: Instant, time: Time) -> Option<Instant> {
        let anchor = self.anchor?;
        // The other rendition may meet a jump a moment later.
        let former = self.former_anchor.filter(|_| now.since(anchor.due_at) <= BUFFER);

        let wait_us = |anchor: Anchor| anchor.due_us(time).abs_diff(i128::from(now.0));
        let nearest = [anchor].into_iter().chain(former).min_by_key(|anchor| wait_us(*anchor))?;
        (wait_us(nearest) <= u128::from(self.step_us_max())).then(|| nearest.due(time))
    }

    /// Moves the lead on by a frame, and the anchor with it if the clock has jumped.
    fn advance(&mut self, kind: MediaKind, time: Time) {
        let track = match kind {
            MediaKind::Video => &mut self.video,
            MediaKind::Audio => &mut self.audio,
        };
        let step_us = time.since(track.time).min(IN_STEP_US_MAX);
        let last = mem::replace(track, LastFrame { time, step_us });

        let was_in_step = last.time.0.abs_diff(self.leading.0) <= IN_STEP_US_MAX;
        let steps_back = last.time.since(time) > IN_STEP_US_MAX;
        // A track is only ahead of the lead if the other one has stepped back without it.
        let is_from_before = !steps_back && last.time.since(self.leading) > IN_STEP_US_MAX;
        let jumps_ahead = !is_from_before && time.since(self.leading) > self.step_us_max();
        let is_apart = is_from_before || self.leading.since(time) > self.step_us_max();

        if self.has_gone_on_alone(is_apart, time) || jumps_ahead || (steps_back && was_in_step) {
            let next = Time(last.time.0.saturating_add(last.step_us));
            let expected = if was_in_step { next } else { self.leading };
            let anchor = self.anchor.map(|anchor| Anchor { time, due_at: anchor.due(expected) });
            self.former_anchor = mem::replace(&mut self.anchor, anchor);
            self.leading = time;
            self.apart_since = None;
        } else if !is_from_before {
            self.leading = self.leading.max(time);
        }
    }

    /// Notes a frame, and says whether none has been on the lead's clock for a second. Then the
    /// leading track has ended, and would let all that follows through unpaced.
    fn has_gone_on_alone(&mut self, is_apart: bool, time: Time) -> bool {
        self.apart_since = is_apart.then(|| self.apart_since.unwrap_or(time));
        self.apart_since.is_some_and(|since| time.since(since) >= IN_STEP_US_MAX)
    }

    fn step_us_max(&self) -> u64 {
        STEP_US_MAX.max(us(self.target * 2))
    }
}

impl Anchor {
    /// When a timestamp is due, in microseconds of the caller's clock. That may be before it began.
    fn due_us(self, time: Time) -> i128 {
        i128::from(self.due_at.0) + i128::from(time.0) - i128::from(self.time.0)
    }

    fn due(self, time: Time) -> Instant {
        Instant(u64::try_from(self.due_us(time).max(0)).unwrap_or(u64::MAX))
    }
}
