//! Text in the frames of a video: burnt-in subtitles, text logos, and slides.
//!
//! The caller makes a decoder with [`Search::filters`] and [`OUTPUT`]. [`Search::run`] gives its
//! frames to a worker, which reports each line of text that stands still for a time. [`Found`] then
//! tells what these lines are.
//!
//! Codemap. In the worker: `worker` its loop; `edges` what stands still; `tracker` lines over time;
//! `ppocr` the models; `reading` votes. Between the two: `sighting`. In the node: `found` logos,
//! `subtitles`, `slides` and their `legibility`.

mod area;
mod edges;
mod found;
mod legibility;
mod ppocr;
mod reading;
mod sighting;
mod slides;
mod subtitles;
#[cfg(test)]
mod tests;
mod tracker;
pub(crate) mod worker;

use media_model::{Fault, FaultKind};
use media_sandbox::{Program, Workspace, engines::Engine};
use platform_runtime::spawn;

pub use self::{
    area::Area,
    found::{Found, Overlay},
    legibility::{Legibility, knows_letter},
    slides::Slide,
    subtitles::Cue,
};
use self::{
    sighting::{SAMPLE_LINE, Sighting},
    worker::Settings,
};
use crate::{image::whole, pipe};

/// The options with which the decoder's command ends.
pub const OUTPUT: &str = "-fps_mode cfr -pix_fmt bgr24 -f rawvideo pipe:1";
/// The milliseconds between the samples in which subtitles are looked for.
pub const SAMPLE_MS: u32 = 100;
/// The same for slides.
const SLIDE_SAMPLE_MS: u32 = 500;
/// The lines of one search: a day of subtitles.
const SIGHTINGS_MAX: usize = 100_000;
/// The pixels to which whole frames are brought for reading: at least, and at most.
const READING_PIXELS: (f32, f32) = (640.0 * 360.0, 1_280.0 * 720.0);
/// Those in which subtitles are detected, and the smaller letters of slides.
const SUBTITLE_PIXELS: f32 = 640.0 * 360.0;
const SLIDE_PIXELS: f32 = 960.0 * 540.0;
/// The sides of the worker's frames.
const SIDE_MIN: u32 = 16;
const SIDE_MAX: u32 = 4_096;

/// What text is looked for, and how carefully.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// The words of subtitles. A line is read up to three times, until two readings agree.
    ReadSubtitles,
    /// Their places and times, for erasing. A line is read once, only to tell it from a pattern.
    LocateSubtitles,
    /// The words of slides: fewer samples, in which smaller text is found.
    ReadSlides,
}

/// A search for text in one video.
#[derive(Clone, Copy, Debug)]
pub struct Search {
    purpose: Purpose,
    frame: Area,
    /// The part of the frame that the caller has chosen.
    area: Option<Area>,
}

impl Search {
    /// For upright frames of this size in square pixels. `area` is clamped to them.
    #[must_use]
    pub fn new(purpose: Purpose, width: u32, height: u32, area: Option<Area>) -> Self {
        let frame = Area::between(0, 0, width.max(2), height.max(2));
        let area = area.map(|area| {
            // `crop` would move an odd corner, to keep the chroma in place.
            let left = area.x.min(frame.width - 2) & !1;
            let top = area.y.min(frame.height - 2) & !1;
            let right = area.right().clamp(left + 2, frame.width);
            Area::between(left, top, right, area.bottom().clamp(top + 2, frame.height))
        });
        Self { purpose, frame, area }
    }

    /// The filters that make the worker's samples of such frames.
    #[must_use]
    pub fn filters(&self) -> String {
        let Area { x, y, width, height } = self.searched();
        let settings = self.settings();
        format!(
            "fps={}:start_time=0:round=up,crop={width}:{height}:{x}:{y},scale={}:{},format=bgr24",
            1_000 / self.sample_ms(),
            settings.width,
            settings.height
        )
    }

    /// Reads what `decoder` writes. Its share of the progress is that of the search.
    ///
    /// # Errors
    /// The engine is not installed, a worker failed, there is no frame, or there is too much text.
    pub async fn run(&self, workspace: &Workspace, decoder: &Program) -> Result<Found, Fault> {
        let engine = workspace.sandbox().engines().find(Engine::Text)?;
        let worker = worker::program(&engine, self.settings())?;

        let mut sightings = Vec::new();
        let mut samples = 0_u32;
        let on_line = |line: &str| {
            samples = samples.saturating_add(u32::from(line == SAMPLE_LINE));
            if sightings.len() <= SIGHTINGS_MAX {
                sightings.extend(Sighting::from_line(line));
            }
        };
        pipe::run(workspace, decoder, &worker, "the text recognition", on_line).await?;

        if sightings.len() > SIGHTINGS_MAX {
            let cause =
                format!("the video has over {SIGHTINGS_MAX} lines of text; take it in parts");
            return Err(Fault::new(FaultKind::TooLarge, cause));
        }
        if samples == 0 {
            return Err(pipe::no_frames());
        }

        let search = *self;
        let sorting = spawn::blocking(move || search.sort(samples, sightings));
        Ok(sorting.await.map_err(std::io::Error::from)?)
    }

    /// What [`Self::run`] makes of a worker's whole log, for the fuzz target.
    #[must_use]
    pub fn read_log(self, log: &str) -> Found {
        let samples = log.lines().filter(|line| *line == SAMPLE_LINE).count();
        let sightings = log.lines().filter_map(Sighting::from_line).collect();
        self.sort(u32::try_from(samples).unwrap_or(u32::MAX), sightings)
    }

    fn sort(self, samples: u32, mut sightings: Vec<Sighting>) -> Found {
        sightings.iter_mut().for_each(|line| line.area = self.in_frame(line.area));
        Found::new(self, samples, sightings)
    }

    fn searched(&self) -> Area {
        self.area.unwrap_or(self.frame)
    }

    const fn sample_ms(&self) -> u32 {
        match self.purpose {
            Purpose::ReadSubtitles | Purpose::LocateSubtitles => SAMPLE_MS,
            Purpose::ReadSlides => SLIDE_SAMPLE_MS,
        }
    }

    fn settings(&self) -> Settings {
        let (detection_pixels, votes) = match self.purpose {
            Purpose::ReadSubtitles => (SUBTITLE_PIXELS, 3),
            Purpose::LocateSubtitles => (SUBTITLE_PIXELS, 1),
            Purpose::ReadSlides => (SLIDE_PIXELS, 1),
        };
        let pixels = self.frame.pixels() as f32;
        let reading_pixels = pixels.clamp(READING_PIXELS.0, READING_PIXELS.1);

        let factor = (reading_pixels / pixels).sqrt();
        let side = |pixels: u32| whole(pixels as f32 * factor).clamp(SIDE_MIN, SIDE_MAX);
        Settings {
            width: side(self.searched().width),
            height: side(self.searched().height),
            detection_percent: whole(100.0 * (detection_pixels / reading_pixels).sqrt()).min(100),
            votes,
        }
    }

    /// From the worker's pixels, which are not trusted to lie in its frames.
    fn in_frame(&self, area: Area) -> Area {
        let searched = self.searched();
        let Settings { width, height, .. } = self.settings();

        let scaled =
            |at: u32, from: u32, to: u32| whole(at.min(from) as f32 * to as f32 / from as f32);
        let x = |at| searched.x + scaled(at, width, searched.width);
        let y = |at| searched.y + scaled(at, height, searched.height);
        Area::between(x(area.x), y(area.y), x(area.right()), y(area.bottom()))
    }
}
