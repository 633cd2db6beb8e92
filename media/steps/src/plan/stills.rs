//! Snapshots and animated previews.

use media_model::{
    Fault,
    info::{MediaInfo, VideoStream},
    step::{AnimationFormat, Fit, ImageFormat, Preview, Snapshots},
    unit::Seconds,
};

use super::{
    colour::{EXACT_SCALING, to_image},
    command::{Chain, FfmpegCommand},
    frame::Size,
    framing::Framing,
    part::Part,
    picture::Picture,
    unfit,
    video::Rate,
};
use crate::{input::Source, number::whole};

/// The snapshots of one step.
pub(crate) const SNAPSHOTS_MAX: u32 = 1_000;
/// The seconds of a preview.
pub(crate) const PREVIEW_S_MAX: f64 = 60.0;
/// Up to this interval, decoding everything is cheaper than seeking to each frame.
const DENSE_S: f64 = 4.0;
/// The pixels of all frames of a preview, which its encoder holds at once.
const PREVIEW_PIXELS_MAX: u64 = 1 << 28;

/// How images of a format are written and described.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Image {
    pub(crate) extension: &'static str,
    pub(crate) media_type: &'static str,
    codec: &'static str,
    pixel_format: &'static str,
    options: &'static str,
}

impl Image {
    pub(crate) const fn of(format: ImageFormat) -> Self {
        let (extension, media_type, codec, pixel_format, options) = match format {
            ImageFormat::Jpeg => ("jpg", "image/jpeg", "mjpeg", "yuvj420p", "-c:v mjpeg -q:v 3"),
            ImageFormat::Png => ("png", "image/png", "png", "rgb24|rgba", "-c:v png"),
            ImageFormat::Webp => ("webp", "image/webp", "webp", "bgra", "-c:v libwebp -quality 80"),
        };
        Self { extension, media_type, codec, pixel_format, options }
    }

    pub(crate) const fn animated(format: AnimationFormat) -> Self {
        match format {
            AnimationFormat::Webp => Self::of(ImageFormat::Webp),
            AnimationFormat::Gif => Self {
                extension: "gif",
                media_type: "image/gif",
                codec: "gif",
                pixel_format: "pal8",
                options: "-c:v gif",
            },
        }
    }

    /// Whether it can be transparent.
    pub(crate) fn holds_alpha(&self) -> bool {
        self.codec != "mjpeg"
    }

    /// Writes `count` frames to a file, or to the files of a pattern with `%d`.
    pub(crate) fn write(&self, command: &mut FfmpegCommand, video: Chain, count: u32, file: &str) {
        let Self { pixel_format, options, .. } = self;
        // Images are read as BT.601, whatever the video's matrix is.
        let conversion = format!("scale=out_color_matrix=bt601:{EXACT_SCALING}");
        command.map(video.then(format_args!("{conversion},format={pixel_format}")));
        let naming = if file.contains('%') { "-start_number 0" } else { "-update 1" };
        command.output(format_args!(
            "{options} -threads 1 -fps_mode passthrough -frames:v {count} -f image2 {naming} {file}"
        ));
    }

    /// What a file holds, known without a probe.
    pub(crate) fn info(&self, Size(width, height): Size, bytes: u64) -> MediaInfo {
        let container = match self.codec {
            "mjpeg" => "jpeg_pipe".into(),
            "gif" => "gif".into(),
            codec => format!("{codec}_pipe"),
        };
        let video =
            VideoStream { codec: self.codec.into(), width, height, ..VideoStream::default() };
        MediaInfo { container, bytes, video: vec![video], ..MediaInfo::default() }
    }
}

/// The frame that is displayed at a time, with the time 0.
pub(crate) fn frame_at(
    command: &mut FfmpegCommand,
    source: &Source,
    stream: &VideoStream,
    at: f64,
) -> Chain {
    let video = Part { start: at, ..Part::whole(source) }.open_video(command, "", stream);
    displayed(video, "1000").then("trim=end_frame=1")
}

/// The frames that are displayed at a rate. Containers round times to a millisecond, and the last
/// frame stays when the video has ended.
fn displayed(video: Chain, rate: &str) -> Chain {
    video.then(format_args!(
        "tpad=stop=-1:stop_mode=clone,settb=AVTB,setpts=PTS-1000,fps={rate}:start_time=0:round=up"
    ))
}

/// The snapshots of an input.
#[derive(Debug)]
pub(crate) struct Shots<'a> {
    source: &'a Source,
    stream: &'a VideoStream,
    pub(crate) times: Vec<f64>,
    /// The interval, if one pass takes them all.
    dense: Option<f64>,
    pub(crate) framing: Framing,
    pub(crate) image: Image,
}

impl<'a> Shots<'a> {
    pub(crate) fn new(snapshots: &Snapshots, source: &'a Source) -> Result<Self, Fault> {
        let (stream, duration) = (source.require_video()?, source.duration());
        let mut times: Vec<_> = snapshots.at.iter().map(|at| at.of(Seconds(duration)).0).collect();
        if let Some(late) = times.iter().position(|time| *time > source.info.duration.0 + 0.1) {
            return Err(unfit(
                &format!("at[{late}]"),
                format_args!("the input ends at {duration:.3} s"),
            ));
        }
        let interval = snapshots.interval.filter(|_| times.is_empty());
        let interval = interval.map(|it| it.of(Seconds(duration)).0.max(0.001));
        if let Some(interval) = interval {
            let count = whole((duration / interval - 1e-6).ceil()).max(1);
            if count > SNAPSHOTS_MAX {
                let cause =
                    format!("it gives {count} snapshots; at most {SNAPSHOTS_MAX} are taken");
                return Err(unfit("interval", cause));
            }
            times.extend((0..count).map(|index| f64::from(index) * interval));
        }
        let size = Size::of(stream).resized(
            snapshots.width,
            snapshots.height,
            snapshots.follow_orientation,
        );
        let (framing, image) = (Framing::new(size, snapshots.fit), Image::of(snapshots.format));
        Ok(Self {
            source,
            stream,
            times,
            dense: interval.filter(|it| *it <= DENSE_S),
            framing,
            image,
        })
    }

    pub(crate) fn file(&self, index: impl std::fmt::Display) -> String {
        format!("snapshot{index}.{}", self.image.extension)
    }

    /// The commands that take them.
    pub(crate) fn commands(&self, picture: &Picture<'_>) -> Result<Vec<FfmpegCommand>, Fault> {
        let Self { source, stream, framing, image, .. } = *self;
        let finish = |command: &mut FfmpegCommand, video: Chain, start: f64| {
            let video = to_image(command, video, source, stream, framing.size, image.holds_alpha());
            picture.apply(command, video, stream, framing, start, None)
        };
        if let Some(interval) = self.dense {
            let mut command = FfmpegCommand::default();
            let video = Part::whole(source).open_video(&mut command, "", stream);
            let video = displayed(video, &format!("1000000/{}", whole(interval * 1e6)));
            let video = finish(&mut command, video, 0.0)?;
            let count = self.times.len().try_into().unwrap_or(SNAPSHOTS_MAX);
            image.write(&mut command, video, count, &self.file("%d"));
            return Ok(vec![command]);
        }
        let numbered: Vec<_> = self.times.iter().enumerate().collect();
        let batch = |batch: &[(usize, &f64)]| {
            let mut command = FfmpegCommand::default();
            for (index, at) in batch {
                let video = frame_at(&mut command, source, stream, **at);
                let video = finish(&mut command, video, **at)?;
                image.write(&mut command, video, 1, &self.file(index));
            }
            Ok(command)
        };
        // Each has its own decoder.
        numbered.chunks(4).map(batch).collect()
    }
}

/// The command that writes a preview to `file`, with the preview's size and seconds.
pub(crate) fn preview(
    preview: &Preview,
    source: &Source,
    file: &str,
) -> Result<(FfmpegCommand, Size, f64), Fault> {
    let (stream, all) = (source.require_video()?, Part::whole(source));
    let parts = if preview.start.or(preview.end).is_some() {
        let end = preview.end.or_else(|| preview.start.map(|start| Seconds(start.0 + 3.0)));
        vec![Part::between(source, preview.start, end)?]
    } else if all.seconds < 6.0 || source.info.is_image() {
        vec![Part { seconds: all.seconds.min(3.0), ..all }]
    } else {
        [0.2, 0.5, 0.8].map(|share| Part { start: all.seconds * share, seconds: 1.0, ..all }).into()
    };
    let width = preview.width.or_else(|| preview.height.is_none().then_some(stream.width.min(320)));
    let size = Size::of(stream).resized(width, preview.height, preview.follow_orientation);
    let rate = Rate::new(preview.frame_rate.unwrap_or(10.0));
    let seconds: f64 = parts.iter().map(|part| part.seconds).sum();
    if u64::from(rate.frames(seconds)) * size.pixels() > PREVIEW_PIXELS_MAX {
        return Err(unfit("end", "so many frames of this size are too much for an animated image"));
    }
    let mut command = FfmpegCommand::default();
    let mut scene = |part: &Part<'_>| {
        let video = displayed(part.open_video(&mut command, "", stream), &rate.to_string());
        let video = video.then(format_args!("trim=end_frame={}", rate.frames(part.seconds)));
        let video = to_image(&mut command, video, source, stream, size, true);
        Framing::new(size, Fit::Black).apply(&mut command, video, Size::of(stream))
    };
    let scenes: Vec<_> = parts.iter().map(&mut scene).collect();
    let video = command.merge(scenes, format_args!("concat={}", parts.len()));
    match preview.format {
        AnimationFormat::Webp => {
            command.map(video.then("format=bgra"));
            let quality = preview.quality.unwrap_or(75);
            command.output(format_args!("-c:v libwebp_anim -quality {quality} -f webp"));
        }
        AnimationFormat::Gif => {
            let (frames, colours) = command.fork(video);
            let video = command.merge([frames, colours.then("palettegen")], "paletteuse=bayer");
            command.map(video);
            command.output("-f gif");
        }
    }
    command.output(format_args!("-r {rate} -loop 0 -abort_on empty_output {file}"));
    Ok((command, size, seconds))
}
