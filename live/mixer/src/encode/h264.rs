//! H.264 encoder backends: x264 and OpenH264.

use anyhow::Context as _;
use ffmpeg_next::{
    Dictionary, Packet, Rational, codec, encoder, frame::Video as RawFrame, picture::Type,
    util::format::Pixel,
};
use proto::egress::{Encoder, VideoSpec};

use crate::appearance::Colours;

/// An open encoder.
pub(super) enum H264 {
    X264(encoder::Video),
    #[cfg(feature = "openh264")]
    OpenH264(Box<openh264::encoder::Encoder>),
}

impl H264 {
    /// Opens the encoder that the spec names. OpenH264 always signals BT.601.
    pub(super) fn open(spec: &VideoSpec, colours: Colours) -> anyhow::Result<Self> {
        match spec.encoder {
            Encoder::X264 => x264(spec, colours).map(Self::X264),
            #[cfg(feature = "openh264")]
            Encoder::OpenH264 => free::open(spec).map(Box::new).map(Self::OpenH264),
            #[cfg(not(feature = "openh264"))]
            Encoder::OpenH264 => {
                anyhow::bail!("this mixer was built without OpenH264: build it with that feature")
            }
        }
    }

    /// Encodes a frame; the access unit has start codes. A key frame brings its parameter sets.
    pub(super) fn encode(
        &mut self,
        video_frame: &mut RawFrame,
        frame: i64,
        keyframe: bool,
    ) -> anyhow::Result<Vec<u8>> {
        match self {
            Self::X264(encoder) => {
                video_frame.set_pts(Some(frame));
                video_frame.set_kind(if keyframe { Type::I } else { Type::None });
                encoder.send_frame(video_frame).context("cannot encode")?;
                let mut packet = Packet::empty();
                encoder.receive_packet(&mut packet).context("encoder delayed a frame")?;
                Ok(packet.data().unwrap_or_default().to_vec())
            }
            #[cfg(feature = "openh264")]
            Self::OpenH264(encoder) => free::encode(encoder, video_frame, keyframe),
        }
    }
}

/// x264 for live: no frame waits for another, one slice (several stutter in browsers), a key frame
/// only where it is asked for, and a buffer of one second that keeps the rate even.
fn x264(spec: &VideoSpec, colours: Colours) -> anyhow::Result<encoder::Video> {
    let codec = encoder::find_by_name("libx264").context("FFmpeg has no x264 encoder")?;
    let mut video = codec::Context::new_with_codec(codec).encoder().video()?;
    video.set_width(spec.width.into());
    video.set_height(spec.height.into());
    video.set_format(Pixel::YUV420P);
    video.set_time_base(Rational(1, spec.fps.max(1).into()));
    video.set_frame_rate(Some(Rational(spec.fps.max(1).into(), 1)));
    video.set_max_b_frames(0);
    video.set_colorspace(colours.matrix);
    video.set_color_range(colours.range);
    video.set_color_primaries(colours.primaries);
    video.set_color_transfer_characteristic(colours.transfer);
    let rate = spec.bitrate.as_bps().to_string();
    let options = [
        ("preset", "superfast"),
        ("tune", "zerolatency"),
        ("profile", "main"),
        ("threads", "1"),
        ("forced-idr", "1"),
        ("sc_threshold", "0"),
        ("g", "100000"),
        ("b", &rate),
        ("maxrate", &rate),
        ("bufsize", &rate),
        ("x264-params", "sliced-threads=0:open-gop=0"),
    ];
    Ok(video.open_with(Dictionary::from_iter(options))?)
}

/// OpenH264, from its own source.
#[cfg(feature = "openh264")]
mod free {
    use ffmpeg_next::frame::Video as RawFrame;
    use openh264::{
        OpenH264API,
        encoder::{
            BitRate, Complexity, Encoder, EncoderConfig, FrameRate, IntraFramePeriod,
            RateControlMode, VuiConfig,
        },
        formats::YUVSource,
    };
    use proto::egress::VideoSpec;

    struct Source<'a>(&'a RawFrame);

    impl YUVSource for Source<'_> {
        fn dimensions(&self) -> (usize, usize) {
            (self.0.width() as usize, self.0.height() as usize)
        }

        fn strides(&self) -> (usize, usize, usize) {
            (self.0.stride(0), self.0.stride(1), self.0.stride(2))
        }

        fn y(&self) -> &[u8] {
            self.0.data(0)
        }

        fn u(&self) -> &[u8] {
            self.0.data(1)
        }

        fn v(&self) -> &[u8] {
            self.0.data(2)
        }
    }

    pub(super) fn open(spec: &VideoSpec) -> anyhow::Result<Encoder> {
        let config = EncoderConfig::new()
            .bitrate(BitRate::from_bps(u32::try_from(spec.bitrate.as_bps())?))
            .max_frame_rate(FrameRate::from_hz(f32::from(spec.fps)))
            .rate_control_mode(RateControlMode::Bitrate)
            .skip_frames(false)
            .complexity(Complexity::Low)
            .scene_change_detect(false)
            .intra_frame_period(IntraFramePeriod::from_num_frames(0))
            .num_threads(1)
            .vui(VuiConfig::bt601());
        Ok(Encoder::with_api_config(OpenH264API::from_source(), config)?)
    }

    pub(super) fn encode(
        encoder: &mut Encoder,
        frame: &RawFrame,
        keyframe: bool,
    ) -> anyhow::Result<Vec<u8>> {
        if keyframe {
            encoder.force_intra_frame();
        }
        Ok(encoder.encode(&Source(frame))?.to_vec())
    }
}
