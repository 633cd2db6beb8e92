//! Puts parameter sets into key frames, for outputs that state their configuration only once.

use std::mem;

use bytes::Bytes;
use proto::media::MediaKind;

use super::{KEPT_BYTES_MAX, ParameterSets};
use crate::{
    h264,
    media::{Frame, VideoConfig},
    nal::NalCodec,
};

/// Follows the video of one output. From the first change of parameter sets on, every key frame
/// carries them, so that decoding can begin at any. Sets of more than `KEPT_BYTES_MAX` are in the
/// first key frame alone, or tiny frames could multiply what is written.
#[derive(Clone, Debug, Default)]
pub struct SetCarrier {
    /// Those of the latest configuration, as a frame carries them.
    sets: Option<(NalCodec, Bytes)>,
    is_carrying: bool,
    /// No key frame has come since the configuration.
    is_new: bool,
}

impl SetCarrier {
    /// One that begins with the first key frame. Files need that: a player that seeks back, or goes
    /// on with a joined file, still has the sets that it saw last.
    #[must_use]
    pub const fn from_the_start() -> Self {
        Self { sets: None, is_carrying: true, is_new: false }
    }

    /// Takes the configuration of the following frames.
    pub fn configure(&mut self, config: &VideoConfig) {
        let sets = ParameterSets::of(config).map(|sets| (sets.codec(), sets.to_units()));
        self.is_carrying |= self.sets.is_some() && self.sets != sets;
        self.sets = sets;
        self.is_new = true;
    }

    /// Takes the next frame, and adds the sets if it needs them.
    pub fn carry(&mut self, frame: &mut Frame) {
        let Some((codec, sets)) = self.sets.as_ref().filter(|_| frame.kind == MediaKind::Video)
        else {
            return;
        };
        self.is_carrying =
            self.is_carrying || h264::nals(&frame.data).any(|nal| codec.is_parameter_set(nal));
        let is_first = frame.keyframe && mem::take(&mut self.is_new);
        if self.is_carrying && (is_first || sets.len() <= KEPT_BYTES_MAX) {
            self.insert(frame);
        }
    }

    /// Adds the sets to a key frame of video, unless it has them.
    pub(crate) fn insert(&self, frame: &mut Frame) {
        let Some((codec, sets)) = self.sets.as_ref().filter(|_| frame.keyframe) else { return };
        let (delimiter, rest) = codec.split_at_sets(&frame.data);
        if !rest.starts_with(sets) {
            frame.data = [delimiter, sets, rest].concat().into();
        }
    }
}
