//! The worker that finds faces with YuNet (Wu, Peng and Yu, 2023).
//!
//! It takes frames on standard input, and prints a line for each on standard error, as SeetaFace's
//! worker does.

use std::{
    ffi::OsString,
    fs,
    io::{self, Write as _},
};

use media_model::Fault;
use media_sandbox::{
    Program,
    engines::{Installed, Role},
    faces::{self, FACES_MAX, Face},
    onnx::{Failure, Model, Runtime},
};

use super::shapes;
use crate::image::{Image, whole};

pub(crate) const NAME: &str = "stoa-yunet";

/// The degrees by which frames are turned for a further look. The model loses small faces that roll
/// by more than 30 degrees.
const TURNS: [f32; 2] = [35.0, -35.0];
/// A turned frame costs twice as much as an upright one. So each turn is tried in one of so many
/// frames, and in every frame only while it shows a face that is not clear without it.
const TURN_FRAMES: usize = 4;
/// The [`Face::score`] of a face that is clear.
const CLEAR_SCORE: f64 = 6.0;
/// The model knows faces of up to about 300 pixels, so frames that could hold larger ones are also
/// searched at a quarter of their size.
const FACE_SIDE_MAX: u32 = 300;
/// The least probability of a face. Such doubtful ones help to keep track of a face that was clear.
const PROBABILITY_MIN: f32 = 0.5;
/// The model's box goes from the hairline to the chin, and a [`Face`] from the brows.
const SIDE_PER_BOX: f32 = 0.85;
/// The pixels between the places for which the model answers, and the names of these answers.
const GRIDS: [(u32, [&str; 3]); 3] = [
    (8, ["cls_8", "obj_8", "bbox_8"]),
    (16, ["cls_16", "obj_16", "bbox_16"]),
    (32, ["cls_32", "obj_32", "bbox_32"]),
];

pub(crate) fn program(engine: &Installed, width: u32, height: u32) -> Result<Program, Fault> {
    Ok(media_sandbox::onnx::program(NAME, engine, &[engine.file(Role::Model)?], &[width, height]))
}

/// Works until its input ends. The process is confined already.
pub(crate) fn work(arguments: &[OsString]) -> Result<(), Failure> {
    let [library, model, width, height] = arguments else {
        return Err("a library, a model, a width and a height are expected".into());
    };
    let runtime = Runtime::load(library)?;
    let onnx = shapes::without_shapes(&fs::read(model)?).ok_or("the model is no ONNX file")?;
    let mut model = runtime.model(&onnx)?;

    // Without any input, this is the engine's self-test.
    look(&mut model, &Image::black(32, 32), 0.0)?;

    let mut frame =
        Image::black(media_sandbox::onnx::number(width)?, media_sandbox::onnx::number(height)?);
    let mut last = None;
    let mut found = Vec::new();
    let mut repeats = 0;
    let mut helps = [false; TURNS.len()];
    for number in (0..TURN_FRAMES).cycle() {
        if !frame.read(&mut io::stdin())? {
            break;
        }

        if last.as_ref() == Some(&frame) {
            repeats += 1;
        } else {
            repeats = 0;
            found = look_at_all_sizes(&mut model, &frame, 0.0)?;
            last = Some(frame.clone());
        }

        for (index, (degrees, helps)) in TURNS.into_iter().zip(&mut helps).enumerate() {
            let is_due = number == index * TURN_FRAMES / TURNS.len() && repeats < TURN_FRAMES;
            if is_due || (*helps && repeats == 0) {
                let turned = look_at_all_sizes(&mut model, &frame, degrees)?;
                *helps = shows_more(&turned, &found);
                found.extend(turned);
            }
        }

        found = distinct(found);
        io::stderr().write_all(faces::write_line(&found).as_bytes())?;
    }
    Ok(())
}

fn look_at_all_sizes(model: &mut Model, frame: &Image, degrees: f32) -> Result<Vec<Face>, Failure> {
    let mut found = look(model, frame, degrees)?;

    if frame.width.min(frame.height) > FACE_SIDE_MAX {
        let large = look_at_all_sizes(model, &frame.halved().halved(), degrees)?;
        found.extend(large.into_iter().map(|face| Face {
            middle: face.middle.map(|at| at * 4.0),
            side: face.side * 4.0,
            ..face
        }));
    }
    Ok(found)
}

fn look(model: &mut Model, frame: &Image, degrees: f32) -> Result<Vec<Face>, Failure> {
    let view = View::new(frame, degrees);
    let input = frame.planes(view.width, view.height, |place| view.in_frame(place));
    let names: Vec<_> = GRIDS.iter().flat_map(|(_, names)| *names).collect();
    let outputs = input.run(model, &names)?;

    let mut found = Vec::new();
    for ((stride, _), [classes, objects, boxes]) in GRIDS.iter().zip(outputs.as_chunks().0) {
        let columns = view.width / stride;
        let answers = classes.iter().zip(objects).zip(boxes.as_chunks().0);
        for (cell, ((class, object), [x, y, width, height])) in (0_u32..).zip(answers) {
            let probability = (class * object).max(0.0).sqrt();
            if probability < PROBABILITY_MIN {
                continue;
            }

            let middle = [(cell % columns) as f32 + x, (cell / columns) as f32 + y];
            let side = width.max(*height).exp() * *stride as f32 * SIDE_PER_BOX;
            found.push(Face {
                middle: view.in_frame(middle.map(|at| at * *stride as f32)).map(f64::from),
                side: side.into(),
                score: score(probability),
            });
        }
    }
    Ok(found)
}

/// On the scale of [`Face::score`]: 0.5 is 1, 0.7 is 3, and 0.93 is 10.
fn score(probability: f32) -> f64 {
    f64::from(1.0 + 50.0 * (probability - PROBABILITY_MIN).powi(2))
}

/// The surest of the sightings of each face.
pub(crate) fn distinct(mut found: Vec<Face>) -> Vec<Face> {
    found.sort_by(|one, other| other.score.total_cmp(&one.score));

    let mut kept = Vec::<Face>::new();
    for face in found {
        if kept.len() < FACES_MAX && !kept.iter().any(|other| are_same(&face, other)) {
            kept.push(face);
        }
    }
    kept
}

/// Whether a face is clear only in the turned frame.
fn shows_more(turned: &[Face], known: &[Face]) -> bool {
    let is_clear = |face: &&Face| face.score >= CLEAR_SCORE;
    let is_known = |face| known.iter().filter(is_clear).any(|other| are_same(face, other));
    !turned.iter().filter(is_clear).all(is_known)
}

fn are_same(one: &Face, other: &Face) -> bool {
    let [x, y] = one.middle;
    let [other_x, other_y] = other.middle;
    let smaller = one.side.min(other.side);
    let larger = one.side.max(other.side);
    (x - other_x).hypot(y - other_y) < smaller / 2.0 && larger < 2.0 * smaller
}

/// A whole frame, turned about its middle, on a canvas whose sides the model takes.
struct View {
    width: u32,
    height: u32,
    sine: f32,
    cosine: f32,
    frame_middle: [f32; 2],
}

impl View {
    fn new(frame: &Image, degrees: f32) -> Self {
        let (sine, cosine) = degrees.to_radians().sin_cos();
        let side = |along: u32, across: u32| {
            whole(along as f32 * cosine.abs() + across as f32 * sine.abs()).next_multiple_of(32)
        };
        Self {
            width: side(frame.width, frame.height),
            height: side(frame.height, frame.width),
            sine,
            cosine,
            frame_middle: [frame.width as f32 / 2.0, frame.height as f32 / 2.0],
        }
    }

    fn in_frame(&self, [x, y]: [f32; 2]) -> [f32; 2] {
        let x = x - self.width as f32 / 2.0;
        let y = y - self.height as f32 / 2.0;
        let [middle_x, middle_y] = self.frame_middle;
        [middle_x + x * self.cosine - y * self.sine, middle_y + x * self.sine + y * self.cosine]
    }
}

#[cfg(test)]
mod tests {
    use media_sandbox::faces::Face;

    use super::{View, distinct, shows_more};
    use crate::image::Image;

    #[test]
    fn a_turned_view_shows_every_corner_of_the_frame() {
        let view = View::new(&Image::black(640, 360), -35.0);
        let places = (0..view.height).flat_map(|y| (0..view.width).map(move |x| [x, y]));
        let shown: Vec<_> = places.map(|place| view.in_frame(place.map(|at| at as f32))).collect();

        for [x, y] in [[0.0, 0.0], [640.0, 0.0], [0.0, 360.0], [640.0, 360.0]] {
            assert!(shown.iter().any(|[at_x, at_y]| (at_x - x).hypot(at_y - y) < 2.0), "{x} {y}");
        }
    }

    #[test]
    fn sightings_of_one_face_become_its_surest_and_its_neighbour_stays() {
        let face = |x, score| Face { middle: [x, 50.0], side: 40.0, score };

        let kept = distinct(vec![face(100.0, 2.0), face(105.0, 9.0), face(140.0, 3.0)]);

        assert_eq!(kept, [face(105.0, 9.0), face(140.0, 3.0)]);
    }

    #[test]
    fn a_turn_helps_while_it_makes_a_doubtful_face_clear() {
        let face = |score| [Face { middle: [50.0, 50.0], side: 40.0, score }];

        assert!(shows_more(&face(9.0), &face(2.0)));
        assert!(!shows_more(&face(9.0), &face(8.0)));
        assert!(!shows_more(&face(2.0), &[]));
    }
}
