//! Which lines are subtitles, and the cues that they make.

use std::ops::Range;

use super::{
    Area, Found, Purpose, edges::STILL_SAMPLES, found::in_reading_order, reading::likeness,
    sighting::Sighting,
};

/// The height of a line's box, in thousandths of the frame's shorter side.
const HEIGHTS: Range<u64> = 20..220;
/// Outside the usual place, subtitles show themselves by so many others in their place.
const PEERS_MIN: usize = 2;
/// Those stay for at most so many milliseconds. The titles of slides stay longer.
const PEER_MS_MAX: u32 = 8_000;
/// So many lines that come and go together, over a third of the frame, are a page.
const PAGE_LINES_MIN: usize = 4;
/// The lines of a cue.
const LINES_MAX: usize = 8;

/// Subtitles that are shown together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cue {
    /// In milliseconds from the decoder's start.
    pub time: Range<u32>,
    /// Its lines, with `\n` between them.
    pub text: String,
    /// The boxes of its lines.
    pub lines: Vec<Area>,
}

impl Found {
    /// The burnt-in subtitles, by their starts and without overlaps. To be located, they need not
    /// be legible.
    #[must_use]
    pub fn subtitles(&self) -> Vec<Cue> {
        let mut lines: Vec<_> = self.subtitle_lines().collect();
        if self.search.purpose == Purpose::LocateSubtitles {
            lines.extend(self.illegible_lines());
            lines.sort_by_key(|line| line.samples.start);
        }
        self.cues(&lines)
    }

    pub(super) fn subtitle_lines(&self) -> impl Iterator<Item = &Sighting> {
        let marked = self.lines.iter().zip(&self.is_subtitle);
        marked.filter(|(_, is_subtitle)| **is_subtitle).map(|(line, _)| line)
    }

    /// For each line, whether it is a subtitle.
    pub(super) fn mark_subtitles(&self) -> Vec<bool> {
        let overlays = self.overlays();
        let mut candidates: Vec<_> = self.lines.iter().enumerate().collect();
        candidates.retain(|(_, line)| {
            line.length() >= STILL_SAMPLES && !overlays.iter().any(|overlay| overlay.is(line))
        });

        if self.search.area.is_none() {
            candidates.retain(|(index, line)| {
                self.has_usual_size(line) && !self.is_on_page(*index, line)
            });
            candidates = self.chosen_by_place(&candidates);
        }

        let mut marks = vec![false; self.lines.len()];
        for (index, _) in candidates {
            marks.get_mut(index).into_iter().for_each(|mark| *mark = true);
        }
        marks
    }

    fn chosen_by_place<'a>(&self, all: &[(usize, &'a Sighting)]) -> Vec<(usize, &'a Sighting)> {
        let is_centred = |&(index, line): &(usize, &Sighting)| {
            let has_peers = || self.has_peers(index, line, |other| self.is_centred(other));
            self.is_in_usual_place(line) || (self.is_centred(line) && has_peers())
        };
        let is_flush_left = |&(index, line): &(usize, &Sighting)| {
            let is_flush = |other: &Sighting| other.area.x.abs_diff(line.area.x) < line.area.height;
            line.area.y > self.search.frame.middle_y() && self.has_peers(index, line, is_flush)
        };

        // The names of speakers are flush left too, so those count only where they prevail.
        let centred: Vec<_> = all.iter().copied().filter(is_centred).collect();
        let flush_left: Vec<_> = all.iter().copied().filter(is_flush_left).collect();
        let mut chosen = if flush_left.len() > centred.len() { flush_left } else { centred };

        // The other lines of their cues: twice, as those of two languages may make four.
        for _ in 0..2 {
            let belongs = |&(index, line): &(usize, &Sighting)| {
                let place = chosen.partition_point(|(other, _)| *other < index);
                let near = chosen.iter().skip(place.saturating_sub(LINES_MAX)).take(2 * LINES_MAX);
                near.into_iter().any(|(_, other)| {
                    let is_close = line.area.gap_down(other.area) < line.area.height
                        && line.area.gap_across(other.area) < 2 * line.area.height;
                    is_close && are_together(line, other)
                })
            };
            chosen = all.iter().copied().filter(belongs).collect();
        }
        chosen
    }

    pub(super) fn has_usual_size(&self, line: &Sighting) -> bool {
        let shorter_side = self.search.frame.width.min(self.search.frame.height);
        HEIGHTS.contains(&(u64::from(line.area.height) * 1_000 / u64::from(shorter_side)))
    }

    fn is_on_page(&self, index: usize, line: &Sighting) -> bool {
        let others = self.neighbours(index).filter(|other| are_together(line, other));
        let (count, page) =
            others.fold((1, line.area), |(count, page), other| (count + 1, page.union(other.area)));
        count >= PAGE_LINES_MIN && page.height > self.search.frame.height / 3
    }

    /// Whether other words take its place. Those of a clock or a score do not change enough.
    fn has_peers(&self, index: usize, line: &Sighting, aligns: impl Fn(&Sighting) -> bool) -> bool {
        let is_like_speech = |line: &Sighting| {
            line.length() <= PEER_MS_MAX / self.search.sample_ms()
                && line.text.chars().any(char::is_alphabetic)
        };
        let peers = self.neighbours(index).filter(|other| {
            let is_in_place = other.area.is_level_with(line.area) && aligns(other);
            is_in_place && is_like_speech(other) && likeness(&line.text, &other.text) < 0.7
        });
        is_like_speech(line) && peers.take(PEERS_MIN).count() == PEERS_MIN
    }

    /// A cue for each stretch in which the same lines are shown.
    fn cues(&self, lines: &[&Sighting]) -> Vec<Cue> {
        let mut samples: Vec<_> =
            lines.iter().flat_map(|line| [line.samples.start, line.samples.end]).collect();
        samples.sort_unstable();

        // Lines that fade are not seen to change in the same sample.
        let mut changes = Vec::<(u32, u32)>::new();
        for sample in samples {
            match changes.last_mut() {
                Some((first, last)) if sample - *first <= 1 => *last = sample,
                _ => changes.push((sample, sample)),
            }
        }
        let ms_of = |&(first, last): &(u32, u32)| self.ms_of(first).midpoint(self.ms_of(last));

        let mut waiting = lines.iter().copied().peekable();
        let mut shown = Vec::new();
        let mut cues = Vec::new();
        for (change, next) in changes.iter().zip(changes.iter().skip(1)) {
            shown.extend(std::iter::from_fn(|| waiting.next_if(|it| it.samples.start <= change.1)));
            shown.retain(|line| line.samples.end > change.1);
            shown.truncate(LINES_MAX);

            if !shown.is_empty() {
                cues.push(Cue {
                    time: ms_of(change)..ms_of(next),
                    text: in_reading_order(shown.clone()),
                    lines: shown.iter().map(|line| line.area).collect(),
                });
            }
        }
        cues
    }
}

/// Whether they come and go at the same times.
const fn are_together(one: &Sighting, other: &Sighting) -> bool {
    one.samples.start.abs_diff(other.samples.start) <= 2
        && one.samples.end.abs_diff(other.samples.end) <= 2
}
