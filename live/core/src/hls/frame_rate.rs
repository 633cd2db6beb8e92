//! The intervals between frames, by which the segmenter predicts where parts and segments end.

use proto::media::MediaKind;

use super::STEP_US_MAX;
use crate::media::{Frame, Time};

/// How often frames come.
#[derive(Debug)]
pub(super) struct FrameRate {
    latest: Option<Time>,
    /// Longest time without any frame since the segment began.
    pub(super) step_us: u64,
    pub(super) video: FrameInterval,
    pub(super) audio: FrameInterval,
}

/// The latest frame of a kind and its distance from the one before.
#[derive(Clone, Copy, Debug)]
pub(super) struct FrameInterval {
    at: Option<Time>,
    pub(super) us: u64,
}

impl Default for FrameRate {
    fn default() -> Self {
        Self {
            latest: None,
            step_us: 0,
            video: FrameInterval { at: None, us: 33_333 },
            audio: FrameInterval { at: None, us: 21_333 },
        }
    }
}

impl FrameRate {
    pub(super) fn on_frame(&mut self, frame: &Frame) {
        if let Some(latest) = self.latest {
            self.step_us = self.step_us.max(frame.dts.since(latest));
        }
        self.latest = Some(self.latest.map_or(frame.dts, |latest| latest.max(frame.dts)));
        let beat = match frame.kind {
            MediaKind::Video => &mut self.video,
            MediaKind::Audio => &mut self.audio,
        };
        if let Some(before) = beat.at {
            beat.us = frame.dts.since(before);
        }
        beat.at = Some(frame.dts);
    }

    /// Whether frames will come often enough for parts from `now` on. The gaps of the last segment
    /// predict that, but not one after which audio flows again, as at a change of input: hls.js
    /// loses its place in a segment without parts.
    pub(super) fn suits_parts(&self, now: Time) -> bool {
        let is_recent = self.audio.at.is_some_and(|at| now.since(at) <= STEP_US_MAX);
        self.step_us <= STEP_US_MAX || (is_recent && self.audio.us <= STEP_US_MAX)
    }

    /// When the latest frames end, most likely.
    pub(super) fn ends(&self) -> Time {
        self.video.next().max(self.audio.next()).unwrap_or_default()
    }
}

impl FrameInterval {
    pub(super) fn next(self) -> Option<Time> {
        self.at.map(|at| Time(at.0 + self.us))
    }
}
