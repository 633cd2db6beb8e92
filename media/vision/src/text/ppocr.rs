//! PP-OCR's two models: one marks the pixels of text (DBNet), and one reads a line (CTC).

use std::ops::Range;

use media_sandbox::onnx::{Failure, Model};

use super::{
    Area,
    reading::{CHARACTERS_MAX, Reading},
    tracker::Ocr,
};
use crate::image::{Image, whole};

/// The name of the one output of both models.
const OUTPUT: &str = "fetch_name_0";
/// The probability from which a pixel is in the core of a line, and the least mean of a core.
const PIXEL_MIN: f32 = 0.25;
const CORE_MIN: f32 = 0.5;
/// A core is this much of its area over its perimeter smaller than its line, on each side.
const CORE_GROWTH: f32 = 1.5;
/// The cores that are taken of one look.
const CORES_MAX: usize = 1_000;
/// The height at which lines are read, and the widths that the model takes.
const LINE_HEIGHT: u32 = 48;
const LINE_WIDTHS: Range<u32> = 16..3_200;

pub(super) struct PpOcr {
    pub(super) detection: Model,
    pub(super) recognition: Model,
    /// What each of the recognition's classes stands for.
    pub(super) classes: Vec<String>,
    /// The factor by which frames are reduced for the detection.
    pub(super) scale: f32,
}

impl Ocr for PpOcr {
    fn detect(&mut self, frame: &Image, rows: Range<u32>) -> Result<Vec<Area>, Failure> {
        let band = Area::between(0, rows.start, frame.width, rows.end);
        let side = |pixels: u32| whole(pixels as f32 * self.scale / 32.0).max(1) * 32;
        let width = side(band.width);
        let height = side(band.height);
        let in_frame = stretched(band, width, height);

        let input = frame.planes(width, height, &in_frame);
        let input = input.normalised([0.485, 0.456, 0.406], [0.229, 0.224, 0.225]);
        let mut map = input.run(&mut self.detection, &[OUTPUT])?.concat();

        // A line that the band cuts is not the one that the band was made for.
        let is_whole = |core: &Area| {
            (core.y > 1 || rows.start == 0)
                && (core.bottom() + 1 < height || rows.end == frame.height)
        };
        let lines = cores(&mut map, width).into_iter().filter(is_whole).map(|core| {
            let growth =
                CORE_GROWTH * core.pixels() as f32 / (2 * (core.width + core.height)) as f32;
            // A thin letter at an end, such as "I", may be missing from the core.
            let sideways = growth * 1.6;
            let [left, top] = in_frame([core.x as f32 - sideways, core.y as f32 - growth]);
            let [right, bottom] =
                in_frame([core.right() as f32 + sideways, core.bottom() as f32 + growth]);
            let line = Area::between(whole(left), whole(top), whole(right), whole(bottom));
            line.intersection(Area::between(0, 0, frame.width, frame.height))
        });
        Ok(joined(lines.collect()))
    }

    fn read(&mut self, frame: &Image, area: Area) -> Result<Reading, Failure> {
        let width = area.width * LINE_HEIGHT / area.height.max(1);
        let width = width.clamp(LINE_WIDTHS.start, LINE_WIDTHS.end).next_multiple_of(8);

        let input = frame.planes(width, LINE_HEIGHT, stretched(area, width, LINE_HEIGHT));
        let input = input.normalised([0.5; 3], [0.5; 3]);
        let steps = input.run(&mut self.recognition, &[OUTPUT])?.concat();
        if steps.len() != (width / 8) as usize * self.classes.len() {
            return Err("the list of characters is not that of the model".into());
        }
        Ok(decode(&steps, &self.classes))
    }
}

/// The classes, from the model's `inference.yml`: none, its characters, and the space.
pub(super) fn classes(yaml: &str) -> Vec<String> {
    let list = yaml.lines().skip_while(|line| *line != "  character_dict:").skip(1);
    let characters = list.map_while(|line| line.strip_prefix("  - ")).map(|item| {
        let quoted = item.strip_prefix('\'').and_then(|rest| rest.strip_suffix('\''));
        quoted.map_or_else(|| item.to_owned(), |inner| inner.replace("''", "'"))
    });
    [String::new()].into_iter().chain(characters).chain([" ".to_owned()]).collect()
}

/// From places in an input of this size to those in the area of a frame that it shows.
fn stretched(area: Area, width: u32, height: u32) -> impl Fn([f32; 2]) -> [f32; 2] {
    let across = area.width as f32 / width as f32;
    let down = area.height as f32 / height as f32;
    move |[x, y]| [area.x as f32 + x * across, area.y as f32 + y * down]
}

/// The boxes of the connected pixels of text in a map of probabilities, which it clears.
pub(super) fn cores(map: &mut [f32], width: u32) -> Vec<Area> {
    let height = u32::try_from(map.len() / width as usize).unwrap_or(0);
    let mut take = |x: u32, y: u32| {
        let pixel = map.get_mut(y as usize * width as usize + x as usize).filter(|_| x < width)?;
        (*pixel >= PIXEL_MIN).then(|| std::mem::take(pixel))
    };

    let mut cores = Vec::new();
    for (x, y) in (0..height).flat_map(|y| (0..width).map(move |x| (x, y))) {
        let Some(mut sum) = take(x, y) else { continue };
        let mut core = Area { x, y, width: 1, height: 1 };
        let mut pixels = 1;
        let mut waiting = vec![(x, y)];
        while let Some((x, y)) = waiting.pop() {
            let around =
                [(x + 1, y), (x, y + 1), (x.saturating_sub(1), y), (x, y.saturating_sub(1))];
            for (x, y) in around {
                let Some(probability) = take(x, y) else { continue };
                sum += probability;
                pixels += 1;
                core = core.union(Area { x, y, width: 1, height: 1 });
                waiting.push((x, y));
            }
        }

        let is_text = core.width.min(core.height) >= 3 && sum / pixels as f32 >= CORE_MIN;
        if is_text && cores.len() < CORES_MAX {
            cores.push(core);
        }
    }
    cores
}

/// Joins the words of a line, which the model may have found apart.
pub(super) fn joined(mut parts: Vec<Area>) -> Vec<Area> {
    parts.sort_by_key(|part| part.x);

    let mut lines = Vec::<Area>::new();
    for part in parts {
        let goes_on = |line: &&mut Area| {
            line.is_level_with(part) && line.gap_across(part) < line.height.min(part.height)
        };
        match lines.iter_mut().find(goes_on) {
            Some(line) => *line = line.union(part),
            None => lines.push(part),
        }
    }
    lines
}

/// The likeliest class of each step, without repetitions and the class of none.
pub(super) fn decode(steps: &[f32], classes: &[String]) -> Reading {
    let mut characters = Vec::<(&str, f32)>::new();
    let mut last = 0;
    for step in steps.chunks(classes.len().max(1)) {
        let best = step.iter().enumerate().max_by(|one, other| one.1.total_cmp(other.1));
        let Some((class, probability)) = best else { continue };

        if class != 0 && class != last {
            characters.extend(classes.get(class).map(|text| (text.as_str(), *probability)));
        } else if class != 0
            && let Some((_, known)) = characters.last_mut()
        {
            *known = known.max(*probability);
        }
        last = class;
    }
    characters.truncate(CHARACTERS_MAX);

    let text: String = characters.iter().map(|(text, _)| *text).collect();
    // Spaces have low probabilities even where they are plain.
    characters.retain(|(text, _)| !text.trim().is_empty());
    let probabilities = characters.iter().map(|(_, probability)| *probability);
    Reading {
        text: text.split_whitespace().collect::<Vec<_>>().join(" "),
        confidence: probabilities.clone().sum::<f32>() / characters.len().max(1) as f32,
        least_confidence: probabilities.reduce(f32::min).unwrap_or(0.0),
    }
}
