//! The pass that gives the detector its frames, and finds the cuts between scenes.

use media_model::{info::VideoStream, step::PictureFilters, unit::Length};
use media_sandbox::faces::Face;
use media_vision::{faces::Frames, objects};

use super::{Sightings, Sought};
use crate::plan::{
    command::FfmpegCommand,
    frame::Size,
    part::{Part, limit},
};

/// Where the pass lists the cuts.
pub(crate) const CUTS_FILE: &str = "cuts";
/// Samples in a second, and the smallest face as a share of the frame's shorter side. The cost
/// grows with the rate, and with the inverse square of the size.
const TO_ERASE: (u32, Length) = (10, Length::Percent(6.0));
const TO_FOLLOW: (u32, Length) = (5, Length::Percent(10.0));
/// Frames that are enlarged more show the detector nothing new.
const ENLARGEMENT_MAX: f64 = 2.0;
/// A border lets the detector find faces at the edge of the frame.
const BORDER: u32 = 20;
/// The score of FFmpeg's `scdet` from which a frame begins a scene.
const CUT_SCORE_MIN: u32 = 8;

/// How the faces of a part are looked for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Scan<'a> {
    part: Part<'a>,
    stream: &'a VideoStream,
    rate: u32,
    /// Of the detector's frames, without the border.
    size: Size,
    pixel_format: &'static str,
    sought: Sought,
}

impl<'a> Scan<'a> {
    /// Whether the filters do anything with faces.
    pub(crate) fn is_needed(filters: &PictureFilters) -> bool {
        let follows = filters.upright.as_ref().is_some_and(|upright| upright.follow.is_some());
        follows || filters.erase.iter().any(|erased| erased.faces)
    }

    /// For a detector that takes such frames. `None`: there is no video, or no need.
    pub(crate) fn new(filters: &PictureFilters, part: Part<'a>, frames: Frames) -> Option<Self> {
        let stream = part.source.video()?;
        let follows = filters.upright.as_ref().is_some_and(|it| it.follow.is_some());
        let erased = filters.erase.iter().filter(|it| it.faces);
        let needs = erased.map(|it| (TO_ERASE.0, it.face_size_min.unwrap_or(TO_ERASE.1)));
        let short = stream.width.min(stream.height);
        let (rate, smallest) = needs
            .chain(follows.then_some(TO_FOLLOW))
            .map(|(rate, side)| (rate, side.of(short).clamp(1, short.max(1))))
            .reduce(|one, other| (one.0.max(other.0), one.1.min(other.1)))?;
        let factor = (f64::from(frames.face_side_min) / f64::from(smallest)).min(ENLARGEMENT_MAX);
        let size = Size::of(stream).times(factor).within(frames.side_max);
        Some(Self {
            part,
            stream,
            rate,
            size,
            pixel_format: frames.pixel_format,
            sought: Sought::Faces,
        })
    }

    /// The search for number plates. `None`: there is no video, or no need.
    pub(crate) fn of_plates(filters: &PictureFilters, part: Part<'a>) -> Option<Self> {
        let stream = part.source.video().filter(|_| filters.erase.iter().any(|it| it.plates))?;
        let size = Size::of(stream).within(objects::SIDE_MAX - 2 * BORDER);
        let pixel_format = objects::PIXEL_FORMAT;
        Some(Self { part, stream, rate: TO_ERASE.0, size, pixel_format, sought: Sought::Plates })
    }

    /// Of the frames that the detector gets.
    pub(crate) const fn padded_size(&self) -> Size {
        Size(self.size.0 + 2 * BORDER, self.size.1 + 2 * BORDER)
    }

    /// Writes the frame that is displayed at the time of each sample to standard output.
    pub(crate) fn command(&self) -> FfmpegCommand {
        let mut command = FfmpegCommand::default();
        let cuts = format!(
            "scdet=t={CUT_SCORE_MIN},settb=AVTB,\
             metadata=print:key=lavfi.scd.time:file={CUTS_FILE},fps={}:start_time=0:round=up",
            self.rate
        );
        // `scdet` compares the luma where there is one, so cuts do not depend on the detector.
        let planes = if self.pixel_format == "gray" { "gray" } else { "yuvj444p" };
        let opened = self.part.open(&mut command, "");
        let video = opened
            .video(self.stream)
            .then(format_args!("scale={},format={planes}", self.size))
            .then(cuts)
            .then(format_args!("pad={}:{BORDER}:{BORDER}:gray", self.padded_size()));
        command.map(video);
        // One sample more bounds the faces of the last frames.
        let seconds = limit(&self.part) + f64::from(self.rate).recip();
        command
            .output(format_args!("-t {seconds:.6} -fps_mode cfr -pix_fmt {}", self.pixel_format));
        command.output("-f rawvideo pipe:1");
        opened.keep_times(&mut command);
        command
    }

    /// From the detector's faces, and the text of [`CUTS_FILE`].
    pub(crate) fn sightings(&self, mut samples: Vec<Vec<Face>>, cuts: &str) -> Sightings {
        let frame = Size::of(self.stream);
        let [across, down] = [(frame.0, self.size.0), (frame.1, self.size.1)]
            .map(|(whole, scaled)| f64::from(whole) / f64::from(scaled));
        for face in samples.iter_mut().flatten() {
            let [x, y] = face.middle.map(|at| at - f64::from(BORDER));
            *face = Face { middle: [x * across, y * down], side: face.side * down, ..*face };
        }
        // Half a frame early, as a change of the frame rate moves frames a little.
        let early = 0.5 / self.stream.frame_rate.max(25.0);
        let cut = |line: &str| {
            let us = line.split_once(" pts:")?.1.split_whitespace().next()?.parse::<u64>().ok()?;
            Some(us as f64 / 1e6 - early)
        };
        let mut cuts: Vec<_> = cuts.lines().filter_map(cut).filter(|at| *at > 0.0).collect();
        cuts.sort_by(f64::total_cmp);
        Sightings {
            frame,
            start: self.part.start,
            rate: self.rate,
            samples,
            cuts,
            sought: self.sought,
        }
    }
}
