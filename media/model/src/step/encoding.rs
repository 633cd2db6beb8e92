//! Parameters of transcoding and of adaptive streaming.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::picture::{PictureFilters, Strength};
use crate::{encryption::Encryption, location::MediaInput, unit::Seconds};

/// One file in another format. With both codecs `copy` it is a remux.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct Transcode {
    /// Its format.
    pub container: Container,
    /// Its video.
    pub video: VideoEncoding,
    /// Its audio.
    pub audio: AudioEncoding,
    /// Leaves the video out.
    pub remove_video: bool,
    /// Leaves the audio out.
    pub remove_audio: bool,
    /// What is changed in the frames.
    pub picture: PictureFilters,
    /// Where in the input it begins.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub start: Option<Seconds>,
    /// Where in the input it ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end: Option<Seconds>,
    /// Videos to put before it.
    pub head: Vec<MediaInput>,
    /// Videos to put after it.
    pub tail: Vec<MediaInput>,
    /// Of HLS.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub segment_duration: Option<Seconds>,
    /// Of HLS.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encryption: Option<Encryption>,
    /// Makes the result what the asset plays, with all audio tracks and a cover of its own.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub play: bool,
}

impl Transcode {
    /// The language of the subtitles that it burns in, if it names them so.
    #[must_use]
    pub fn subtitle_track(&self) -> Option<&str> {
        self.picture.subtitles.as_ref()?.track.as_deref()
    }

    /// Whether it names an audio or a subtitle track by its language.
    #[must_use]
    pub fn names_track(&self) -> bool {
        self.audio.track.is_some() || self.subtitle_track().is_some()
    }
}

/// Renditions with aligned key frames. The library packages them at request; an export is
/// `format`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct Adaptive {
    /// Up to 10; none: the usual ladder, up to the size of the input.
    pub renditions: Vec<VideoEncoding>,
    /// The audio, which all share.
    pub audio: AudioEncoding,
    /// Leaves the audio out.
    pub remove_audio: bool,
    /// What is changed in the frames.
    pub picture: PictureFilters,
    /// Of an export.
    pub format: StreamingFormat,
    /// Of an export.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub segment_duration: Option<Seconds>,
    /// Of an export, or from now on of the asset's playback.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encryption: Option<Encryption>,
}

/// A manifest format.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum StreamingFormat {
    /// RFC 8216.
    #[default]
    Hls,
    /// ISO/IEC 23009-1.
    Dash,
}

/// A container format.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Container {
    /// With its index first.
    #[default]
    Mp4,
    /// A playlist with MPEG-TS segments; exports only.
    Hls,
    /// Flash Video.
    Flv,
    /// MPEG-TS.
    Ts,
    /// QuickTime.
    Mov,
    /// Matroska.
    Mkv,
    /// WebM.
    Webm,
    /// Audio alone.
    Mp3,
    /// Audio alone.
    M4a,
    /// Audio alone.
    Ogg,
    /// Audio alone.
    Flac,
    /// Audio alone.
    Wav,
}

impl Container {
    /// Whether it holds audio alone.
    #[must_use]
    pub const fn is_audio(self) -> bool {
        matches!(self, Self::Mp3 | Self::M4a | Self::Ogg | Self::Flac | Self::Wav)
    }
}

/// How video is encoded.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct VideoEncoding {
    /// Absent: the container's usual one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub codec: Option<VideoCodec>,
    /// Absent: in proportion.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub width: Option<u32>,
    /// Absent: in proportion.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub height: Option<u32>,
    /// Whether `width` is the long side and `height` the short one.
    pub follow_orientation: bool,
    /// What happens where both sides are given and the proportions differ.
    pub fit: Fit,
    /// At most 60 unless given.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub frame_rate: Option<f64>,
    /// The most.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bitrate_kbps: Option<u32>,
    /// The constant rate factor; lower is better.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quality: Option<u8>,
    /// The distance between key frames.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key_frame_interval: Option<Seconds>,
    /// Processor time against bytes.
    pub speed: EncoderSpeed,
}

/// A video codec.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum VideoCodec {
    /// The input's, without encoding.
    Copy,
    /// AVC.
    H264,
    /// H.265.
    Hevc,
    /// AV1.
    Av1,
    /// VP9.
    Vp9,
}

/// How a frame is fitted into other proportions.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Fit {
    /// With black bars.
    #[default]
    Black,
    /// With white bars.
    White,
    /// In front of a blurred copy of itself.
    Blur,
    /// Distorted.
    Stretch,
    /// With its sides cut off.
    Crop,
}

/// How hard an encoder works.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum EncoderSpeed {
    /// The least processor time.
    Fastest,
    /// A good balance.
    #[default]
    Fast,
    /// Smaller files.
    Slow,
}

/// How audio is encoded.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct AudioEncoding {
    /// Absent: the container's usual one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub codec: Option<AudioCodec>,
    /// The average.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bitrate_kbps: Option<u32>,
    /// In Hz.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sample_rate: Option<u32>,
    /// Their number.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub channels: Option<u32>,
    /// Of a transcode: the language of a dub that takes the place of the input's audio.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub track: Option<String>,
    /// Removes steady noise, such as hiss.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub denoise: bool,
    /// Of `denoise`; absent: `medium`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub denoise_strength: Option<Strength>,
    /// Brings it to a loudness.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub loudness: Option<Loudness>,
}

impl AudioEncoding {
    /// Whether it is denoised or normalised.
    #[must_use]
    pub const fn is_enhanced(&self) -> bool {
        self.denoise || self.loudness.is_some()
    }
}

/// A target of loudness normalisation, measured as ITU-R BS.1770 says.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct Loudness {
    /// The integrated loudness in LUFS, from -40 to -5; absent: -16.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lufs: Option<f64>,
    /// The highest true peak in dBTP, from -9 to 0; absent: -1.5.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub true_peak: Option<f64>,
}

/// An audio codec.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum AudioCodec {
    /// The input's, without encoding.
    Copy,
    /// AAC-LC.
    Aac,
    /// MPEG-1 layer 3.
    Mp3,
    /// Opus.
    Opus,
    /// Vorbis.
    Vorbis,
    /// FLAC.
    Flac,
    /// AC-3.
    Ac3,
    /// 16 bits, uncompressed.
    Pcm,
}
