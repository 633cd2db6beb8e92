//! The renditions of adaptive streaming, and the check of their key frames.

use media_model::{
    Fault, FaultKind,
    info::{AudioStream, MediaInfo, VideoStream},
    step::{Adaptive, AudioCodec, Container, EncoderSpeed, Fit, VideoCodec, VideoEncoding},
    unit::Seconds,
};

use super::{
    assembly::{NO_METADATA, constant, segmented},
    audio::AudioPlan,
    audio_tracks::{FurtherAudio, further_audio_file, label_in_dash},
    command::FfmpegCommand,
    container::{Format, video_name},
    frame::Size,
    framing::Framing,
    part::{Part, limit},
    picture::{Picture, natural_framing},
    sound::AudioCorrection,
    video::{VideoPlan, to_video},
};
use crate::{
    input::{BOUNDS, Source},
    number::{kbps, whole},
};

/// The usual ladder: the short side of a 16:9 box that the frames fit into, and the most kbit/s.
const RUNGS: [(u32, u32); 5] = [(1_080, 4_500), (720, 2_500), (480, 1_200), (360, 700), (240, 350)];
/// A rendition of the input's size is added unless another has this share of its pixels.
const NEAR: f64 = 0.75;
/// A cap below this starves the encoder even of a still picture.
const KBPS_MIN: u32 = 200;
/// The file of the audio.
pub(crate) const AUDIO_FILE: &str = "audio.m4a";

/// What adaptive streaming makes of an input.
#[derive(Debug)]
pub(crate) struct Ladder {
    /// The largest first. They share their frame rate and key frames.
    pub(crate) renditions: Vec<VideoPlan>,
    pub(crate) audio: Option<AudioPlan>,
    /// Of the first audio.
    pub(crate) correction: AudioCorrection,
    /// The tracks behind the first audio, each in a file of its own.
    pub(crate) further_audio: Vec<FurtherAudio>,
}

/// The file of a rendition.
pub(crate) fn rendition_file(index: usize) -> String {
    format!("rendition{index}.mp4")
}

impl Ladder {
    pub(crate) fn new(adaptive: &Adaptive, source: &Source) -> Result<Self, Fault> {
        let audio = source.audio().filter(|_| !adaptive.remove_audio);
        let audio =
            audio.map(|it| AudioPlan::new(&adaptive.audio, AudioCodec::Aac, it, Container::Mp4));
        if source.info.is_image() {
            return Err(Fault::new(FaultKind::NoVideo, "the input is a still image"));
        }
        let video = if audio.is_some() { source.video() } else { Some(source.require_video()?) };
        let renditions = video.map(|stream| renditions(adaptive, source, stream));
        Ok(Self {
            renditions: renditions.unwrap_or_default(),
            audio,
            correction: AudioCorrection::default(),
            further_audio: Vec::new(),
        })
    }

    /// Decodes once, and encodes all. The others are scaled from the largest.
    pub(crate) fn encode(
        &self,
        source: &Source,
        picture: &Picture<'_>,
    ) -> Result<FfmpegCommand, Fault> {
        let (mut command, part) = (FfmpegCommand::default(), Part::whole(source));
        let opened = part.open(&mut command, "");
        let muxer =
            format!("{NO_METADATA} -t {:.6} {}", limit(&part), Format::of(Container::Mp4).muxer);
        if let (Some(top), Some(stream)) = (self.renditions.first(), source.video()) {
            let video = constant(opened.padded_video(stream), top);
            let video = to_video(&mut command, video, source, stream, top);
            let video =
                picture.apply(&mut command, video, stream, top.framing, 0.0, Some(top.colour))?;
            let copies = command.split(video.then("format=yuv420p"), self.renditions.len());
            for (index, (plan, video)) in self.renditions.iter().zip(copies).enumerate() {
                let video = plan.framing.apply(&mut command, video, top.framing.size);
                plan.encode(&mut command, video, Container::Mp4);
                command.output(format_args!("{muxer} {}", rendition_file(index)));
            }
        }
        if let (Some(plan), Some(stream)) = (self.audio, source.audio()) {
            let audio = self.correction.apply(opened.padded_audio(stream.index), &plan);
            plan.encode(&mut command, audio);
            command.output(format_args!("{muxer} {AUDIO_FILE}"));
        }
        Ok(command)
    }

    /// Opens the renditions, and then the audio.
    fn open(&self, options: &str) -> FfmpegCommand {
        let mut command = FfmpegCommand::default();
        let audio = self.audio.map(|_| AUDIO_FILE.to_owned());
        let audio = audio.into_iter().chain((0..self.further_audio.len()).map(further_audio_file));
        for file in (0..self.renditions.len()).map(rendition_file).chain(audio) {
            command.own_input(&format!("{options} {BOUNDS} -f mov -i {file}"));
        }
        command
    }

    /// The number of its files: the renditions, and then the audio tracks.
    pub(crate) fn file_count(&self) -> usize {
        self.renditions.len() + usize::from(self.audio.is_some()) + self.further_audio.len()
    }

    /// Copies each rendition with the audio, or the audio alone, to an output of its own; and then
    /// each further audio track.
    pub(crate) fn package_variants(&self, muxer: impl Fn(usize) -> String) -> FfmpegCommand {
        let (mut command, count) = (self.open(""), self.renditions.len());
        // FFmpeg moves each output by its own negative times, which would part a further track from
        // the video.
        let offset = if self.further_audio.is_empty() { "" } else { "-output_ts_offset 10" };
        for index in 0..count.max(1) {
            command.output(format_args!("-map {index}"));
            if count > 0 && self.audio.is_some() {
                command.output(format_args!("-map {count}"));
            }
            command.output(format_args!("-c copy {offset} {}", muxer(index)));
        }
        for index in 0..self.further_audio.len() {
            let muxer = muxer(count.max(1) + index);
            command.output(format_args!("-map {} -c copy {offset} {muxer}", count + 1 + index));
        }
        command
    }

    /// Writes an MPD, `streamN.mp4`, and `streamN-M.m4s` from M = 1.
    pub(crate) fn package_dash(&self, seconds: f64, source: &Source, file: &str) -> FfmpegCommand {
        let mut command = self.open("");
        let count = self.file_count();
        (0..count).for_each(|index| command.output(format_args!("-map {index}")));
        // An adaptation set has one aspect ratio, which even sides meet only nearly.
        let aspect =
            |plan: &VideoPlan| f64::from(plan.framing.size.0) / f64::from(plan.framing.size.1);
        let (mut sets, mut next) = (Vec::new(), 0);
        for alike in
            self.renditions.chunk_by(|one, other| (aspect(one) / aspect(other) - 1.0).abs() < 0.05)
        {
            let Some(first) = alike.first() else { continue };
            let streams: Vec<_> = (next..next + alike.len()).map(|it| it.to_string()).collect();
            for stream in &streams {
                command.output(format_args!("-aspect:{stream} {}", first.framing.size));
            }
            sets.push(format!("id={},streams={}", sets.len(), streams.join(",")));
            next += alike.len();
        }
        for stream in self.renditions.len()..count {
            sets.push(format!("id={},streams={stream}", sets.len()));
        }
        label_in_dash(&mut command, source, &self.further_audio);
        command.output("-adaptation_sets");
        command.output_value(sets.join(" "));
        command.output(format_args!(
            "-c copy -f dash -dash_segment_type mp4 -seg_duration {seconds:.3} \
             -init_seg_name stream$RepresentationID$.mp4 \
             -media_seg_name stream$RepresentationID$-$Number$.m4s {file}"
        ));
        command
    }

    /// Lists the key frames of the renditions in `file`.
    pub(crate) fn list_key_frames(&self, file: &str) -> FfmpegCommand {
        // With `-discard nokey` instead of the filter, FFmpeg gives key frames the composition
        // offsets of other frames.
        let mut command = self.open("-nofind_stream_info");
        (0..self.renditions.len()).for_each(|index| command.output(format_args!("-map {index}:v")));
        command
            .output(format_args!("-c copy -bsf:v noise=amount=0:drop=not(key) -f framecrc {file}"));
        command
    }

    /// Checks that list, and returns the time of the last key frame.
    pub(crate) fn check_alignment(&self, list: &str) -> Result<f64, Fault> {
        let mut streams = vec![(0.0, Vec::new()); self.renditions.len()];
        for line in list.lines() {
            read_line(line, &mut streams);
        }
        let times = |(base, ticks): &(f64, Vec<f64>)| -> Vec<_> {
            ticks.iter().map(|tick| whole(tick * base * 1_000.0)).collect()
        };
        let first = streams.first().map(times).unwrap_or_default();
        if streams.iter().any(|stream| times(stream) != first) {
            let cause = "the encoder gave the renditions different key frames";
            return Err(Fault::new(FaultKind::Unsupported, cause));
        }
        let last = first.last().map(|ms| f64::from(*ms) / 1_000.0);
        last.ok_or_else(|| Fault::new(FaultKind::Truncated, "no frame of the input can be decoded"))
    }
}

/// Reads `#tb STREAM: 1/BASE`, or `STREAM, DTS, PTS, ..`, which has flags unless it is a key frame.
fn read_line(line: &str, streams: &mut [(f64, Vec<f64>)]) -> Option<()> {
    if let Some((stream, base)) = line.strip_prefix("#tb ").and_then(|it| it.split_once(": ")) {
        let (above, below) = base.split_once('/')?;
        streams.get_mut(stream.parse::<usize>().ok()?)?.0 =
            above.parse::<f64>().ok()? / below.parse::<f64>().ok()?;
    } else if !line.contains("F=") {
        let mut fields = line.split(',').map(str::trim);
        let stream = streams.get_mut(fields.next()?.parse::<usize>().ok()?)?;
        stream.1.push(fields.nth(1)?.parse().ok()?);
    }
    Some(())
}

fn renditions(adaptive: &Adaptive, source: &Source, stream: &VideoStream) -> Vec<VideoPlan> {
    let natural = |fit| natural_framing(&adaptive.picture, fit, Size::of(stream));
    let largest = natural(Fit::default()).map_or_else(|| Size::of(stream), |framing| framing.size);
    let is_upscaled = adaptive.picture.enhance.upscale.is_some();
    let usual = usual_renditions(largest, is_upscaled);
    let encodings = if adaptive.renditions.is_empty() { &usual } else { &adaptive.renditions };
    let shared = VideoEncoding {
        frame_rate: encodings.iter().find_map(|it| it.frame_rate),
        key_frame_interval: encodings.iter().find_map(|it| it.key_frame_interval),
        ..VideoEncoding::default()
    };
    let codec = encodings.iter().find_map(|it| it.codec).unwrap_or(VideoCodec::H264);
    let plan = |encoding: &VideoEncoding| {
        let encoding = VideoEncoding { frame_rate: shared.frame_rate, ..encoding.clone() };
        let plan = VideoPlan::new(&encoding, codec, source, stream, natural(encoding.fit));
        segmented(plan, &shared, adaptive.segment_duration.map(|it| it.0))
    };
    let mut plans: Vec<_> = encodings.iter().map(plan).collect();
    plans.sort_by_key(|plan| std::cmp::Reverse((plan.framing.size.pixels(), plan.bitrate_kbps)));
    let enlargement = |plan: &VideoPlan| largest.times(1.0).factor_into(plan.framing.size);
    let (too_large, mut plans): (Vec<_>, Vec<_>) =
        plans.into_iter().partition(|it| enlargement(it) > 1.01);
    if let Some(next) = too_large.last() {
        let size = next.framing.size.times(enlargement(next).recip());
        let is_near =
            |top: &VideoPlan| top.framing.size.pixels() as f64 >= size.pixels() as f64 * NEAR;
        if !plans.first().is_some_and(is_near) {
            plans.insert(0, VideoPlan { framing: Framing { size, ..next.framing }, ..*next });
        }
    }
    plans.into_iter().map(|plan| capped(plan, stream, &source.info, is_upscaled)).collect()
}

/// Frames that were enlarged beyond the highest rung get a rendition of their own.
fn usual_renditions(input: Size, is_upscaled: bool) -> Vec<VideoEncoding> {
    let rendition = |(short, cap): (u32, u32)| {
        let long = (short * 16).div_ceil(9);
        let frame = if input.0 >= input.1 { Size(long, short) } else { Size(short, long) };
        let Size(width, height) = input.times(input.factor_into(frame));
        let (width, height) = (Some(width), Some(height));
        VideoEncoding { width, height, bitrate_kbps: Some(cap), ..VideoEncoding::default() }
    };
    let mut renditions = Vec::from(RUNGS.map(rendition));

    let [(short, cap), ..] = RUNGS;
    let long = (short * 16).div_ceil(9);
    let landscape = Size(input.0.max(input.1), input.0.min(input.1));
    let excess = landscape.factor_into(Size(long, short)).recip();
    if is_upscaled && excess > 1.01 {
        let bitrate_kbps = Some(whole(f64::from(cap) * excess));
        renditions.push(VideoEncoding { bitrate_kbps, ..VideoEncoding::default() });
    }
    renditions
}

/// Gives a rendition the profile of its size, and no more bits than the input has. An upscaled one
/// may have as many times more as its sides are longer.
fn capped(plan: VideoPlan, stream: &VideoStream, info: &MediaInfo, is_upscaled: bool) -> VideoPlan {
    let Size(width, height) = plan.framing.size;
    let profile = match (width.min(height), width.max(height)) {
        (..=240, ..=430) => "baseline",
        (..=480, ..=860) => "main",
        _ => "high",
    };
    let input = if stream.bitrate_kbps > 0 { stream.bitrate_kbps } else { info.bitrate_kbps };
    // H.264 needs about twice the bits of newer codecs.
    let is_denser =
        plan.codec == VideoCodec::H264 && ["hevc", "vp9", "av1"].contains(&&*stream.codec);
    let input = input.saturating_mul(if is_denser { 2 } else { 1 }).max(KBPS_MIN);
    let growth = (plan.framing.size.pixels() as f64 / Size::of(stream).pixels() as f64).sqrt();
    let input = if is_upscaled { whole(f64::from(input) * growth.max(1.0)) } else { input };
    VideoPlan {
        profile,
        bitrate_kbps: Some(plan.bitrate_kbps.map_or(input, |it| it.min(input))),
        ..plan
    }
}

/// What the file of a rendition holds, known without another probe.
pub(crate) fn video_info(plan: &VideoPlan, seconds: f64, bytes: u64) -> MediaInfo {
    let profile = match (plan.codec, plan.profile, plan.speed) {
        (VideoCodec::H264, "baseline", _) | (VideoCodec::H264, _, EncoderSpeed::Fastest) => {
            "Constrained Baseline"
        }
        (VideoCodec::H264, "high", _) => "High",
        (VideoCodec::Vp9, ..) => "Profile 0",
        _ => "Main",
    };
    let video = VideoStream {
        codec: video_name(plan.codec).into(),
        profile: profile.into(),
        pixel_format: "yuv420p".into(),
        width: plan.framing.size.0,
        height: plan.framing.size.1,
        frame_rate: plan.rate.per_second(),
        bitrate_kbps: kbps(bytes, seconds),
        duration: Seconds(seconds),
        ..VideoStream::default()
    };
    MediaInfo { video: vec![video], ..mp4_info(seconds, bytes) }
}

/// What the file of the audio holds.
pub(crate) fn audio_info(plan: &AudioPlan, seconds: f64, bytes: u64) -> MediaInfo {
    let audio = AudioStream {
        codec: "aac".into(),
        sample_rate: plan.sample_rate,
        channels: plan.channels,
        bitrate_kbps: kbps(bytes, seconds),
        ..AudioStream::default()
    };
    MediaInfo { audio: vec![audio], ..mp4_info(seconds, bytes) }
}

fn mp4_info(seconds: f64, bytes: u64) -> MediaInfo {
    let (duration, bitrate_kbps) = (Seconds(seconds), kbps(bytes, seconds));
    MediaInfo { container: "mov".into(), duration, bytes, bitrate_kbps, ..MediaInfo::default() }
}
