//! A still or a video, encoded to stand in for a live stream.

use live_core::{
    aspect::PixelAspect,
    failover::{AudioFormat, Format, VideoFormat},
    media::{AudioCodec, VideoCodec},
};
use media_model::{Fault, step::Fit};
use media_sandbox::Program;

use crate::{
    input::Source,
    plan::{
        colour::{ColourSpace, to_image},
        command::{Chain, FfmpegCommand},
        frame::Size,
        framing::Framing,
    },
};

/// The file of a slate's video: IVF for VP8, which MP4 cannot hold, and otherwise MP4.
pub const SLATE_VIDEO: &str = "slate-video";
/// The file of its audio, an MP4.
pub const SLATE_AUDIO: &str = "slate-audio";
/// Its frames a second. Each second begins with a key frame.
pub const SLATE_FPS: u32 = 25;

/// The length of a still's loop, and of the part of a video that is used.
const STILL_S: f64 = 2.0;
const VIDEO_S_MAX: f64 = 60.0;
/// For a stream whose size is not known.
const USUAL_SIZE: Size = Size(1_280, 720);
/// The largest side of a slate. A publisher can claim any size.
const SIDE_MAX: u32 = 4_096;
/// The cap on the bitrate is 2763 kbit/s at 720p. At its highest, the longest slate has 30 MB.
const BITS_PER_PIXEL_S: u64 = 3;
const KBPS_MIN: u64 = 300;
const KBPS_MAX: u64 = 4_000;
const FILE_BYTES_MAX: u64 = 48 << 20;

/// The `ffmpeg` that writes [`SLATE_VIDEO`] and [`SLATE_AUDIO`], for the tracks that `format` has.
/// There are no B-frames, and a source without audio gets silence.
///
/// # Errors
/// The source has no video.
pub fn slate(source: &Source, format: Format) -> Result<Program, Fault> {
    let stream = source.require_video()?;
    let is_still = source.info.is_image();
    let seconds = if is_still { STILL_S } else { source.duration().clamp(0.1, VIDEO_S_MAX) };
    let mut command = FfmpegCommand::default();
    let input = command.input(source, "");

    if let Some(video) = format.video {
        let size = size_of(video);
        let shown = Size(video.pixel_aspect.display_width(size.0).max(2), size.1);
        let (across, down) = video.pixel_aspect.ratio();
        let frames = Chain::of(input, stream.index)
            .turned(source.traits.picture.orientation)
            .then_if(!is_still, format_args!("fps={SLATE_FPS}"));
        let frames = to_image(&mut command, frames, source, stream, shown, false);
        let frames = Framing::new(shown, Fit::Black)
            .apply(&mut command, frames, Size::of(stream))
            .then_if(
                video.pixel_aspect != PixelAspect::SQUARE,
                format_args!("scale={size},setsar={across}/{down}:max=65535"),
            )
            .then(ColourSpace::for_video(source, stream).conversion("yuv420p"))
            .then_if(is_still, "loop=loop=-1:size=1")
            .then(format_args!("settb=1/{SLATE_FPS},setpts=N"));
        command.reserve(size);
        command.map(frames);
        command.output(format_args!(
            "-t {seconds:.3} -r {SLATE_FPS} -g {SLATE_FPS} {} {SLATE_VIDEO}",
            video_options(video.codec, size)
        ));
    }

    if let Some(audio) = format.audio {
        let samples = match source.audio() {
            Some(_) => Chain::audio_of(input).then(source.audio_gap_filters()).then("apad"),
            None => {
                let silence = command.own_input("-f lavfi -i anullsrc");
                Chain::audio_of(silence).then("anull")
            }
        };
        command.map(samples);
        command.output(format_args!("-t {seconds:.3} {} {SLATE_AUDIO}", audio_options(audio)));
    }
    let program = command.program(seconds, 0.0..1.0);
    Ok(Program { is_live: true, file_bytes_max: FILE_BYTES_MAX, ..program })
}

fn size_of(VideoFormat { width, height, .. }: VideoFormat) -> Size {
    if width == 0 || height == 0 {
        return USUAL_SIZE;
    }
    let side = |pixels: u32| pixels.clamp(2, SIDE_MAX).next_multiple_of(2);
    Size(side(width), side(height))
}

fn video_options(codec: VideoCodec, size: Size) -> String {
    let kbps = (size.pixels() * BITS_PER_PIXEL_S / 1_000).clamp(KBPS_MIN, KBPS_MAX);
    let capped = format!("-maxrate {kbps}k -bufsize {kbps}k");
    let vpx = format!("-deadline realtime -cpu-used 8 -lag-in-frames 0 -crf 20 -b:v {kbps}k");
    match codec {
        VideoCodec::H264 => {
            format!("-c:v libx264 -preset veryfast -profile:v baseline -crf 23 {capped} -f mp4")
        }
        VideoCodec::Hevc => format!(
            "-c:v libx265 -preset ultrafast -x265-params bframes=0:open-gop=0:log-level=error \
             -crf 28 {capped} -tag:v hvc1 -f mp4"
        ),
        VideoCodec::Av1 => format!("-c:v libsvtav1 -preset 12 -crf 35 {capped} -f mp4"),
        VideoCodec::Vp9 => format!("-c:v libvpx-vp9 {vpx} -f mp4"),
        VideoCodec::Vp8 => format!("-c:v libvpx {vpx} -f ivf"),
    }
}

fn audio_options(AudioFormat { codec, rate_hz, channels }: AudioFormat) -> String {
    match codec {
        AudioCodec::Aac => format!("-c:a aac -ar {rate_hz} -ac {channels} -f mp4"),
        AudioCodec::Opus => format!("-c:a libopus -ar 48000 -ac {} -f mp4", channels.min(2)),
    }
}
