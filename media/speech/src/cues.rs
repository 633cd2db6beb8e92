//! From an engine's segments to cues of at most two lines and 1 to 7 s, in the video's time. Pure.

use std::ops::Range;

use media_model::step::GlossaryEntry;

use crate::{
    chinese::Script,
    glossary,
    remarks::is_remark,
    silence::Batch,
    text::{self, Cue, LINE_CHARACTERS_MAX},
};

const CUE_MS_MIN: u32 = 1_000;
const CUE_MS_MAX: u32 = 7_000;
/// An engine's times are this inexact: a segment that reaches less far across a removed pause does
/// not cross it.
const OVERHANG_MS_MAX: u32 = 900;
/// The most text for each second of a batch. Fast speech has a quarter of it.
const CHARACTERS_PER_S_MAX: usize = 100;

/// What an engine heard, and when in its batch, in milliseconds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Segment {
    pub(crate) time: Range<u32>,
    pub(crate) text: String,
}

impl Segment {
    /// The time of a text for which the engine names none: all of its batch.
    pub(crate) const UNTIMED: Range<u32> = 0..u32::MAX;
}

/// The cues of a video, in order and without overlap.
#[derive(Debug, Default)]
pub(crate) struct Cues(Vec<Cue>);

impl Cues {
    /// Adds what was heard in the next batch: in a script of Chinese, and as a glossary spells it.
    pub(crate) fn add(
        &mut self,
        batch: &Batch,
        segments: &[Segment],
        script: Option<Script>,
        vocabulary: &[String],
        glossary: &[GlossaryEntry],
    ) {
        let terms = vocabulary.iter().chain(glossary.iter().map(|entry| &entry.term));
        let terms: Vec<_> = terms.map(String::as_str).collect();
        let duration = batch.duration_ms();
        let mut characters_left = duration.div_ceil(1_000) as usize * CHARACTERS_PER_S_MAX;
        for Segment { time, text } in segments {
            let is_blank = |letter: char| letter.is_whitespace() || letter.is_control();
            let words: Vec<_> = text.split(is_blank).filter(|word| !word.is_empty()).collect();
            let text: String = words.join(" ").chars().take(characters_left).collect();
            characters_left -= text::length(&text);
            if !is_remark(&text) {
                let text = script.map(|script| script.write(&text, &terms)).unwrap_or(text);
                let text = glossary::corrected(glossary, &text);
                let start = time.start.min(duration.saturating_sub(1));
                self.spread(text.trim_end(), batch.in_video(&(start..time.end.max(start + 1))));
            }
        }
    }

    pub(crate) fn as_slice(&self) -> &[Cue] {
        &self.0
    }

    pub(crate) fn into_vec(self) -> Vec<Cue> {
        self.0
    }

    /// Divides a text among parts of the video by their durations.
    fn spread(&mut self, mut text: &str, mut parts: Vec<Range<u32>>) {
        for at_end in [true, false] {
            let edge = if at_end { parts.len().saturating_sub(1) } else { 0 };
            let is_overhang = |part: &Range<u32>| part.end - part.start < OVERHANG_MS_MAX;
            if parts.len() > 1 && parts.get(edge).is_some_and(is_overhang) {
                parts.remove(edge);
            }
        }
        let mut ms_left: usize = parts.iter().map(ExactSizeIterator::len).sum();
        for part in parts {
            let target = text::length(text) * part.len() / ms_left;
            ms_left -= part.len();
            let Some((now, later)) = text::split_near(text, target).filter(|_| ms_left > 0) else {
                return self.divide(text, part);
            };
            self.divide(now, part);
            text = later;
        }
    }

    /// Halves a text until each part fits a cue.
    fn divide(&mut self, text: &str, time: Range<u32>) {
        let (length, duration) = (text::length(text), time.end - time.start);
        if let Some(text) = text::wrap(text).filter(|_| duration <= CUE_MS_MAX) {
            return self.push(Cue { time, text });
        }
        let within_a_word = || {
            let (middle, _) = text.char_indices().nth(length / 2)?;
            text.split_at_checked(middle).filter(|_| length > LINE_CHARACTERS_MAX)
        };
        let Some((first, second)) = text::split_near(text, length / 2).or_else(within_a_word)
        else {
            return self.push(Cue { time, text: text.to_owned() });
        };
        let first_ms = time.len() * text::length(first) / length;
        let middle = time.start + u32::try_from(first_ms).unwrap_or(duration);
        self.divide(first, time.start..middle);
        self.divide(second, middle..time.end);
    }

    /// A cue that begins while the last one is held for its second joins it, or else waits.
    fn push(&mut self, mut cue: Cue) {
        if let Some(last) = self.0.last_mut().filter(|last| cue.time.start < last.time.end) {
            let joined = text::wrap(&format!("{} {}", last.text, cue.text).replace('\n', " "));
            if let Some(text) = joined.filter(|_| cue.time.end <= last.time.start + CUE_MS_MAX) {
                (last.text, last.time.end) = (text, last.time.end.max(cue.time.end));
                return;
            }
            cue.time.start = last.time.end;
        }
        let start = cue.time.start;
        cue.time.end = cue.time.end.clamp(start + CUE_MS_MIN, start + CUE_MS_MAX);
        self.0.push(cue);
    }
}

#[cfg(test)]
mod tests {
    use proptest::{collection::vec, proptest};

    use super::{Batch, Cues, Segment};

    fn cues(segments: &[(u32, u32, &str)]) -> Vec<(u32, u32, String)> {
        let segment =
            |&(start, end, text): &(_, _, &str)| Segment { time: start..end, text: text.into() };
        let mut cues = Cues::default();
        cues.add(
            &Batch(vec![0..5_000, 35_000..65_000]),
            &segments.iter().map(segment).collect::<Vec<_>>(),
            None,
            &[],
            &[],
        );
        cues.0.into_iter().map(|cue| (cue.time.start, cue.time.end, cue.text)).collect()
    }

    #[test]
    fn no_cue_is_shown_in_a_pause_that_was_left_out() {
        assert_eq!(
            cues(&[(3_000, 8_000, " That is all. We meet again at noon.")]),
            [
                (3_000, 5_000, "That is all.".into()),
                (35_000, 38_000, "We meet again at noon.".into())
            ]
        );
        assert_eq!(
            cues(&[(4_600, 7_000, "Good morning")]),
            [(35_000, 37_000, "Good morning".into())]
        );
    }

    #[test]
    fn short_segments_are_joined_and_remarks_are_dropped() {
        let heard = [(0, 300, "Yes."), (300, 600, "No."), (600, 4_000, " [BLANK_AUDIO]")];
        assert_eq!(cues(&heard), [(0, 1_000, "Yes. No.".into())]);
    }

    proptest! {
        #![proptest_config(proptest::test_runner::Config::with_cases(64))]

        #[test]
        fn cues_keep_their_limits_and_every_letter_whatever_an_engine_says(
            heard in vec((0..40_000_u32, 0..40_000_u32, "([a-z字]{1,12}[ ,.\n]{0,2}){0,30}"), 0..6),
        ) {
            let heard: Vec<_> = heard.iter().map(|(start, end, text)| (*start, *end, &**text)).collect();
            let (mut previous_end, mut shown) = (0, String::new());
            for (start, end, text) in cues(&heard) {
                assert!(start >= previous_end && (1_000..=7_000).contains(&(end - start)));
                assert!((1..=2).contains(&text.lines().count()), "{text}");
                assert!(text.lines().all(|line| (1..=42).contains(&line.chars().count())), "{text}");
                shown.extend(text.split_whitespace());
                previous_end = end;
            }
            let said: String = heard.iter().flat_map(|(.., text)| text.split_whitespace()).collect();
            assert_eq!(shown, said);
        }
    }
}
