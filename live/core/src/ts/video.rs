//! Decides which video frames can be decoded: after a gap, none before the next key frame.

use std::sync::Arc;

use proto::media::MediaKind;

use super::{
    Output,
    access_unit::{AccessUnitReader, RandomAccess},
    pes::Pes,
};
use crate::media::{Frame, Time, Unit, VideoConfig};

/// Video is reported as dropped when so many frames in a row had no key frame: 10 s at 60 a second.
pub(super) const SKIPPED_FRAMES_MAX: u32 = 600;

/// Turns the PES packets of a video stream into units.
#[derive(Clone, Debug)]
pub(super) struct VideoReader {
    access_units: AccessUnitReader,
    sent_config: Option<Arc<VideoConfig>>,
    state: State,
    /// The encoder marks its key frames, so its other intra pictures are none.
    marks_keyframes: bool,
}

#[derive(Clone, Copy, Debug)]
enum State {
    AwaitingKeyframe {
        skipped: u32,
    },
    /// Began at an open key frame. Frames that are shown before it refer to what was missed.
    SkippingLeading {
        keyframe_pts: Time,
    },
    Passing,
}

impl VideoReader {
    pub(super) const fn new(access_units: AccessUnitReader) -> Self {
        Self {
            access_units,
            sent_config: None,
            state: State::AwaitingKeyframe { skipped: 0 },
            marks_keyframes: false,
        }
    }

    pub(super) fn read(&mut self, pes: &Pes, output: &mut Output) {
        // Without timestamps, it is the rest of a frame whose beginning was missed.
        let Some(timestamps) = pes.timestamps else { return };
        let Some(picture) = self.access_units.read(&pes.data) else { return };
        let (dts, pts) = output.clock.unwrap_times(timestamps);

        self.marks_keyframes |= picture.random_access >= RandomAccess::Open;
        let random_access = match picture.random_access {
            _ if self.access_units.config().is_none() => RandomAccess::No,
            RandomAccess::Unmarked if self.marks_keyframes => RandomAccess::No,
            random_access => random_access,
        };
        self.state = self.state.on_frame(random_access, pts);
        if !self.state.passes(pts) {
            output.losses.frames_dropped += 1;
            return;
        }

        if let Some(config) = self.access_units.config()
            && self.sent_config.as_ref() != Some(config)
        {
            self.sent_config = Some(Arc::clone(config));
            output.push(Unit::Video(Arc::clone(config)));
        }
        let keyframe = random_access != RandomAccess::No;
        let frame = Frame { kind: MediaKind::Video, dts, pts, keyframe, data: picture.data };
        output.push(Unit::Frame(frame));
    }

    pub(super) const fn on_gap(&mut self) {
        if !matches!(self.state, State::AwaitingKeyframe { .. }) {
            self.state = State::AwaitingKeyframe { skipped: 0 };
        }
    }

    /// Whether a key frame with parameter sets is overdue.
    pub(super) const fn lacks_keyframes(&self) -> bool {
        matches!(self.state, State::AwaitingKeyframe { skipped: SKIPPED_FRAMES_MAX.. })
    }
}

impl State {
    fn on_frame(self, random_access: RandomAccess, pts: Time) -> Self {
        match (self, random_access) {
            (Self::AwaitingKeyframe { skipped }, RandomAccess::No) => {
                Self::AwaitingKeyframe { skipped: skipped.saturating_add(1) }
            }
            (Self::AwaitingKeyframe { .. }, RandomAccess::Unmarked | RandomAccess::Open) => {
                Self::SkippingLeading { keyframe_pts: pts }
            }
            (Self::SkippingLeading { keyframe_pts }, RandomAccess::No) if pts < keyframe_pts => {
                self
            }
            _ => Self::Passing,
        }
    }

    fn passes(self, pts: Time) -> bool {
        match self {
            Self::AwaitingKeyframe { .. } => false,
            Self::SkippingLeading { keyframe_pts } => pts >= keyframe_pts,
            Self::Passing => true,
        }
    }
}
