//! Follows lines of text through the samples of a video, and asks the models only about new ones.

use std::{collections::VecDeque, ops::Range};

use media_sandbox::onnx::Failure;

use super::{
    Area,
    edges::{Edges, STILL_SAMPLES, Strokes},
    reading::{self, Reading},
    sighting::Sighting,
};
use crate::image::{Image, whole};

/// The lines that are followed at a time.
const LINES_MAX: usize = 200;
/// The samples between two looks of the models, which bounds their cost.
const LOOK_SAMPLES: u32 = 4;
/// After so many samples a change that the models did not confirm is forgotten.
const DOUBT_SAMPLES: u32 = 3 * LOOK_SAMPLES;
/// The strokes that a letter's place must lose at once to count as changed.
const LOST_STROKES_MIN: u32 = 10;
/// The strokes that it must lose or gain for the line to be read again: a 5 has most of a 6's.
const STIR_STROKES_MIN: u32 = 4;
/// The letters' places by which a line may grow at a stir. More is text that passes behind it.
const STIR_GROWTH_MAX: u32 = 4;
/// The readings of a line that are kept.
const READINGS_MAX: usize = 7;
/// What is read with less confidence is no text, and is not read again.
const NOISE_CONFIDENCE: f32 = 0.4;

/// The models.
pub(super) trait Ocr {
    /// The boxes of the whole lines in these rows.
    fn detect(&mut self, frame: &Image, rows: Range<u32>) -> Result<Vec<Area>, Failure>;

    fn read(&mut self, frame: &Image, area: Area) -> Result<Reading, Failure>;
}

/// Takes samples, and gives the lines that have ended.
pub(super) struct Tracker<O> {
    pub(super) ocr: O,
    edges: Edges,
    /// How often a line is read, unless two readings agree before.
    votes: usize,
    /// The rows around new edges that the models see too.
    margin: u32,
    /// The number of the current sample.
    now: u32,
    next_look: u32,
    lines: Vec<Line>,
    /// The places and ends of the last lines. A successor may share strokes with one.
    ends: VecDeque<(Area, u32)>,
    ended: Vec<Sighting>,
}

struct Line {
    start: u32,
    area: Area,
    /// Those that are left.
    strokes: Vec<(u32, u32)>,
    strokes_at_first: usize,
    /// That of its strokes.
    contrast: i16,
    /// The sample in which a part of it changed.
    doubted_at: Option<u32>,
    /// Whether only the reading after a stir has raised that doubt.
    is_doubt_faint: bool,
    /// The largest since it was last read.
    stir: Option<Stir>,
    readings: Vec<Reading>,
    read_at: u32,
    /// The wording on which its readings agree.
    steady: Option<String>,
    /// The text of a similar line before it, of which it is a misreading unless it gets steady.
    fallback: Option<Reading>,
}

/// A change of so few strokes that only a reading can tell a new letter from the background.
#[derive(Clone, Copy)]
struct Stir {
    at: u32,
    strokes: u32,
}

enum Change {
    None,
    Part,
    Whole,
}

impl<O: Ocr> Tracker<O> {
    pub(super) fn new(ocr: O, frame: &Image, votes: usize, margin: u32) -> Self {
        Self {
            ocr,
            edges: Edges::new(frame.width, frame.height),
            votes,
            margin,
            now: 0,
            next_look: 0,
            lines: Vec::new(),
            ends: VecDeque::new(),
            ended: Vec::new(),
        }
    }

    pub(super) fn handle_sample(&mut self, frame: &Image) -> Result<Vec<Sighting>, Failure> {
        self.edges.update(frame);
        self.follow_lines();

        if self.now >= self.next_look {
            self.look(frame)?;
        }
        self.read_again(frame)?;

        self.now += 1;
        Ok(std::mem::take(&mut self.ended))
    }

    /// The lines that last to the end.
    pub(super) fn finish(&mut self, frame: &Image) -> Result<Vec<Sighting>, Failure> {
        self.now = self.now.saturating_sub(1);
        self.look(frame)?;

        for line in std::mem::take(&mut self.lines) {
            self.end(&line, self.now + 1);
        }
        Ok(std::mem::take(&mut self.ended))
    }

    fn follow_lines(&mut self) {
        for mut line in std::mem::take(&mut self.lines) {
            line.doubted_at = line.doubted_at.filter(|at| self.now - at <= DOUBT_SAMPLES);
            match line.follow(&self.edges, self.now) {
                Change::None => self.lines.push(line),
                Change::Part => {
                    line.doubted_at.get_or_insert(self.now);
                    line.is_doubt_faint = false;
                    self.edges.unsettle(line.area);
                    self.lines.push(line);
                }
                Change::Whole => {
                    // It may only have lost its contrast to a new background.
                    self.edges.unsettle(line.area);
                    self.end(&line, self.now);
                    // The strokes that a successor shares with it would call for a look too early.
                    self.next_look = self.next_look.max(self.now + STILL_SAMPLES - 1);
                }
            }
        }
    }

    fn read_again(&mut self, frame: &Image) -> Result<(), Failure> {
        for line in &mut self.lines {
            if line.wants_vote(self.now, self.votes) {
                line.add_reading(self.ocr.read(frame, line.area)?, self.now);
            } else if self.votes > 1 && line.wants_check(self.now) {
                let reading = self.ocr.read(frame, line.area)?;
                if line.says(&reading) {
                    line.add_reading(reading, self.now);
                } else {
                    // The next look reads it once more, and decides.
                    line.doubted_at = line.stir.map(|stir| stir.at);
                    line.is_doubt_faint = true;
                    self.edges.unsettle(line.area);
                }
            }
        }
        Ok(())
    }

    fn look(&mut self, frame: &Image) -> Result<(), Failure> {
        for rows in self.edges.take_new_rows(self.margin) {
            self.next_look = self.now + LOOK_SAMPLES;

            let areas = self.ocr.detect(frame, rows)?;
            let mut settled = Vec::new();
            for area in areas.into_iter().take(LINES_MAX) {
                settled.extend(self.take_line(frame, area)?);
            }
            // Only now, as the boxes of neighbours overlap.
            settled.into_iter().for_each(|area| self.edges.settle(area));
        }
        Ok(())
    }

    /// Returns the area that a line now accounts for.
    fn take_line(&mut self, frame: &Image, found: Area) -> Result<Option<Area>, Failure> {
        let known = self.lines.iter().find(|line| line.area.overlaps(found));
        let found = known.map_or(found, |line| line.without_moving_text(found, &self.edges));
        if let Some(line) = known
            && line.doubted_at.is_none()
            && !line.gains_letters(found)
            && self.edges.count_unsettled(found) < line.strokes_at_first / 4
        {
            return Ok(Some(line.area));
        }

        // The model may have found only a part of a known line.
        let same_level = known.filter(|line| line.area.is_level_with(found));
        let area = same_level.map_or(found, |line| line.area_with(found));
        let has_room = known.is_some() || self.lines.len() < LINES_MAX;
        let Some(strokes) = self.edges.strokes(area).filter(|_| has_room) else { return Ok(None) };
        let reading = self.ocr.read(frame, area)?;

        let mut same = None;
        let mut similar = None;
        let replaced: Vec<_> = self.lines.extract_if(.., |line| line.area.overlaps(area)).collect();
        for line in replaced {
            if same.is_none() && line.says(&reading) {
                same = Some(line);
                continue;
            }

            let end = line.changed_at(&strokes, self.now);
            self.end(&line, end);
            if let Some(best) = line.best().filter(|best| best.agrees_with(&reading)) {
                similar = Some((end, best.clone()));
            }
        }

        let mut line = Line::new(self.start_of(area, &strokes), area, strokes);
        if let Some(same) = same {
            line.start = same.start;
            line.readings = same.readings;
            line.fallback = same.fallback;
        } else if let Some((end, best)) = similar {
            line.start = end;
            line.fallback = Some(best);
        }
        line.add_reading(reading, self.now);
        self.lines.push(line);
        Ok(Some(area))
    }

    fn start_of(&self, area: Area, strokes: &Strokes) -> u32 {
        let before = self.ends.iter().filter(|(other, _)| other.overlaps(area));
        before.map(|(_, end)| *end).fold((self.now + 1).saturating_sub(strokes.age), u32::max)
    }

    fn end(&mut self, line: &Line, end: u32) {
        if self.ends.len() == LINES_MAX {
            self.ends.pop_front();
        }
        self.ends.push_back((line.area, end));

        let sighting = line.best().filter(|_| end > line.start).map(|best| Sighting {
            samples: line.start..end,
            area: line.area,
            confidence: whole(best.confidence * 100.0),
            is_steady: line.steady.is_some(),
            text: best.text.clone(),
        });
        self.ended.extend(sighting.filter(|it| !it.text.is_empty() || it.looks_like_line()));
    }
}

impl Line {
    fn new(start: u32, area: Area, strokes: Strokes) -> Self {
        Self {
            start,
            area,
            strokes_at_first: strokes.places.len(),
            strokes: strokes.places,
            contrast: strokes.contrast,
            doubted_at: None,
            is_doubt_faint: false,
            stir: None,
            readings: Vec::new(),
            read_at: start,
            steady: None,
            fallback: None,
        }
    }

    fn letter_width(&self) -> u32 {
        (self.area.height * 2 / 3).max(1)
    }

    /// The columns that a box adds to its own.
    fn growth(&self, found: Area) -> u32 {
        self.area.union(found).width - self.area.width
    }

    /// Whether a box is a few letters longer, which may be too few strokes to count.
    fn gains_letters(&self, found: Area) -> bool {
        let letter_width = self.letter_width();
        (letter_width / 2 + 1..=STIR_GROWTH_MAX * letter_width).contains(&self.growth(found))
    }

    /// A box around it, without the columns on either side in which nothing stands still. The
    /// model takes text that passes behind a line for a part of it.
    fn without_moving_text(&self, found: Area, edges: &Edges) -> Area {
        let has_changed = self.doubted_at.is_some() && !self.is_doubt_faint;
        if has_changed || !self.area.is_level_with(found) {
            return found;
        }

        let stands_still = |columns: Range<u32>| {
            let width = columns.end.saturating_sub(columns.start);
            width > 0 && edges.strokes(Area { x: columns.start, width, ..self.area }).is_some()
        };
        let left =
            if stands_still(found.x..self.area.x) { found.x } else { found.x.max(self.area.x) };
        let right = if stands_still(self.area.right()..found.right()) {
            found.right()
        } else {
            found.right().min(self.area.right())
        };
        Area { x: left, width: right.saturating_sub(left), ..found }
    }

    /// Where to read it, now that the model has found this box on its level.
    fn area_with(&self, found: Area) -> Area {
        let is_only_stirred = self.is_doubt_faint && self.doubted_at.is_some();
        let is_passed = self.growth(found) > STIR_GROWTH_MAX * self.letter_width();
        if is_only_stirred && is_passed { self.area } else { self.area.union(found) }
    }

    fn best(&self) -> Option<&Reading> {
        let fallback = self.fallback.as_ref().filter(|_| self.steady.is_none());
        fallback.or_else(|| reading::vote(&self.readings))
    }

    /// Whether a reading is of its text. Once that is steady, no letter may differ.
    fn says(&self, reading: &Reading) -> bool {
        match &self.steady {
            Some(steady) => *steady == reading::wording(&reading.text),
            None => reading::vote(&self.readings).is_some_and(|best| best.agrees_with(reading)),
        }
    }

    /// The sample in which it gave way to the line that has these strokes.
    fn changed_at(&self, successor: &Strokes, now: u32) -> u32 {
        // Where only a letter is added, even the newest tenth of the strokes is as old as the line.
        let newest_at = (now + 1).saturating_sub(successor.newest_age);
        let arrived_at = Some(newest_at).filter(|at| *at > self.start + 1);

        let seen_at = self.doubted_at.or(arrived_at).or_else(|| self.stir.map(|stir| stir.at));
        seen_at.unwrap_or_else(|| (now + 1).saturating_sub(STILL_SAMPLES))
    }

    /// Drops the strokes that have gone, and judges the loss.
    fn follow(&mut self, edges: &Edges, now: u32) -> Change {
        let before = self.strokes.len();
        let letter_width = self.letter_width();
        let mut letters = vec![(0_u32, 0_u32); (self.area.width / letter_width + 1) as usize];
        self.strokes.retain(|place| {
            let lasts = edges.lasts(*place);
            let letter = (place.0 - self.area.x) / letter_width;
            if let Some((all, lost)) = letters.get_mut(letter as usize) {
                *all += 1;
                *lost += u32::from(!lasts);
            }
            lasts
        });

        if self.steady.is_some() {
            self.note_stir(now, letters.iter().map(|(_, lost)| *lost).max().unwrap_or(0));
            self.note_stir((now + 1).saturating_sub(STILL_SAMPLES), self.gain(edges));
        }

        let left = self.strokes.len();
        if left < before / 2 || left < self.strokes_at_first / 3 {
            Change::Whole
        } else if letters.iter().any(|(all, lost)| *lost >= LOST_STROKES_MIN.max(all / 3)) {
            Change::Part
        } else {
            Change::None
        }
    }

    /// The most strokes that have just come to stand still in one letter's place.
    fn gain(&self, edges: &Edges) -> u32 {
        let letter_width = self.letter_width();
        let mut letters = vec![0_u32; (self.area.width / letter_width + 1) as usize];
        for x in edges.arrivals(self.area, self.contrast * 2 / 3) {
            if let Some(gained) = letters.get_mut(((x - self.area.x) / letter_width) as usize) {
                *gained += 1;
            }
        }
        letters.into_iter().max().unwrap_or(0)
    }

    fn note_stir(&mut self, at: u32, strokes: u32) {
        let is_largest = self.stir.is_none_or(|stir| strokes > stir.strokes);
        if strokes >= STIR_STROKES_MIN && is_largest && at > self.read_at {
            self.stir = Some(Stir { at, strokes });
            // The background may have stirred just before the text did.
            if self.is_doubt_faint && self.doubted_at.is_some() {
                self.doubted_at = Some(at);
            }
        }
    }

    /// Whether a stir has come to rest, and may have changed its text.
    fn wants_check(&self, now: u32) -> bool {
        self.doubted_at.is_none()
            && self.stir.is_some_and(|stir| now + 1 >= stir.at + STILL_SAMPLES)
    }

    /// Whether another reading, against another background, could change its text.
    fn wants_vote(&self, now: u32, votes: usize) -> bool {
        let is_due = now >= self.read_at + STILL_SAMPLES && self.doubted_at.is_none();
        if !is_due || self.readings.len() >= votes {
            return false;
        }
        reading::vote(&self.readings).is_some_and(|best| {
            let is_confirmed = self.readings.iter().filter(|it| it.text == best.text).count() > 1;
            !is_confirmed && best.confidence >= NOISE_CONFIDENCE
        })
    }

    fn add_reading(&mut self, reading: Reading, now: u32) {
        self.read_at = now;
        self.stir = None;
        if self.readings.len() < READINGS_MAX {
            self.readings.push(reading);
            self.steady = reading::steady_wording(&self.readings);
        }
    }
}
