//! The pass that samples frames for the search.

use std::io;

use media_model::info::VideoStream;

use super::{
    Footage,
    sample::{CELL, Sample},
};
use crate::{
    number::whole,
    plan::{command::FfmpegCommand, frame::Size, part::Part},
};

/// The samples of a search, and the pixels of one. Together they take 88 MB.
const SAMPLES_MAX: u32 = 600;
const PIXELS_MAX: f64 = 512.0 * 288.0;
/// Samples in a second of a short video.
const RATE_MAX: f64 = 5.0;
/// A shorter part is searched together with what is around it in the input.
const SECONDS_MIN: f64 = 20.0;

/// How the logos of a part are looked for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LogoScan<'a> {
    part: Part<'a>,
    stream: &'a VideoStream,
    /// Samples in 1000 seconds.
    rate: u32,
    size: Size,
}

impl<'a> LogoScan<'a> {
    pub(crate) fn new(part: Part<'a>, stream: &'a VideoStream) -> Self {
        let all = Part::whole(part.source).seconds.max(part.seconds);
        let seconds = part.seconds.max(SECONDS_MIN).min(all);
        let start = (part.start - (seconds - part.seconds) / 2.0).min(all - seconds).max(0.0);
        let rate = whole(((f64::from(SAMPLES_MAX) / seconds).min(RATE_MAX) * 1e3).floor()).max(1);

        let frame = Size::of(stream);
        let factor = (PIXELS_MAX / frame.pixels() as f64).sqrt().min(1.0);
        let side = |pixels: u32| whole(f64::from(pixels) * factor / f64::from(CELL)).max(1) * CELL;
        let size = Size(side(frame.0), side(frame.1));
        Self { part: Part { start, seconds, ..part }, stream, rate, size }
    }

    pub(crate) const fn seconds(&self) -> f64 {
        self.part.seconds
    }

    /// Writes the frame that is displayed at the time of each sample to `file`.
    pub(crate) fn command(&self, file: &str) -> FfmpegCommand {
        let mut command = FfmpegCommand::default();
        let opened = self.part.open(&mut command, "");
        command.map(opened.video(self.stream).then(format_args!(
            "fps={}/1000:start_time=0:round=up,scale={}:flags=area,format=gray",
            self.rate, self.size
        )));
        command.output(format_args!("-t {:.6} -frames:v {SAMPLES_MAX}", self.part.seconds));
        command.output(format_args!("-fps_mode passthrough -f rawvideo {file}"));
        opened.keep_times(&mut command);
        command
    }

    /// What that file is to be read into.
    pub(crate) fn footage(&self) -> Footage {
        Footage {
            samples: Vec::new(),
            size: self.size,
            frame: Size::of(self.stream),
            start: self.part.start,
            rate: f64::from(self.rate) / 1e3,
        }
    }
}

impl Footage {
    /// Takes the samples of a scan's file.
    pub(crate) fn read(&mut self, mut file: impl io::Read) -> io::Result<()> {
        let mut pixels = vec![0; self.size.0 as usize * self.size.1 as usize];
        for _ in 0..SAMPLES_MAX {
            match file.read_exact(&mut pixels) {
                Ok(()) => self.samples.push(Sample::new(&pixels, self.size)),
                Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => break,
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}
