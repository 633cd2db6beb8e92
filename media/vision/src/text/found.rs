//! The lines of text of a whole video, and which of them are logos.

use std::{collections::BTreeMap, ops::Range};

use super::{
    Area, Purpose, Search,
    reading::{are_same, letters, likeness, wording},
    sighting::Sighting,
};

/// The lines before and after one, by their starts, among which its relatives are looked for.
const NEIGHBOURS_MAX: usize = 64;
/// The samples for which a line may be lost.
const GAP_SAMPLES_MAX: u32 = 1;
/// What is read with less confidence, in percent, is a pattern.
const READING_CONFIDENCE_MIN: u32 = 70;
/// To erase, it is enough that it looks like text.
const LOCATING_CONFIDENCE_MIN: u32 = 40;
/// From here on, a reading is not doubted.
const CLEAR_CONFIDENCE: u32 = 95;
/// No subtitle stays for so many milliseconds.
pub(super) const OVERLAY_MS: u32 = 20_000;
/// Text that is there for this share of a video, in percent, is an overlay too.
const OVERLAY_PERCENT: u64 = 70;
const OVERLAYS_MAX: usize = 64;

/// The text of a video.
#[derive(Debug)]
pub struct Found {
    pub(super) search: Search,
    /// How many the video has.
    pub(super) samples: u32,
    /// By their starts.
    pub(super) lines: Vec<Sighting>,
    /// For each of them.
    pub(super) is_subtitle: Vec<bool>,
    /// What looks like a line and could not be read, by their starts.
    pub(super) illegible: Vec<Sighting>,
}

/// Text that stays in its place, such as a channel's name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Overlay {
    /// From its first to its last appearance, in milliseconds from the decoder's start.
    pub time: Range<u32>,
    /// What it says.
    pub text: String,
    pub area: Area,
}

impl Found {
    pub(super) fn new(search: Search, samples: u32, mut sightings: Vec<Sighting>) -> Self {
        let confidence_min = match search.purpose {
            Purpose::LocateSubtitles => LOCATING_CONFIDENCE_MIN,
            Purpose::ReadSubtitles | Purpose::ReadSlides => READING_CONFIDENCE_MIN,
        };
        sightings.iter_mut().for_each(|line| line.samples.end = line.samples.end.min(samples));
        sightings.retain(|line| line.length() > 0 && line.area.pixels() > 0);
        sightings.sort_by_key(|line| line.samples.start);

        let is_unread = |line: &mut Sighting| line.confidence < confidence_min || !has_words(line);
        let illegible =
            sightings.extract_if(.., is_unread).filter(Sighting::looks_like_line).collect();

        let mut lines = Vec::<Sighting>::new();
        for sighting in sightings {
            let mut earlier = lines.iter_mut().rev().take(NEIGHBOURS_MAX);
            match earlier.find(|line| goes_on(line, &sighting)) {
                Some(line) => join(line, sighting),
                None => lines.push(sighting),
            }
        }

        // This takes seconds for a long video, and only here does the thread have them to spare.
        let found = Self { search, samples, lines, is_subtitle: Vec::new(), illegible };
        Self { is_subtitle: found.mark_subtitles(), ..found }
    }

    /// The text that stays in its place for 20 s or most of the video, the longest first. Slides
    /// and signs before a still camera may do that too.
    #[must_use]
    pub fn overlays(&self) -> Vec<Overlay> {
        // The places of each text, with their samples in all and in the longest run.
        let mut texts = BTreeMap::<String, Vec<(Sighting, u64, u32)>>::new();
        for line in &self.lines {
            let places = texts.entry(letters(&line.text)).or_default();
            let mut recent = places.iter_mut().rev().take(NEIGHBOURS_MAX);
            if let Some((all, total, run)) = recent.find(|(all, ..)| all.area.overlaps(line.area)) {
                all.samples.end = all.samples.end.max(line.samples.end);
                all.area = all.area.union(line.area);
                *total += u64::from(line.length());
                *run = line.length().max(*run);
            } else {
                places.push((line.clone(), line.length().into(), line.length()));
            }
        }

        let mut lasting: Vec<_> = texts.into_values().flatten().collect();
        lasting.retain(|(line, total, run)| {
            // One subtitle may fill a short clip.
            let fills = *total * 100 >= u64::from(self.samples) * OVERLAY_PERCENT;
            *run >= OVERLAY_MS / self.search.sample_ms() || (fills && !self.is_in_usual_place(line))
        });
        lasting.sort_by_key(|(_, total, _)| std::cmp::Reverse(*total));

        let overlays = lasting.into_iter().take(OVERLAYS_MAX).map(|(line, ..)| Overlay {
            time: self.time_of(&line.samples),
            text: line.text,
            area: line.area,
        });
        overlays.collect()
    }

    pub(super) fn is_centred(&self, line: &Sighting) -> bool {
        let frame = self.search.frame;
        line.area.middle_x().abs_diff(frame.middle_x()) <= frame.width / 20
    }

    /// Whether it is where subtitles usually are. Portrait videos have them higher, above the
    /// controls of phones.
    pub(super) fn is_in_usual_place(&self, line: &Sighting) -> bool {
        let frame = self.search.frame;
        let tenths = if frame.height > frame.width { 6 } else { 7 };
        self.is_centred(line) && line.area.middle_y() >= frame.height / 10 * tenths
    }

    /// The other lines that begin about when the one at `index` does.
    pub(super) fn neighbours(&self, index: usize) -> impl Iterator<Item = &Sighting> {
        let before = self.lines.iter().take(index).skip(index.saturating_sub(NEIGHBOURS_MAX));
        before.chain(self.lines.iter().skip(index + 1).take(NEIGHBOURS_MAX))
    }

    /// What is first seen in a sample came about half a sample earlier.
    pub(super) fn ms_of(&self, sample: u32) -> u32 {
        let sample_ms = self.search.sample_ms();
        let early = if sample < self.samples { sample_ms / 2 } else { 0 };
        sample.saturating_mul(sample_ms).saturating_sub(early)
    }

    pub(super) fn time_of(&self, samples: &Range<u32>) -> Range<u32> {
        self.ms_of(samples.start)..self.ms_of(samples.end)
    }
}

impl Overlay {
    /// Whether a line is this one, perhaps misread.
    pub(super) fn is(&self, line: &Sighting) -> bool {
        self.area.overlaps(line.area) && likeness(&self.text, &line.text) >= 0.7
    }
}

/// The texts of lines as they are read: top down, and those on one level from the left.
pub(super) fn in_reading_order(mut lines: Vec<&Sighting>) -> String {
    lines.sort_by_key(|line| line.area.middle_y());

    let levels = lines.chunk_by_mut(|one, other| one.area.is_level_with(other.area)).map(|level| {
        level.sort_by_key(|line| line.area.x);
        level.iter().map(|line| line.text.as_str()).collect::<Vec<_>>().join(" ")
    });
    levels.collect::<Vec<_>>().join("\n")
}

/// A cup or a star reads as a lone letter. A lone ideograph is a word, if it is clear.
fn has_words(line: &Sighting) -> bool {
    let is_clear_ideograph = !line.text.is_ascii() && line.confidence >= CLEAR_CONFIDENCE;
    let is_lone = line.text.chars().count() == 1;
    !letters(&line.text).is_empty() && (!is_lone || is_clear_ideograph)
}

/// Whether the worker lost a line, as at a cut behind it, and found it again.
fn goes_on(line: &Sighting, next: &Sighting) -> bool {
    let follows = next.samples.start <= line.samples.end.saturating_add(GAP_SAMPLES_MAX);
    if !follows || !line.area.overlaps(next.area) {
        return false;
    }

    // One letter can reverse a meaning, so only a reading that did not hold is taken for a slip.
    if line.is_steady && next.is_steady {
        return wording(&line.text) == wording(&next.text);
    }
    let is_doubted = line.confidence.min(next.confidence) < CLEAR_CONFIDENCE;
    are_same(&line.text, &next.text, is_doubted)
}

fn join(line: &mut Sighting, next: Sighting) {
    line.samples.end = line.samples.end.max(next.samples.end);
    line.area = line.area.union(next.area);
    if (next.is_steady, next.confidence) > (line.is_steady, line.confidence) {
        line.is_steady = next.is_steady;
        line.confidence = next.confidence;
        line.text = next.text;
    }
}
