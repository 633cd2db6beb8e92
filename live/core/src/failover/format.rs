//! How a source is coded.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::media::{AudioCodec, AudioConfig, Unit, VideoCodec, VideoConfig};

/// What a slate must share with the stream that it stands in for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Format {
    /// `None`: the stream has no video.
    pub video: Option<VideoFormat>,
    /// `None`: it has no audio.
    pub audio: Option<AudioFormat>,
}

/// The codec and size of video.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct VideoFormat {
    /// The codec.
    pub codec: VideoCodec,
    /// Pixels; 0 if not known.
    pub width: u32,
    /// Pixels; 0 if not known.
    pub height: u32,
}

/// The codec, rate and channels of audio.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct AudioFormat {
    /// The codec.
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
        });
        let audio = self.audio.as_ref().map(|config| AudioFormat {
            codec: config.codec,
            rate_hz: config.rate_hz,
            channels: config.channels,
        });
        Format { video, audio }
    }

    pub(super) fn units(&self) -> impl Iterator<Item = Unit> + use<> {
        let video = self.video.clone().map(Unit::Video);
        video.into_iter().chain(self.audio.clone().map(Unit::Audio))
    }
}
