//! Timestamp rebasing: one timeline for sources that each have a clock of their own.
//!
//! Audio and video of a source are moved by the same offset, so no switch changes their sync. As
//! much of the timeline passes between two sources as time did, so viewers keep their latency.
//! Only where the configuration changes is the gap closed: mpegts.js stops for good at such a hole.

use std::time::Duration;

use proto::{media::MediaKind, time::Instant};

use crate::media::{Frame, Time};

/// The least gap between two sources: the last frame of the old one is shown for so long.
const GAP_MIN: Duration = Duration::from_millis(40);

/// How far the output has come.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Timeline {
    /// The latest `dts` and `pts` that were sent.
    decoded: Time,
    shown: Time,
    /// When the last frame was sent; `None`: the stream has not begun.
    sent_at: Option<Instant>,
}

/// Moves the frames of one source, from a key frame on.
#[derive(Clone, Copy, Debug)]
pub(super) struct Offset {
    /// The key frame's `dts` by the source's clock, and on the timeline.
    theirs: Time,
    ours: Time,
    /// Its `pts` by the source's clock.
    shown_from: Time,
}

impl Timeline {
    /// The timeline of a stream whose last frame was sent at that time, by another switcher.
    pub(super) const fn resumed(sent_at: Instant) -> Self {
        Self { decoded: Time(0), shown: Time(0), sent_at: Some(sent_at) }
    }

    /// The offset of a source whose first frame, `start`, arrived at that time. `is_alike`: it has
    /// the configurations of the source before it.
    pub(super) fn offset(&self, start: &Frame, arrived_at: Instant, is_alike: bool) -> Offset {
        let ours = self.sent_at.map_or(Time(0), |sent_at| {
            let gap = if is_alike { arrived_at.since(sent_at).max(GAP_MIN) } else { GAP_MIN };
            let by_clock = self.decoded.0.saturating_add(micros(gap));
            // With B-frames, the old source is still being shown after its last frame is decoded.
            let shown_next = self.shown.0.saturating_add(micros(GAP_MIN));
            Time(by_clock.max(shown_next.saturating_sub(start.pts.since(start.dts))))
        });
        Offset { theirs: start.dts, ours, shown_from: start.pts }
    }

    /// How long after the latest frame a source with this offset begins.
    pub(super) const fn gap_before(&self, offset: Offset) -> Duration {
        Duration::from_micros(offset.ours.since(self.decoded))
    }

    /// Puts a frame on the timeline. `None`: it belongs before the source's first key frame.
    pub(super) fn place(&mut self, now: Instant, offset: Offset, frame: Frame) -> Option<Frame> {
        // The leading frames of an open GOP refer to frames that viewers never got.
        let is_leading = frame.kind == MediaKind::Video && frame.pts < offset.shown_from;
        if frame.dts < offset.theirs || is_leading {
            return None;
        }

        let moved = |time: Time| Time(offset.ours.0.saturating_add(time.since(offset.theirs)));
        let frame = Frame { dts: moved(frame.dts), pts: moved(frame.pts), ..frame };
        self.decoded = self.decoded.max(frame.dts);
        self.shown = self.shown.max(frame.pts);
        self.sent_at = Some(now);
        Some(frame)
    }

    /// How long nothing has been sent.
    pub(super) fn silent_for(&self, now: Instant) -> Duration {
        self.sent_at.map_or(Duration::ZERO, |sent_at| now.since(sent_at))
    }
}

pub(super) fn micros(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}
