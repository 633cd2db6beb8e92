//! The worker that reads text. It takes frames on standard input, and prints on standard error.

use std::{
    ffi::OsString,
    fs,
    io::{self, Write as _},
};

use media_model::Fault;
use media_sandbox::{
    Program,
    engines::{Installed, Role},
    onnx::{Failure, Runtime, number},
};

use super::{
    Area,
    ppocr::{self, PpOcr},
    sighting::{SAMPLE_LINE, Sighting},
    tracker::{Ocr as _, Tracker},
};
use crate::image::{Image, whole};

pub(crate) const NAME: &str = "stoa-text";
/// The rows around new edges that the detection sees, in its own pixels.
const MARGIN: f32 = 24.0;

/// How the worker looks at its frames.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Settings {
    pub(crate) width: u32,
    pub(crate) height: u32,
    /// The size at which lines are detected, as a share of the frames'.
    pub(crate) detection_percent: u32,
    /// How often a line is read, unless two readings agree before.
    pub(crate) votes: u32,
}

pub(crate) fn program(engine: &Installed, settings: Settings) -> Result<Program, Fault> {
    let Settings { width, height, detection_percent, votes } = settings;
    let files = [
        engine.file(Role::Detection)?,
        engine.file(Role::Recognition)?,
        engine.file(Role::Characters)?,
    ];
    Ok(media_sandbox::onnx::program(
        NAME,
        engine,
        &files,
        &[width, height, detection_percent, votes],
    ))
}

/// Works until its input ends. The process is confined already.
pub(crate) fn work(arguments: &[OsString]) -> Result<(), Failure> {
    let [library, detection, recognition, characters, width, height, percent, votes] = arguments
    else {
        return Err("a library, three files and four numbers are expected".into());
    };
    let runtime = Runtime::load(library)?;
    let mut ocr = PpOcr {
        detection: runtime.model(&fs::read(detection)?)?,
        recognition: runtime.model(&fs::read(recognition)?)?,
        classes: ppocr::classes(&fs::read_to_string(characters)?),
        scale: number(percent)?.max(1) as f32 / 100.0,
    };

    // Without any input, this is the engine's self-test.
    let blank = Image::black(32, 32);
    ocr.detect(&blank, 0..32)?;
    ocr.read(&blank, Area::between(0, 0, 32, 32))?;

    let mut frame = Image::black(number(width)?, number(height)?);
    let margin = whole(MARGIN / ocr.scale);
    let mut tracker = Tracker::new(ocr, &frame, number(votes)? as usize, margin);
    while frame.read(&mut io::stdin())? {
        print(&tracker.handle_sample(&frame)?)?;
        io::stderr().write_all(format!("{SAMPLE_LINE}\n").as_bytes())?;
    }
    Ok(print(&tracker.finish(&frame)?)?)
}

fn print(sightings: &[Sighting]) -> io::Result<()> {
    sightings.iter().try_for_each(|sighting| io::stderr().write_all(sighting.to_line().as_bytes()))
}
