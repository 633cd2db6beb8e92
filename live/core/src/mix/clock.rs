//! Video and audio output clocks of the mixer.
//!
//! Both are monotonic and share an origin, so the stream has one timeline.

use proto::time::Instant;

use super::RATE_HZ;
use crate::media::Time;

/// Behind by more than this, audio leaves a gap instead of making up for it: the process was
/// stopped, not slow.
const BEHIND_MAX_US: u64 = 5_000_000;

/// A frame that is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tick {
    /// Its place on the timeline.
    pub time: Time,
    /// Whether it must be a key frame.
    pub keyframe: bool,
    /// Frames that were left out before it, because it was too late for them.
    pub late: u32,
}

/// Schedules video frames at whole multiples of the frame's duration, whatever happened before.
#[derive(Clone, Debug)]
pub struct VideoClock {
    began: Instant,
    fps: u32,
    /// Frames from one key frame to the next. They stand on whole multiples too, so that late
    /// frames do not move them.
    keyframe_every: u64,
    next: u64,
    last_keyframe: Option<u64>,
}

impl VideoClock {
    /// Begins a timeline.
    #[must_use]
    pub fn new(began: Instant, fps: u32, keyframe_every: std::time::Duration) -> Self {
        let fps = fps.max(1);
        let frames = keyframe_every.as_millis() * u128::from(fps) / 1_000;
        let keyframe_every = u64::try_from(frames).unwrap_or(u64::MAX).max(1);
        Self { began, fps, keyframe_every, next: 0, last_keyframe: None }
    }

    /// Goes on at another rate: the next one, a key frame, is due when it would have been, or up to
    /// a frame later.
    pub fn change(&mut self, fps: u32, keyframe_every: std::time::Duration) {
        let due = self.time(self.next).0;
        let changed = Self::new(self.began, fps, keyframe_every);
        *self = Self { next: (due * u64::from(changed.fps)).div_ceil(1_000_000), ..changed };
    }

    /// The origin of the matching audio timeline. A frame shows video captured up to one frame
    /// interval before it is due, half an interval on average, so audio is delayed by as much.
    #[must_use]
    pub fn audio_began(&self) -> Instant {
        Instant(self.began.0.saturating_sub(self.time(1).0 / 2))
    }

    /// When the next one is due.
    #[must_use]
    pub fn due_at(&self) -> Instant {
        Instant(self.began.0 + self.time(self.next).0)
    }

    /// Returns the newest frame that is due, if one is. Older ones are left out: making up for them
    /// would only make the next late too.
    pub fn take(&mut self, now: Instant) -> Option<Tick> {
        let passed = now.0.checked_sub(self.due_at().0)?;
        let late = passed * u64::from(self.fps) / 1_000_000;
        let frame = self.next + late;
        self.next = frame + 1;
        let group = frame / self.keyframe_every;
        let keyframe = self.last_keyframe.replace(group) != Some(group);
        let late = u32::try_from(late).unwrap_or(u32::MAX);
        Some(Tick { time: self.time(frame), keyframe, late })
    }

    /// The frame that was taken last could not be encoded: if it was to be a key frame, the next
    /// one is.
    pub fn give_back(&mut self, tick: &Tick) {
        if tick.keyframe {
            self.last_keyframe = None;
        }
    }

    fn time(&self, frame: u64) -> Time {
        Time::from_ticks(frame, self.fps)
    }
}

/// Schedules audio: every sample exactly once, in blocks.
#[derive(Clone, Debug)]
pub struct AudioClock {
    began: Instant,
    block: u64,
    next: u64,
}

impl AudioClock {
    /// Begins the same timeline, in blocks of `block` samples.
    #[must_use]
    pub const fn new(began: Instant, block: u64) -> Self {
        Self { began, block, next: 0 }
    }

    /// When the next block is due: once its last sample is.
    #[must_use]
    pub fn due_at(&self) -> Instant {
        Instant(self.began.0 + Time::from_ticks(self.next + self.block, RATE_HZ).0)
    }

    /// Returns the first sample of a block that is due. Call until it is `None`: late audio is made
    /// up for, unless all stood still for seconds.
    pub fn take(&mut self, now: Instant) -> Option<u64> {
        let behind = now.0.checked_sub(self.due_at().0)?;
        if behind > BEHIND_MAX_US {
            self.next += behind * u64::from(RATE_HZ) / 1_000_000 / self.block * self.block;
        }
        let first = self.next;
        self.next += self.block;
        Some(first)
    }

    /// Where a moment lies on the timeline, in samples; negative before it began.
    #[must_use]
    pub fn position(&self, at: Instant) -> i64 {
        let samples = |us: u64| {
            i64::try_from(u128::from(us) * u128::from(RATE_HZ) / 1_000_000).unwrap_or(i64::MAX)
        };
        match at.0.checked_sub(self.began.0) {
            Some(after) => samples(after),
            None => -samples(self.began.0 - at.0),
        }
    }
}
