//! The encoding options of a request: presets, and advanced ones.

use std::time::Duration;

use livekit_protocol as pb;
use proto::{
    egress::{AudioCoding, VideoSpec},
    unit::Bitrate,
};

use super::TwirpError;

/// The mixer's sample rate.
const AUDIO_HZ: i32 = 48_000;
/// Its bits for each pixel.
const DEPTH_BITS: i32 = 24;

/// The options of any kind of request.
#[derive(Clone, Copy, Default)]
pub(super) enum Encoding<'a> {
    #[default]
    Usual,
    Preset(i32),
    Advanced(&'a pb::EncodingOptions),
}

impl Encoding<'_> {
    /// Video settings and audio bitrate.
    pub(super) fn rates(self) -> Result<(VideoSpec, Option<Bitrate>), TwirpError> {
        match self {
            Self::Usual => Ok((preset_of(pb::EncodingOptionsPreset::H264720p30.into())?, None)),
            Self::Preset(preset) => Ok((preset_of(preset)?, None)),
            Self::Advanced(options) => advanced(options),
        }
    }

    /// Whether it says how far key frames are apart.
    pub(super) fn has_keyframe_interval(self) -> bool {
        matches!(self, Self::Advanced(options) if options.key_frame_interval > 0.0)
    }

    /// Whether it asks for MP3, which is made of the recording afterwards.
    pub(super) fn is_mp3(self) -> bool {
        let mp3 = i32::from(pb::AudioCodec::AcMp3);
        matches!(self, Self::Advanced(options) if options.audio_codec == mp3)
    }

    /// The audio codec that the mixer is asked for, if any. Codecs that it lacks are refused.
    pub(super) fn audio_coding(self) -> Result<Option<AudioCoding>, TwirpError> {
        let Self::Advanced(options) = self else { return Ok(None) };
        let video = pb::VideoCodec::try_from(options.video_codec);
        if !matches!(video, Ok(pb::VideoCodec::DefaultVc | pb::VideoCodec::H264Main)) {
            return Err(TwirpError::unimplemented("video_codec: only H264_MAIN is supported"));
        }
        if !matches!(options.audio_frequency, 0 | AUDIO_HZ) {
            return Err(TwirpError::unimplemented("audio_frequency: only 48000 is supported"));
        }
        #[expect(deprecated, reason = "they are refused by name")]
        let has_quality = options.audio_quality != 0 || options.video_quality != 0;
        if has_quality || !matches!(options.depth, 0 | DEPTH_BITS) {
            let msg = "audio_quality, video_quality and a depth other than 24 are not supported";
            return Err(TwirpError::unimplemented(msg));
        }
        match pb::AudioCodec::try_from(options.audio_codec) {
            Ok(pb::AudioCodec::DefaultAc | pb::AudioCodec::AcMp3) => Ok(None),
            Ok(pb::AudioCodec::Aac) => Ok(Some(AudioCoding::Aac)),
            Ok(pb::AudioCodec::Opus) => Ok(Some(AudioCoding::Opus)),
            Err(_) => Err(TwirpError::unimplemented(
                "audio_codec: only OPUS, AAC and AC_MP3 are supported",
            )),
        }
    }
}

fn preset_of(preset: i32) -> Result<VideoSpec, TwirpError> {
    use pb::EncodingOptionsPreset as Preset;

    let (width, height, fps, kbps) = match Preset::try_from(preset) {
        Ok(Preset::H264720p30) => (1_280, 720, 30, 3_000),
        Ok(Preset::H264720p60) => (1_280, 720, 60, 4_500),
        Ok(Preset::H2641080p30) => (1_920, 1_080, 30, 4_500),
        Ok(Preset::H2641080p60) => (1_920, 1_080, 60, 6_000),
        Ok(Preset::PortraitH264720p30) => (720, 1_280, 30, 3_000),
        Ok(Preset::PortraitH264720p60) => (720, 1_280, 60, 4_500),
        Ok(Preset::PortraitH2641080p30) => (1_080, 1_920, 30, 4_500),
        Ok(Preset::PortraitH2641080p60) => (1_080, 1_920, 60, 6_000),
        Ok(Preset::Passthrough) | Err(_) => {
            return Err(TwirpError::unimplemented("this preset is not supported"));
        }
    };
    let bitrate = Bitrate::from_kbps(kbps);
    Ok(VideoSpec { width, height, fps, bitrate, ..VideoSpec::default() })
}

/// Video settings and audio bitrate; 0 selects LiveKit's default.
fn advanced(options: &pb::EncodingOptions) -> Result<(VideoSpec, Option<Bitrate>), TwirpError> {
    fn number<T: TryFrom<i32>>(number: i32, or: T) -> Result<T, TwirpError> {
        match number {
            0 => Ok(or),
            number => T::try_from(number)
                .map_err(|_| TwirpError::invalid("an encoding option is out of range")),
        }
    }
    let kbps =
        |kbps: i32| u64::try_from(kbps).ok().filter(|kbps| *kbps > 0).map(Bitrate::from_kbps);
    let every = Duration::try_from_secs_f64(options.key_frame_interval).unwrap_or_default();
    let video = VideoSpec {
        width: number(options.width, 1_920)?,
        height: number(options.height, 1_080)?,
        fps: number(options.framerate, 30)?,
        bitrate: kbps(options.video_bitrate).unwrap_or(Bitrate::from_kbps(4_500)),
        keyframe_every: if every.is_zero() { Duration::from_secs(4) } else { every },
        ..VideoSpec::default()
    };
    Ok((video, kbps(options.audio_bitrate)))
}
