//! Makes frames of a video stream, and decides which can be decoded: after a gap, none before the
//! next key frame.

use std::{mem, sync::Arc};

use proto::media::MediaKind;

use super::{
    Output, TsError,
    access_unit::{AccessUnit, AccessUnitSplitter},
    frame_times::{FrameTimer, TimedPicture},
    pes::PesPart,
    picture::{Picture, RandomAccess},
};
use crate::{
    media::{Frame, Time, Unit, VideoConfig},
    nal::NalCodec,
    parameter_sets::ParameterSets,
};

/// Video is reported as dropped when so many frames in a row had no key frame: 10 s at 60 a second.
pub(super) const SKIPPED_FRAMES_MAX: u32 = 600;

/// Turns the PES packets of a video stream into units.
#[derive(Clone, Debug)]
pub(super) struct VideoReader {
    splitter: AccessUnitSplitter,
    frames: FrameReader,
}

/// Turns access units into units. Parameter sets stay in their frames.
#[derive(Clone, Debug)]
struct FrameReader {
    sets: ParameterSets,
    /// The configuration of `sets`, if it was needed since they changed.
    config: Option<Arc<VideoConfig>>,
    sent_config: Option<Arc<VideoConfig>>,
    /// Frames are missing before the next one, which may need the sets that they had.
    has_dropped: bool,
    /// A field that waits for the other one of its frame.
    first_field: Option<Picture>,
    timer: FrameTimer,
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
    pub(super) const fn new(codec: NalCodec) -> Self {
        let frames = FrameReader {
            sets: ParameterSets::new(codec),
            config: None,
            sent_config: None,
            has_dropped: false,
            first_field: None,
            timer: FrameTimer::new(codec),
            state: State::AwaitingKeyframe { skipped: 0 },
            marks_keyframes: false,
        };
        Self { splitter: AccessUnitSplitter::new(codec), frames }
    }

    pub(super) fn read(&mut self, part: &PesPart<'_>, output: &mut Output) -> Result<(), TsError> {
        if part.is_first {
            self.splitter.begin_packet(part.timestamps);
        }
        self.splitter.push(part.data, &mut |unit| self.frames.read(unit, output))
    }

    /// Passes on the frame that came last, which would otherwise wait for the end of the pause.
    pub(super) fn on_pause(&mut self, output: &mut Output) {
        self.splitter.on_pause(&mut |unit| self.frames.read(unit, output));
    }

    /// The stream has ended, so what came last is whole.
    pub(super) fn finish(&mut self, output: &mut Output) {
        self.splitter.finish(&mut |unit| self.frames.read(unit, output));
        if let Some(field) = self.frames.first_field.take() {
            self.frames.push(field, output);
        }
        self.frames.timer.flush();
        self.frames.pass_timed(output);
    }

    /// Drops the frame in progress, and those that will depend on it.
    pub(super) fn on_gap(&mut self, output: &mut Output) {
        let has_begun = self.splitter.discard() | self.frames.first_field.take().is_some();
        output.losses.frames_dropped += u64::from(has_begun);
        self.frames.await_keyframe(output);
    }

    /// Whether a key frame with parameter sets is overdue.
    pub(super) const fn lacks_keyframes(&self) -> bool {
        matches!(self.frames.state, State::AwaitingKeyframe { skipped: SKIPPED_FRAMES_MAX.. })
    }
}

impl FrameReader {
    fn read(&mut self, unit: AccessUnit<'_>, output: &mut Output) {
        let Some(picture) = Picture::read(unit, &mut self.sets, &mut self.config) else { return };
        if !unit.is_whole {
            // At the start it is a late join, and after a gap it has been counted.
            output.losses.gaps += u64::from(matches!(self.state, State::Passing));
            self.first_field = None;
            output.losses.frames_dropped += 1;
            return self.await_keyframe(output);
        }

        if let Some(mut field) = self.first_field.take() {
            if field.is_completed_by(&picture) {
                field.data.extend_from_slice(&picture.data);
                return self.push(field, output);
            }
            self.push(field, output);
        }
        if picture.header.field.is_some() {
            self.first_field = Some(picture);
        } else {
            self.push(picture, output);
        }
    }

    fn push(&mut self, frame: Picture, output: &mut Output) {
        if !self.timer.push(frame, output) {
            // No time is known only at the start and after a gap, when a key frame is awaited.
            self.state = self.state.on_frame(RandomAccess::No, Time(0));
            output.losses.frames_dropped += 1;
        }
        self.pass_timed(output);
    }

    fn await_keyframe(&mut self, output: &mut Output) {
        self.timer.on_gap();
        self.pass_timed(output);
        self.has_dropped = true;
        if !matches!(self.state, State::AwaitingKeyframe { .. }) {
            self.state = State::AwaitingKeyframe { skipped: 0 };
        }
    }

    fn pass_timed(&mut self, output: &mut Output) {
        while let Some(timed) = self.timer.poll() {
            self.pass(timed, output);
        }
    }

    fn pass(&mut self, TimedPicture { picture, dts, pts }: TimedPicture, output: &mut Output) {
        self.marks_keyframes |= picture.random_access >= RandomAccess::Open;
        let random_access = match picture.random_access {
            _ if picture.config.is_none() => RandomAccess::No,
            RandomAccess::Unmarked if self.marks_keyframes => RandomAccess::No,
            random_access => random_access,
        };
        self.state = self.state.on_frame(random_access, pts);
        if !self.state.passes(pts) {
            self.has_dropped = true;
            output.losses.frames_dropped += 1;
            return;
        }

        let keyframe = random_access != RandomAccess::No;
        let has_dropped = mem::take(&mut self.has_dropped);
        let config = match (keyframe, has_dropped) {
            (true, _) => picture.config,
            (false, true) => self.sets.config().map(Arc::new),
            (false, false) => None,
        };
        // After a gap even the same one is news: a frame may have changed a set in between.
        let is_news = |config: &Arc<VideoConfig>| {
            (keyframe && has_dropped) || self.sent_config.as_ref() != Some(config)
        };
        if let Some(config) = config.filter(is_news) {
            self.sent_config = Some(Arc::clone(&config));
            output.push(Unit::Video(config));
        }
        let data = picture.data.freeze();
        output.push(Unit::Frame(Frame { kind: MediaKind::Video, dts, pts, keyframe, data }));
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
