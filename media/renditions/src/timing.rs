//! Gives an encoder's frames the exact times of the source's. Pure.
//!
//! The encoder keeps presentation times, rounded to milliseconds, and reorders nothing. Its n-th
//! frame also gets the n-th decoding time of the source, so that segments are cut alike.

use std::collections::{BTreeSet, VecDeque};

use live_core::media::{Frame, Time};

/// Frames that may be inside the encoder.
const PENDING_MAX: usize = 4_096;
const ROUNDING_US: u64 = 1_000;

#[derive(Debug, Default)]
pub(crate) struct Timing {
    /// The time of the source that is zero for the encoder.
    origin: Option<Time>,
    decoded: VecDeque<Time>,
    /// With a number, because a source may repeat a time.
    presented: BTreeSet<(Time, u64)>,
    count: u64,
}

impl Timing {
    /// A frame of the source goes in.
    pub(crate) fn on_input(&mut self, frame: &Frame) {
        self.origin.get_or_insert(frame.dts);
        self.count += 1;
        self.decoded.push_back(frame.dts);
        self.presented.insert((frame.pts, self.count));
        if self.decoded.len() > PENDING_MAX {
            self.pop();
        }
    }

    /// A frame comes out. Frames of the source before it were dropped by the decoder.
    pub(crate) fn on_output(&mut self, frame: Frame) -> Option<Frame> {
        let about = self.origin?.0.saturating_add(frame.pts.0);
        while self.presented.first()?.0.0.saturating_add(ROUNDING_US) < about {
            self.pop();
        }
        let (dts, pts) = self.pop()?;
        Some(Frame { dts, pts: pts.max(dts), ..frame })
    }

    fn pop(&mut self) -> Option<(Time, Time)> {
        Some((self.decoded.pop_front()?, self.presented.pop_first()?.0))
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use proto::media::MediaKind;

    use super::{Frame, Time, Timing};

    fn frame(dts: u64, pts: u64) -> Frame {
        let (dts, pts) = (Time(dts), Time(pts));
        Frame { kind: MediaKind::Video, dts, pts, keyframe: false, data: Bytes::new() }
    }

    #[test]
    fn frames_get_the_times_of_a_reordered_source_also_after_one_was_dropped() {
        let mut timing = Timing::default();
        for (dts, pts) in [(0, 1), (1, 3), (2, 2), (3, 4)] {
            timing.on_input(&frame(5_000_000 + dts * 33_333, 5_000_000 + pts * 33_333));
        }
        let out = [33_000, 67_000, 133_000].map(|us| timing.on_output(frame(us, us)).unwrap());
        let expected = [(5_000_000, 5_033_333), (5_033_333, 5_066_666), (5_099_999, 5_133_332)];
        assert_eq!(out.map(|frame| (frame.dts.0, frame.pts.0)), expected);
        assert_eq!(timing.on_output(frame(167_000, 167_000)), None);
    }
}
