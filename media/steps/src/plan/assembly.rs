//! Parts of inputs that become one file.

use media_model::{
    Fault, FaultKind,
    info::{AudioStream, VideoStream},
    step::{
        AudioCodec, AudioEncoding, Container, PictureFilters, Transcode, VideoCodec, VideoEncoding,
    },
};

use super::{
    audio::AudioPlan,
    colour::has_alpha,
    command::{Chain, FfmpegCommand},
    container::{Format, plays_audio, plays_video},
    frame::Size,
    part::{Opened, Part, limit},
    picture::{Picture, natural_framing},
    unfit,
    video::{KEY_FRAME_INTERVAL_S, VideoPlan, tag, to_video},
};
use crate::{
    input::{BOUNDS, DURATION_S_MAX, FILL_GAPS, ParameterSets, Source, Timeline},
    number::whole,
};

/// The seconds of a segment unless they are given.
pub(crate) const SEGMENT_S: f64 = 6.0;
/// Tags may reveal where and by whom a video was made.
pub(crate) const NO_METADATA: &str = "-map_metadata -1 -map_chapters -1";

/// What becomes of the video or the audio.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Track<Codec, Plan> {
    Absent,
    Copy(Codec),
    Encode(Plan),
}

/// What a file is to hold.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Target {
    pub(crate) container: Container,
    pub(crate) video: Track<VideoCodec, VideoPlan>,
    pub(crate) audio: Track<AudioCodec, AudioPlan>,
}

impl Target {
    /// That of a transcode of `source`.
    pub(crate) fn transcode(transcode: &Transcode, source: &Source) -> Result<Self, Fault> {
        let Transcode { container, video: encoding, .. } = transcode;
        let format = Format::of(*container);
        let misfit = |field, codec| {
            unfit(field, format_args!("{codec} cannot be copied into {}", format.extension))
        };
        let video = match (source.video().filter(|_| !transcode.remove_video), format.video) {
            (None, _) | (_, []) => Track::Absent,
            (Some(stream), _) if encoding.codec == Some(VideoCodec::Copy) => {
                let codec = format
                    .video_codec(&stream.codec)
                    .ok_or_else(|| misfit("video.codec", &stream.codec))?;
                if survives_copying(source, *container) {
                    Track::Copy(codec)
                } else {
                    Track::Encode(transcode_plan(transcode, codec, source, stream))
                }
            }
            (Some(stream), [usual, ..]) => {
                let codec = encoding.codec.unwrap_or(*usual);
                Track::Encode(transcode_plan(transcode, codec, source, stream))
            }
        };
        let audio = match (source.audio().filter(|_| !transcode.remove_audio), format.audio) {
            (None, _) | (_, []) => Track::Absent,
            (Some(stream), _) if transcode.audio.codec == Some(AudioCodec::Copy) => {
                let codec = format
                    .audio_codec(&stream.codec)
                    .ok_or_else(|| misfit("audio.codec", &stream.codec))?;
                if source.traits.has_changing_audio {
                    Track::Encode(AudioPlan::new(&transcode.audio, codec, stream, *container))
                } else {
                    Track::Copy(codec)
                }
            }
            (Some(stream), [usual, ..]) => {
                let codec = transcode.audio.codec.unwrap_or(*usual);
                Track::Encode(AudioPlan::new(&transcode.audio, codec, stream, *container))
            }
        };
        Self { container: *container, video, audio }.with_a_track(transcode.remove_audio)
    }

    /// Encodes in the coding of the first video and the first audio of `parts`, as far as the
    /// container holds it.
    pub(crate) fn like_first(parts: &[Part<'_>], container: Container) -> Result<Self, Fault> {
        let format = Format::of(container);
        let moving = parts.iter().filter(|part| !part.source.info.is_image());
        let first = moving.chain(parts).find_map(|part| Some((part.source, part.source.video()?)));
        let video = first.and_then(|(source, stream)| {
            let codec =
                format.video_codec(&stream.codec).or_else(|| format.video.first().copied())?;
            // It is the source of later steps, and so loses less than they do.
            let quality = (codec == VideoCodec::H264).then_some(20);
            let encoding = VideoEncoding { quality, ..VideoEncoding::default() };
            Some(VideoPlan {
                is_constant: true,
                ..VideoPlan::new(&encoding, codec, source, stream, None)
            })
        });
        let audio = parts.iter().find_map(|part| part.source.audio()).and_then(|stream| {
            let codec =
                format.audio_codec(&stream.codec).or_else(|| format.audio.first().copied())?;
            Some(AudioPlan::new(&AudioEncoding::default(), codec, stream, container))
        });
        let (video, audio) = (
            video.map_or(Track::Absent, Track::Encode),
            audio.map_or(Track::Absent, Track::Encode),
        );
        Self { container, video, audio }.with_a_track(false)
    }

    /// An MP4 in H.264 and AAC. Several `parts` are the pieces of a recording.
    pub(crate) fn encoded_for_browsers(parts: &[Part<'_>]) -> Result<Self, Fault> {
        let best_first: Vec<_> = best_piece(parts).into_iter().chain(parts).copied().collect();
        let mut target = Self::like_first(&best_first, Container::Mp4)?;
        if let Track::Encode(plan) = &mut target.video {
            (plan.codec, plan.quality) = (VideoCodec::H264, None);
        }
        let stream = parts.iter().find_map(|part| part.source.audio());
        if let Some(stream) = stream {
            let usual = AudioEncoding::default();
            target.audio =
                Track::Encode(AudioPlan::new(&usual, AudioCodec::Aac, stream, Container::Mp4));
        }
        Ok(target)
    }

    /// An MP4 that browsers play. It copies what they play already, if the parts can be joined so.
    pub(crate) fn playable(parts: &[Part<'_>]) -> Result<Self, Fault> {
        let target = Self::encoded_for_browsers(parts)?;
        let (Some(copy), Some(first)) = (Self::copy(parts, Container::Mp4), parts.first()) else {
            return Ok(target);
        };
        let info = &first.source.info;
        // AVI has no presentation times, which reordered frames need.
        let copies_video =
            plays_video(first.source) && !["avi", "h264", "hevc"].contains(&&*info.container);
        Ok(Self {
            video: if copies_video { copy.video } else { target.video },
            audio: if plays_audio(first.source) && copies_video {
                copy.audio
            } else {
                target.audio
            },
            ..target
        })
    }

    /// Copies the video, and the audio if the container holds it. `None`: the parts differ in
    /// their coding, one is itself joined by an editor, or the container does not hold their video
    /// as it is.
    pub(crate) fn copy(parts: &[Part<'_>], container: Container) -> Option<Self> {
        let (first, format) = (parts.first()?.source, Format::of(container));
        let mut target = Self::like_first(parts, container).ok()?;
        let is_edited = |part: &Part<'_>| {
            part.source.traits.timeline == Timeline::Edited || part.source.traits.has_changing_video
        };
        if parts.iter().any(|part| is_edited(part) || !can_follow(first, part.source)) {
            return None;
        }
        if let Some(stream) = first.video().filter(|_| target.video != Track::Absent) {
            target.video = Track::Copy(format.video_codec(&stream.codec)?);
        }
        if let Some(codec) = first.audio().and_then(|stream| format.audio_codec(&stream.codec))
            && !parts.iter().any(|part| part.source.traits.has_changing_audio)
        {
            target.audio = Track::Copy(codec);
        }
        let passes_pieces =
            parts.len() == 1 || survives_copying(first, target.in_pieces().container);
        let is_intact = passes_pieces && survives_copying(first, container);
        (is_intact || target.video == Track::Absent).then_some(target)
    }

    fn with_a_track(self, is_audio_removed: bool) -> Result<Self, Fault> {
        match (self.video, self.audio, is_audio_removed) {
            (Track::Absent, Track::Absent, true) => {
                Err(Fault::new(FaultKind::NoVideo, "the input has no video"))
            }
            (Track::Absent, Track::Absent, false) => {
                Err(Fault::new(FaultKind::NoAudio, "the input has no audio"))
            }
            _ => Ok(self),
        }
    }

    pub(crate) const fn video_codec(&self) -> Option<VideoCodec> {
        match self.video {
            Track::Copy(codec) | Track::Encode(VideoPlan { codec, .. }) => Some(codec),
            Track::Absent => None,
        }
    }

    pub(crate) const fn copies(&self) -> bool {
        matches!(self.video, Track::Copy(_)) || matches!(self.audio, Track::Copy(_))
    }

    /// The seconds of a part in the result of [`Self::join`]: whole frames.
    pub(crate) fn seconds(&self, part: &Part<'_>) -> f64 {
        match self.video {
            Track::Encode(VideoPlan { rate, .. }) => {
                f64::from(rate.frames(part.seconds)) / rate.per_second()
            }
            Track::Absent | Track::Copy(_) => part.seconds,
        }
    }

    /// A command that converts one part, and lacks only its muxer.
    pub(crate) fn convert(
        &self,
        part: &Part<'_>,
        picture: &Picture<'_>,
    ) -> Result<FfmpegCommand, Fault> {
        let mut command = FfmpegCommand::default();
        let opened = if self.copies() {
            part.open_at_key_frame(&mut command, "-fflags +genpts")
        } else {
            part.open(&mut command, "")
        };
        match (self.video, part.source.video()) {
            (Track::Copy(codec), Some(stream)) => {
                command.output(opened.map(stream.index));
                command.output(format_args!("-c:v copy {}", tag(codec, self.container)));
                if part.is_cut && matches!(self.container, Container::Mp4 | Container::Mov) {
                    command.output(end_of_copy(part.seconds));
                }
            }
            (Track::Encode(plan), Some(stream)) => {
                // A frame lasts until the next one, which may be minutes later. A cut must repeat
                // it, and an animation needs frames to be drawn on.
                let needs_frames = part.is_cut || part.start > 0.0 || picture.is_animated();
                let plan = VideoPlan { is_constant: plan.is_constant || needs_frames, ..plan };
                let video = match (plan.is_constant, part.is_cut) {
                    (true, true) => exact(opened.video(stream), &plan, part),
                    (true, false) => constant(opened.padded_video(stream), &plan),
                    (false, _) => variable(opened.padded_video(stream), part.source),
                };
                let video = to_video(&mut command, video, part.source, stream, &plan);
                let colour = Some(plan.colour);
                let video =
                    picture.apply(&mut command, video, stream, plan.framing, part.start, colour)?;
                plan.encode(&mut command, video, self.container);
            }
            _ => {}
        }
        if let Some(stream) = part.source.audio() {
            self.add_audio(&mut command, part, opened, stream);
        }
        command.output(format_args!("{NO_METADATA} -abort_on empty_output -t {:.6}", limit(part)));
        Ok(command)
    }

    fn add_audio(
        &self,
        command: &mut FfmpegCommand,
        part: &Part<'_>,
        opened: Opened<'_>,
        stream: &AudioStream,
    ) {
        match self.audio {
            Track::Copy(_) => {
                command.output(format_args!("{} -c:a copy", opened.map(stream.index)));
            }
            Track::Encode(plan) => {
                plan.encode(
                    command,
                    part.correction.apply(opened.padded_audio(stream.index), &plan),
                );
            }
            Track::Absent => {}
        }
    }

    /// A command that encodes parts one after the other, each exact to a frame, and lacks only its
    /// muxer. Black and silence stand in for what a part does not have.
    pub(crate) fn join(&self, parts: &[(Part<'_>, &Picture<'_>)]) -> Result<FfmpegCommand, Fault> {
        let is_alone = parts.len() == 1;
        let mut command =
            if is_alone { FfmpegCommand::default() } else { FfmpegCommand::with_one_graph() };
        let mut videos = Vec::new();
        let mut audios = Vec::new();
        for (part, picture) in parts {
            // A change of format would make `concat` start over; this makes it a fault instead.
            let opened = part.open(&mut command, if is_alone { "" } else { "-reinit_filter:a 0" });
            if let Track::Encode(plan) = self.video {
                videos.push(if let Some(stream) = part.source.video() {
                    let video = exact(opened.video(stream), &plan, part);
                    let video = to_video(&mut command, video, part.source, stream, &plan);
                    let colour = Some(plan.colour);
                    picture.apply(&mut command, video, stream, plan.framing, part.start, colour)?
                } else {
                    let Size(width, height) = plan.framing.size;
                    let black = Chain::generated(format_args!("color=black:s={width}x{height}"));
                    exact(black, &plan, part).then(plan.colour.conversion(plan.pixel_format()))
                });
            }
            if let Track::Encode(plan) = self.audio {
                let audio = match part.source.audio() {
                    Some(stream) if is_alone => {
                        part.correction.apply(opened.audio(stream.index), &plan)
                    }
                    Some(stream) => {
                        let audio = opened.trimmed_audio(stream.index).then(FILL_GAPS);
                        part.correction.apply(audio, &plan)
                    }
                    None => plan.silence(),
                };
                audios.push(audio.then(format_args!("apad,atrim=end={:.6}", self.seconds(part))));
            }
        }
        if let Track::Encode(plan) = self.video {
            let video = command.merge(videos, format_args!("concat={}:1:0", parts.len()));
            VideoPlan { is_constant: true, ..plan }.encode(&mut command, video, self.container);
        }
        if let Track::Encode(plan) = self.audio {
            let audio = command.merge(audios, format_args!("concat={}:0:1", parts.len()));
            plan.encode(&mut command, audio);
        }
        command.output(format_args!("{NO_METADATA} -abort_on empty_output"));
        Ok(command)
    }

    /// The target of pieces that [`Self::concatenate`] joins. Audio is
    /// encoded only once, so that no encoder's padding comes between pieces.
    pub(crate) const fn in_pieces(&self) -> Self {
        let container = match (self.video, self.audio) {
            (_, Track::Copy(AudioCodec::Opus | AudioCodec::Vorbis | AudioCodec::Flac)) => {
                Container::Mkv
            }
            (Track::Copy(codec) | Track::Encode(VideoPlan { codec, .. }), _)
                if matches!(codec, VideoCodec::H264 | VideoCodec::Hevc) =>
            {
                Container::Mov
            }
            _ => Container::Mkv,
        };
        let mut audio = self.audio;
        if let Track::Encode(plan) = &mut audio {
            plan.codec = AudioCodec::Pcm;
        }
        Self { container, audio, ..*self }
    }

    /// The muxer of such a piece. All need the same time base.
    pub(crate) const fn piece_muxer(&self) -> &'static str {
        match self.container {
            Container::Mov => "-f mov -video_track_timescale 120000",
            _ => "-f matroska",
        }
    }

    /// A command that copies the video of the pieces in a [`concat_list`], and lacks only its
    /// muxer.
    pub(crate) fn concatenate(&self, list: &str) -> FfmpegCommand {
        let mut command = FfmpegCommand::default();
        let formats = "-format_whitelist concat,mov,matroska";
        let input = command.own_input(&format!("{BOUNDS} {formats} -f concat -i {list}"));
        if let Track::Copy(codec) | Track::Encode(VideoPlan { codec, .. }) = self.video {
            command
                .output(format_args!("-map {input}:V:0 -c:v copy {}", tag(codec, self.container)));
        }
        match self.audio {
            Track::Copy(_) => command.output(format_args!("-map {input}:a:0 -c:a copy")),
            Track::Encode(plan) => {
                plan.encode(&mut command, plan.resample(Chain::audio_of(input).then(FILL_GAPS)));
            }
            Track::Absent => {}
        }
        command.output(format_args!("{NO_METADATA} -abort_on empty_output -t {DURATION_S_MAX}"));
        command
    }
}

/// The piece whose size and rate a recording gets: the largest of the orientation that lasts
/// longer, and of these the longest. A browser begins small, and a co-host may turn the picture.
fn best_piece<'a, 'b>(pieces: &'a [Part<'b>]) -> Option<&'a Part<'b>> {
    let videos = pieces.iter().filter_map(|piece| Some((piece, Size::of(piece.source.video()?))));
    let is_upright = |Size(width, height)| height > width;
    let upright_lead: f64 = videos
        .clone()
        .map(|(piece, size)| if is_upright(size) { piece.seconds } else { -piece.seconds })
        .sum();

    let best = videos.max_by_key(|(piece, size)| {
        (is_upright(*size) == (upright_lead > 0.0), size.pixels(), whole(piece.seconds))
    });
    Some(best?.0)
}

/// How a transcode encodes `stream`.
fn transcode_plan(
    transcode: &Transcode,
    codec: VideoCodec,
    source: &Source,
    stream: &VideoStream,
) -> VideoPlan {
    let Transcode { container, video: encoding, picture, .. } = transcode;
    let natural = natural_framing(picture, encoding.fit, Size::of(stream));
    // Most filters of the picture cannot pass transparency on.
    let holds_alpha = codec == VideoCodec::Vp9
        && matches!(container, Container::Webm | Container::Mkv)
        && *picture == PictureFilters::default();
    let plan = VideoPlan {
        has_alpha: holds_alpha && has_alpha(source, stream),
        ..VideoPlan::new(encoding, codec, source, stream, natural)
    };

    match container {
        Container::Hls => segmented(plan, encoding, transcode.segment_duration.map(|it| it.0)),
        _ => plan,
    }
}

/// Whether a copy of the video in this container is displayed like the original. Only MP4 and MOV
/// hold a rotation that players follow.
fn survives_copying(source: &Source, container: Container) -> bool {
    let picture = source.traits.picture;
    match container {
        Container::Mp4 | Container::Mov | Container::Hls
            if picture.parameter_sets == ParameterSets::InSamples
                || source.traits.has_changing_video =>
        {
            false
        }
        Container::Mp4 | Container::Mov => !picture.has_alpha_layer,
        // FFmpeg loses a later sequence header of FLV on the way into another container.
        _ if source.traits.has_changing_video && source.info.container.ends_with("flv") => {
            container == Container::Flv
        }
        _ => !picture.has_display_matrix,
    }
}

/// The list for FFmpeg's `concat` demuxer: names of ours, each with its seconds if they are known.
pub(crate) fn concat_list(files: &[(String, Option<f64>)]) -> String {
    let entry = |(name, seconds): &(String, Option<f64>)| match seconds {
        Some(seconds) => format!("file {name}\nduration {seconds:.6}\n"),
        None => format!("file {name}\n"),
    };
    files.iter().map(entry).collect()
}

/// Gives a plan key frames at which segments of so many seconds can begin.
pub(crate) fn segmented(
    plan: VideoPlan,
    encoding: &VideoEncoding,
    seconds: Option<f64>,
) -> VideoPlan {
    let segment = seconds.unwrap_or(SEGMENT_S);
    let usual = segment / f64::from(whole(segment / KEY_FRAME_INTERVAL_S).max(1));
    let key_frame_interval = encoding.key_frame_interval.map_or(usual, |given| given.0);
    VideoPlan { is_constant: true, key_frame_interval, ..plan }
}

/// Drops all packets from the first that is displayed after the end. `-t` goes by decoding times,
/// and would let reordered frames from beyond it pass. FFmpeg 5.1 gives the filter wrong times if
/// the muxer changes the time base, so this is for muxers that keep it.
fn end_of_copy(seconds: f64) -> String {
    let is_past = format!("st(0\\,ld(0)+gte(pts*tb\\,{:.6}))", seconds - 1e-4);
    format!("-time_base:v 1/120000 -bsf:v noise=drop={is_past}")
}

/// Frames at the plan's rate, from time 0.
pub(crate) fn constant(video: Chain, plan: &VideoPlan) -> Chain {
    video.then(format_args!("fps={}:start_time=0", plan.rate))
}

/// Frames at their own times, from time 0. FFmpeg 5.1 forgets how long the last one lasts, so in
/// sparse video a copy of it marks the end.
fn variable(video: Chain, source: &Source) -> Chain {
    video
        .then_if(source.traits.may_end_on_a_still(), "tpad=stop=1:stop_mode=clone")
        .then("trim=start=0")
}

/// Just the frames of a part's duration; the last is repeated where the video ends early.
fn exact(video: Chain, plan: &VideoPlan, part: &Part<'_>) -> Chain {
    let frames = plan.rate.frames(part.seconds);
    let video = video.then("tpad=stop=-1:stop_mode=clone");
    constant(video, plan).then(format_args!("trim=end_frame={frames}"))
}

/// Whether the packets of `next` can follow those of `first` in one track.
fn can_follow(first: &Source, next: &Source) -> bool {
    let video = |it: &VideoStream| {
        (it.codec.clone(), it.pixel_format.clone(), Size::of(it), it.rotation, it.hdr)
    };
    let audio = |it: &AudioStream| (it.codec.clone(), it.sample_rate, it.channels);
    // Of H.264 each file's parameter sets are repeated in the stream.
    let is_self_contained = next.video().is_none_or(|it| ["h264", "vp9"].contains(&&*it.codec));
    !next.info.is_image()
        && (first.name == next.name
            || (is_self_contained
                && first.traits.picture.colour == next.traits.picture.colour
                && first.video().map(video) == next.video().map(video)
                && first.audio().map(audio) == next.audio().map(audio)))
}
