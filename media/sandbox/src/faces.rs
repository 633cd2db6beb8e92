//! The face detector of nodes without the engine `faces`, a worker that is built into the launcher:
//! SeetaFace's cascade for faces seen from the front.
//!
//! It takes grey frames on standard input, and prints a line for each on standard error, which also
//! shows the node that it gets on.

use std::{
    cmp::Reverse,
    error::Error,
    ffi::OsString,
    fs,
    io::{self, Read as _, Write as _},
    path::PathBuf,
};

use rustface::{Detector, ImageData};

use crate::Program;

/// What stands for the path of a program.
pub(crate) const NAME: &str = "stoa-faces";
/// The side of the smallest face that is found, in pixels.
pub const SIDE_MIN: u32 = 40;
/// The faces that are reported of a frame, the largest first. Their line has less than 4 KiB.
pub const FACES_MAX: usize = 200;
/// The name that its makers give the model.
pub const MODEL_FILE: &str = "seeta_fd_frontal_v1.0.bin";
/// The least score of a face. Such doubtful ones help to keep track of a face that was clear.
const SCORE_MIN: f64 = 1.0;
/// How each of its lines begins.
const PREFIX: &str = "faces:";

/// The square around a face, from the brows to the chin, in pixels.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Face {
    /// Its middle, from the left and from the top.
    pub middle: [f64; 2],
    pub side: f64,
    /// How sure the detector is, from 1 up. A clear face has 10 or more.
    pub score: f64,
}

/// The detector for frames of this size, whose sides are at least [`SIDE_MIN`].
#[must_use]
pub fn detector(model: PathBuf, width: u32, height: u32) -> Program {
    let arguments: [OsString; 3] =
        [width.to_string().into(), height.to_string().into(), model.clone().into()];
    Program { readable: vec![model], ..Program::built_in(NAME, arguments) }
}

/// The faces of a frame; `None`: it is another line of the detector's log.
#[must_use]
pub fn read_line(line: &str) -> Option<Vec<Face>> {
    let face = |text: &str| {
        let mut numbers = text.split(',').map(|number| number.parse::<i16>().ok().map(f64::from));
        let (left, top, side) = (numbers.next()??, numbers.next()??, numbers.next()??);
        let score = numbers.next()??;
        Some(Face { middle: [left + side / 2.0, top + side / 2.0], side: side.max(1.0), score })
    };
    line.strip_prefix(PREFIX)?.split_whitespace().take(FACES_MAX).map(face).collect()
}

/// The line that [`read_line`] reads, with its end.
#[must_use]
pub fn write_line(faces: &[Face]) -> String {
    let faces = faces.iter().take(FACES_MAX).map(|face| {
        // So each face has at most 20 characters.
        let side = face.side.min(9_999.0);
        let [left, top] = face.middle.map(|at| (at - side / 2.0).clamp(-999.0, 9_999.0));
        format!("{left:.0},{top:.0},{side:.0},{:.0}", face.score.min(99.0))
    });
    format!("{PREFIX} {}\n", faces.collect::<Vec<_>>().join(" "))
}

/// Works until its input ends. The process is confined already.
pub(crate) fn work(mut arguments: impl Iterator<Item = OsString>) -> Result<(), Box<dyn Error>> {
    let mut side = || arguments.next()?.to_str()?.parse::<u32>().ok();
    let (width, height) = side().zip(side()).ok_or("a width and a height are expected")?;
    let model = fs::read(arguments.next().ok_or("the model's path is expected")?)?;
    let model = rustface::read_model(model.as_slice())
        .map_err(|error| format!("media.face_model is not {MODEL_FILE}: {error}"))?;
    let mut detector = rustface::create_detector_with_model(model);
    detector.set_min_face_size(SIDE_MIN);
    detector.set_score_thresh(SCORE_MIN);
    detector.set_pyramid_scale_factor(0.8);
    detector.set_slide_window_step(4, 4);
    let mut frame = vec![0; width as usize * height as usize];
    let (mut last, mut line) = (Vec::new(), String::new());
    loop {
        match io::stdin().read_exact(&mut frame) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(()),
            read => read?,
        }
        if frame != last {
            line = detect(detector.as_mut(), &ImageData::new(&frame, width, height));
            last.clone_from(&frame);
        }
        io::stderr().write_all(line.as_bytes())?;
    }
}

fn detect(detector: &mut dyn Detector, image: &ImageData<'_>) -> String {
    let mut faces = detector.detect(image);
    faces.sort_by_key(|face| Reverse(face.bbox().width()));
    let faces = faces.iter().map(|face| {
        let square = face.bbox();
        let side = f64::from(square.width().max(square.height()));
        let middle = [square.x(), square.y()].map(|at| f64::from(at) + side / 2.0);
        Face { middle, side, score: face.score() }
    });
    write_line(&faces.collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {
    use super::{Face, read_line, write_line};

    #[test]
    fn a_line_has_the_faces_of_a_frame_or_is_none_of_them() {
        assert_eq!(
            read_line("faces: -4,10,40,7").unwrap(),
            [Face { middle: [16.0, 30.0], side: 40.0, score: 7.0 }]
        );
        assert_eq!(write_line(&read_line("faces: -4,10,40,7").unwrap()), "faces: -4,10,40,7\n");
        assert_eq!(read_line("faces:").unwrap(), []);
        assert_eq!(read_line("faces: 1,2"), None);
        assert_eq!(read_line("thread 'main' panicked"), None);
    }
}
