//! What the worker tells the node, a line of its log each.

use std::ops::Range;

use super::{Area, reading::CHARACTERS_MAX};

/// What the worker prints after each sample, which also shows the node that it gets on.
pub(super) const SAMPLE_LINE: &str = "sample";
const PREFIX: &str = "text: ";
/// What cannot be read counts as a line if it is so many heights wide, and stays so many samples.
const LINE_HEIGHTS_MIN: u32 = 2;
const LINE_SAMPLES_MIN: u32 = 5;

/// A line of text that stood still for a time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Sighting {
    pub(super) samples: Range<u32>,
    pub(super) area: Area,
    /// In percent.
    pub(super) confidence: u32,
    /// Whether clear readings agreed on its text, so that a similar one is another.
    pub(super) is_steady: bool,
    pub(super) text: String,
}

impl Sighting {
    pub(super) const fn length(&self) -> u32 {
        self.samples.end.saturating_sub(self.samples.start)
    }

    /// Whether it has the shape and the duration of a line of text, whatever was read.
    pub(super) const fn looks_like_line(&self) -> bool {
        self.area.width / LINE_HEIGHTS_MIN >= self.area.height && self.length() >= LINE_SAMPLES_MIN
    }

    /// Whether its characters are too few to fill it. The model passes over letters that it lacks,
    /// and is sure of the commas between them. A whole line has 1.5 to 3.5 for each of its heights.
    pub(super) fn has_gaps(&self) -> bool {
        let widths = self.text.chars().map(|it| if it >= '\u{2e80}' { 2_u64 } else { 1 });
        widths.sum::<u64>() * u64::from(self.area.height) < u64::from(self.area.width)
    }

    pub(super) fn to_line(&self) -> String {
        let Self { samples: Range { start, end }, area, confidence, is_steady, text } = self;
        let Area { x, y, width, height } = area;
        let steady = u8::from(*is_steady);
        format!("{PREFIX}{start} {end} {x} {y} {width} {height} {confidence} {steady} {text}\n")
    }

    /// `None`: it is another line of the log.
    pub(super) fn from_line(line: &str) -> Option<Self> {
        let mut fields = line.strip_prefix(PREFIX)?.splitn(9, ' ');
        let mut number = || fields.next()?.parse::<u32>().ok();

        let samples = number()?..number()?;
        let area = Area { x: number()?, y: number()?, width: number()?, height: number()? };
        let confidence = number()?;
        let is_steady = number()? == 1;
        let characters =
            fields.next().unwrap_or_default().chars().filter(|character| !character.is_control());
        let text = characters.take(CHARACTERS_MAX).collect();
        Some(Self { samples, area, confidence, is_steady, text })
    }
}
