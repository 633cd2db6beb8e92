//! The worker that runs the operator's detector.
//!
//! It takes frames on standard input, and prints a line for each on standard error, as the workers
//! for faces do.

use std::{
    ffi::OsString,
    fs,
    io::{self, Write as _},
};

use media_sandbox::{
    faces::{self, Face},
    onnx::{Failure, Model, Runtime, Tensor},
};

use super::{Subject, yolo};
use crate::{
    faces::yunet::distinct,
    image::{Image, whole},
};

pub(crate) const NAME: &str = "stoa-objects";

/// The longer side of the input of a model that takes any size. YOLO is trained at this one.
const USUAL_SIDE: u32 = 640;
/// Such a model's sides are multiples of this.
const STRIDE: u32 = 32;
/// The width of a usual plate, in its heights.
const FLATNESS: f64 = 3.0;

/// Works until its input ends. The process is confined already.
pub(crate) fn work(arguments: &[OsString]) -> Result<(), Failure> {
    let [library, model, width, height, subject] = arguments else {
        return Err("a library, a model, a width, a height and a subject are expected".into());
    };
    let is_for_people = media_sandbox::onnx::number(subject)? == Subject::People as u32;
    let subject = if is_for_people { Subject::People } else { Subject::Plates };
    let mut model = Runtime::load(library)?.model(&fs::read(model)?)?;

    let mut frame =
        Image::black(media_sandbox::onnx::number(width)?, media_sandbox::onnx::number(height)?);
    let canvas = Canvas::new(&model.input_shapes(), &frame)?;
    let mut last = None;
    let mut line = String::new();
    while frame.read(&mut io::stdin())? {
        if last.as_ref() != Some(&frame) {
            line = faces::write_line(&distinct_boxes(look(&mut model, &canvas, &frame, subject)?));
            last = Some(frame.clone());
        }
        io::stderr().write_all(line.as_bytes())?;
    }
    Ok(())
}

fn look(
    model: &mut Model,
    canvas: &Canvas,
    frame: &Image,
    subject: Subject,
) -> Result<Vec<Face>, Failure> {
    let Canvas { width, height, reduction } = *canvas;
    let planes = frame.planes(width, height, |place| place.map(|at| at * reduction));
    let plane = width as usize * height as usize;
    let red_first = planes.values.chunks(plane).rev().flatten().map(|value| value / 255.0);
    let input = Tensor::floats(&[1, 3, height as usize, width as usize], red_first.collect())?;

    let input_name = model.input_names().concat();
    let output_name = model.output_names().into_iter().next().unwrap_or_default();
    let outputs = model.run(&[(&input_name, &input)], &[&output_name])?;
    let output = outputs.first().ok_or("the model has no output")?;

    let found = yolo::read(&output.shape(), output.as_floats()?, subject)?;
    let reduction = f64::from(reduction);
    let in_frame = |found: Face| Face {
        middle: found.middle.map(|at| at * reduction),
        side: found.side * reduction,
        ..found
    };
    Ok(found.into_iter().map(in_frame).collect())
}

/// The surest sighting of each. The squares of two plates above each other overlap almost whole.
fn distinct_boxes(found: Vec<Face>) -> Vec<Face> {
    let stretched = |all: Vec<Face>, factor: f64| -> Vec<Face> {
        let moved = |it: Face| Face { middle: [it.middle[0], it.middle[1] * factor], ..it };
        all.into_iter().map(moved).collect()
    };
    stretched(distinct(stretched(found, FLATNESS)), FLATNESS.recip())
}

/// The model's input, with the whole frame at its top left, and grey beside or below that.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Canvas {
    width: u32,
    height: u32,
    /// The pixels of the frame for each of its own.
    reduction: f32,
}

impl Canvas {
    /// `inputs` has the model's shapes, with `None` where it takes any length.
    fn new(inputs: &[Vec<Option<u32>>], frame: &Image) -> Result<Self, Failure> {
        let shape = if let [only] = inputs { only.as_slice() } else { &[] };
        let &[None | Some(1), Some(3), height, width] = shape else {
            return Err("the model must have one input, of 1 x 3 x height x width".into());
        };

        let across = frame.width as f32 / width.unwrap_or(USUAL_SIDE) as f32;
        let down = frame.height as f32 / height.unwrap_or(USUAL_SIDE) as f32;
        let reduction = across.max(down);
        let fitted = |pixels: u32| whole(pixels as f32 / reduction).max(1).next_multiple_of(STRIDE);
        Ok(Self {
            width: width.unwrap_or_else(|| fitted(frame.width)),
            height: height.unwrap_or_else(|| fitted(frame.height)),
            reduction,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{Canvas, Face, Image, distinct_boxes};

    #[test]
    fn a_plate_below_another_is_kept_and_a_second_box_of_one_is_not() {
        let plate = |y, score| Face { middle: [200.0, y], side: 100.0, score };
        let kept = distinct_boxes(vec![plate(300.0, 9.0), plate(304.0, 8.0), plate(336.0, 7.0)]);

        let heights: Vec<_> = kept.iter().map(|it| it.middle[1].round()).collect();
        assert_eq!(heights, [300.0, 336.0]);
    }

    #[test]
    fn a_frame_fits_whole_into_the_size_that_a_model_takes() {
        let frame = Image::black(1_280, 720);
        let canvas = |height, width| Canvas::new(&[vec![None, Some(3), height, width]], &frame);

        let square = Canvas { width: 320, height: 320, reduction: 4.0 };
        assert_eq!(canvas(Some(320), Some(320)).unwrap(), square);
        assert_eq!(canvas(None, None).unwrap(), Canvas { width: 640, height: 384, reduction: 2.0 });
    }

    #[test]
    fn a_model_that_takes_colours_last_is_refused() {
        let shape = vec![Some(1), Some(640), Some(640), Some(3)];
        assert!(Canvas::new(&[shape], &Image::black(32, 32)).is_err());
    }
}
