//! How video is encoded.

use std::fmt::{self, Write as _};

use media_model::{
    info::VideoStream,
    step::{Container, EncoderSpeed, VideoCodec, VideoEncoding},
};

use super::{
    colour::{ColourSpace, to_sdr},
    command::{Chain, FfmpegCommand},
    frame::Size,
    framing::Framing,
};
use crate::{input::Source, number::whole};

/// The seconds between key frames unless they are given.
pub(crate) const KEY_FRAME_INTERVAL_S: f64 = 2.0;
/// Faster video is thinned unless a rate is given.
pub(crate) const FRAME_RATE_MAX: f64 = 60.0;
/// Of still images.
const USUAL_FRAME_RATE: f64 = 25.0;
/// The rates that cameras and recorders aim at.
const CAMERA_RATES: [u32; 9] = [10, 12, 15, 20, 25, 24, 30, 50, 60];

/// A constant frame rate, as a fraction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Rate(u32, u32);

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.0, self.1)
    }
}

impl Rate {
    /// A given rate; 29.97 and its kin mean those of NTSC.
    pub(crate) fn new(per_second: f64) -> Self {
        let ntsc = [24_000, 30_000, 60_000].map(|frames| Self(frames, 1_001));
        let meant = ntsc.into_iter().find(|rate| (rate.per_second() - per_second).abs() < 0.005);
        meant.unwrap_or_else(|| Self(whole(per_second * 1_000.0).max(1), 1_000))
    }

    /// The rate for a stream. The average of a varying rate is near the camera's, or else below the
    /// rate at which the picture moves.
    pub(crate) fn of(stream: &VideoStream) -> Self {
        let average = if stream.frame_rate > 0.0 { stream.frame_rate } else { USUAL_FRAME_RATE };
        let thinned = average / (average / (FRAME_RATE_MAX + 1.0)).ceil();
        let exact = Self::new(thinned);
        if exact.1 == 1_001 || exact.0.is_multiple_of(500) {
            return exact;
        }
        let is_near = |rate: &u32| (thinned / f64::from(*rate) - 1.0).abs() < 0.03;
        let above = if thinned < 30.0 { 30 } else { 60 };
        Self(CAMERA_RATES.into_iter().find(is_near).unwrap_or(above), 1)
    }

    /// The same for a stream of `source`. A low average of sparse frames is never their rate, even
    /// if it is a round number.
    fn for_source(source: &Source, stream: &VideoStream) -> Self {
        let is_rare = source.traits.picture.is_sparse && stream.frame_rate < 10.0;
        if is_rare { Self(30, 1) } else { Self::of(stream) }
    }

    pub(crate) fn per_second(self) -> f64 {
        f64::from(self.0) / f64::from(self.1)
    }

    /// The frames nearest to a duration; at least one.
    pub(crate) fn frames(self, seconds: f64) -> u32 {
        whole(seconds * self.per_second()).max(1)
    }
}

/// An encoder and what it is given.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct VideoPlan {
    pub(crate) codec: VideoCodec,
    pub(crate) framing: Framing,
    pub(crate) colour: ColourSpace,
    /// Whether transparency is encoded. Otherwise the frames get a ground.
    pub(crate) has_alpha: bool,
    pub(crate) rate: Rate,
    /// Whether frames are dropped and repeated to keep the rate. Otherwise they keep their times.
    pub(crate) is_constant: bool,
    /// Whether frames that keep their times may be far apart, and so must not be reordered.
    pub(crate) has_distant_frames: bool,
    pub(crate) bitrate_kbps: Option<u32>,
    pub(crate) quality: Option<u8>,
    pub(crate) key_frame_interval: f64,
    pub(crate) speed: EncoderSpeed,
    /// Of H.264.
    pub(crate) profile: &'static str,
}

impl VideoPlan {
    /// For `stream`, which has the framing `natural` unless the encoding gives sides.
    pub(crate) fn new(
        encoding: &VideoEncoding,
        codec: VideoCodec,
        source: &Source,
        stream: &VideoStream,
        natural: Option<Framing>,
    ) -> Self {
        let natural = natural.unwrap_or_else(|| Framing::new(Size::of(stream), encoding.fit));
        let size =
            natural.size.resized(encoding.width, encoding.height, encoding.follow_orientation);
        let is_odd = !(1.0..=FRAME_RATE_MAX).contains(&stream.frame_rate);
        Self {
            codec,
            framing: Framing { size, ..natural },
            colour: ColourSpace::for_video(source, stream),
            has_alpha: false,
            rate: encoding.frame_rate.map_or_else(|| Rate::for_source(source, stream), Rate::new),
            is_constant: encoding.frame_rate.is_some()
                || encoding.key_frame_interval.is_some()
                || is_odd,
            has_distant_frames: source.traits.has_distant_frames(),
            bitrate_kbps: encoding.bitrate_kbps,
            quality: encoding.quality,
            key_frame_interval: encoding.key_frame_interval.map_or(KEY_FRAME_INTERVAL_S, |it| it.0),
            speed: encoding.speed,
            profile: "high",
        }
    }

    /// The frames from one key frame to the next, which last no less than the interval.
    pub(crate) fn group_frames(&self) -> u32 {
        whole((self.key_frame_interval * self.rate.per_second() - 0.001).ceil()).max(1)
    }

    pub(crate) const fn pixel_format(&self) -> &'static str {
        if self.has_alpha { "yuva420p" } else { "yuv420p" }
    }

    /// Gives `video` to this encoder in the current output.
    pub(crate) fn encode(&self, command: &mut FfmpegCommand, video: Chain, container: Container) {
        command.reserve(self.framing.size);
        command.map(video.then(format_args!(
            "format={},{}",
            self.pixel_format(),
            self.colour.tags()
        )));
        command.output(self.encoder());
        command.output(tag(self.codec, container));
        if self.is_constant {
            command.output(format_args!("-r {}", self.rate));
        } else {
            if self.has_distant_frames {
                command.output("-bf 0");
            }
            // Where frames are rare, counting them would put key frames far apart.
            let due = format!("gte(t,prev_forced_t+{:.4})", self.key_frame_interval - 0.001);
            command.output("-fps_mode vfr -force_key_frames");
            command.output(format_args!("expr:isnan(prev_forced_t)+{due}"));
        }
    }

    /// Closed groups of equal length, at a constant quality under the cap.
    fn encoder(&self) -> String {
        let by_speed = |fastest, fast, slow| match self.speed {
            EncoderSpeed::Fastest => fastest,
            EncoderSpeed::Fast => fast,
            EncoderSpeed::Slow => slow,
        };
        let preset = by_speed("ultrafast", "veryfast", "slow");
        let (mut options, quality) = match self.codec {
            VideoCodec::H264 | VideoCodec::Copy => {
                let profile = self.profile;
                (format!("-c:v libx264 -preset {preset} -profile:v {profile} -sc_threshold 0"), 23)
            }
            VideoCodec::Hevc => {
                let parameters = "scenecut=0:open-gop=0:log-level=error";
                (format!("-c:v libx265 -preset {preset} -x265-params {parameters}"), 28)
            }
            VideoCodec::Av1 => {
                (format!("-c:v libsvtav1 -preset {}", by_speed("12", "10", "6")), 35)
            }
            VideoCodec::Vp9 => {
                let speed =
                    by_speed("realtime -cpu-used 8", "good -cpu-used 5", "good -cpu-used 1");
                let cap = self.bitrate_kbps.unwrap_or(0);
                (format!("-c:v libvpx-vp9 -row-mt 1 -deadline {speed} -b:v {cap}k"), 33)
            }
        };
        let (quality, frames) = (self.quality.unwrap_or(quality), self.group_frames());
        let _ = write!(options, " -crf {quality} -g {frames} -keyint_min {frames}");
        if let Some(cap) = self.bitrate_kbps {
            let _ = write!(options, " -maxrate {cap}k -bufsize {}k", cap.saturating_mul(2));
        }
        options
    }
}

/// Apple's players take HEVC only as `hvc1`, and H.264 only as `avc1`.
pub(crate) const fn tag(codec: VideoCodec, container: Container) -> &'static str {
    match (codec, container) {
        (VideoCodec::Hevc, Container::Mp4 | Container::Mov) => "-tag:v hvc1",
        (VideoCodec::H264, Container::Mp4 | Container::Mov) => "-tag:v avc1",
        _ => "",
    }
}

/// Brings frames of `stream` into the colours of a plan. It is costly, so it follows the choice of
/// frames.
pub(crate) fn to_video(
    command: &mut FfmpegCommand,
    video: Chain,
    source: &Source,
    stream: &VideoStream,
    plan: &VideoPlan,
) -> Chain {
    let video = to_sdr(command, video, source, stream, plan.framing.size, plan.has_alpha);
    video.then(plan.colour.conversion(plan.pixel_format()))
}
