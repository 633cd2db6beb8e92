//! How a source is coded.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    aspect::PixelAspect,
    media::{AudioCodec, AudioConfig, Unit, VideoCodec, VideoConfig},
};

/// The end of an AudioSpecificConfig that says what its absence says too: there is no SBR (ISO/IEC
/// 14496-3 1.6.2.1). FFmpeg writes it into FLV, and ADTS has no room for it.
const NO_SBR: [u8; 3] = [0x56, 0xE5, 0x00];

/// What a slate must share with the stream that it stands in for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Format {
    /// `None`: the stream has no video.
    pub video: Option<VideoFormat>,
    /// `None`: it has no audio.
    pub audio: Option<AudioFormat>,
}

/// The codec, size and shape of video.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct VideoFormat {
    pub codec: VideoCodec,
    /// Pixels; 0 if not known.
    pub width: u32,
    /// Pixels; 0 if not known.
    pub height: u32,
    /// The shape of a pixel. Stored reports have no room for it, so a node that takes a slate over
    /// shows it in square pixels.
    #[serde(skip)]
    pub pixel_aspect: PixelAspect,
}

/// The codec, rate and channels of audio.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct AudioFormat {
    pub codec: AudioCodec,
    /// Samples a second.
    pub rate_hz: u32,
    /// 1..=8.
    pub channels: u8,
}

impl Format {
    /// Whether the tracks that both have use the same codecs. A WebRTC viewer cannot follow a
    /// change of codec.
    #[must_use]
    pub fn has_codecs_of(self, other: Self) -> bool {
        self.video.zip(other.video).is_none_or(|(ours, theirs)| ours.codec == theirs.codec)
            && self.audio.zip(other.audio).is_none_or(|(ours, theirs)| ours.codec == theirs.codec)
    }
}

/// The decoder configurations of a source's tracks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Configs {
    pub(super) video: Option<Arc<VideoConfig>>,
    pub(super) audio: Option<Arc<AudioConfig>>,
}

impl Configs {
    pub(super) fn format(&self) -> Format {
        let video = self.video.as_ref().map(|config| VideoFormat {
            codec: config.codec,
            width: config.width,
            height: config.height,
            pixel_aspect: PixelAspect::of(config),
        });
        let audio = self.audio.as_ref().map(|config| AudioFormat {
            codec: config.codec,
            rate_hz: config.rate_hz,
            channels: config.channels,
        });
        Format { video, audio }
    }

    /// Takes the audio configuration of `other` if it means the same, so that outputs see no
    /// change.
    pub(super) fn align_audio(&mut self, other: &Self) {
        let meaning = |config: &AudioConfig| {
            let record = match config.record.split_first_chunk::<2>() {
                Some((_, rest)) if rest == NO_SBR => config.record.slice(..2),
                Some(_) | None => config.record.clone(),
            };
            AudioConfig { record, ..config.clone() }
        };
        if self.audio.as_deref().map(meaning) == other.audio.as_deref().map(meaning) {
            self.audio.clone_from(&other.audio);
        }
    }

    pub(super) fn units(&self) -> impl Iterator<Item = Unit> + use<> {
        let video = self.video.clone().map(Unit::Video);
        video.into_iter().chain(self.audio.clone().map(Unit::Audio))
    }
}
