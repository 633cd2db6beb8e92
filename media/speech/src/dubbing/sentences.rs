//! Joins cues into what a voice says in one breath. Pure.

use crate::{
    Cue,
    dubbing::captions::{names_speakers, spoken},
};

/// A longer pause between two cues ends a sentence, so that its rest is not said early.
const PAUSE_MS_MAX: u32 = 500;
/// No cue is joined that begins later than this after the first. A voice drifts from the cues, and
/// needs memory by the length of what it says.
const SPAN_MS_MAX: u32 = 10_000;
const CHARACTERS_MAX: usize = 500;
const SENTENCE_ENDS: &str = ".?!…。？！؟।";

/// What is said without a break: a sentence, or several that share their cues.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Sentence {
    /// When its first cue begins.
    pub(crate) start_ms: u32,
    /// One line.
    pub(crate) text: String,
}

/// The sentences of cues that are sorted by their starts, without names of speakers and sounds.
pub(crate) fn sentences(cues: &[Cue]) -> Vec<Sentence> {
    let name_speakers = names_speakers(cues);
    let said = cues.iter().filter(|cue| !cue.is_remark());
    let said = said.map(|cue| (cue, spoken(&cue.text, name_speakers)));
    let said = Vec::from_iter(said.filter(|(_, text)| !text.is_empty()));
    // Nothing tells where the sentences of such subtitles end, so each cue keeps its own time.
    let has_punctuation = said.iter().any(|(_, text)| ends_sentence(text));

    let mut sentences = Vec::<Sentence>::new();
    let mut end_ms = 0;
    for (cue, text) in said {
        let goes_on = |open: &&mut Sentence| {
            has_punctuation
                && !ends_sentence(&open.text)
                && cue.time.start.saturating_sub(end_ms) <= PAUSE_MS_MAX
                && cue.time.start.saturating_sub(open.start_ms) <= SPAN_MS_MAX
                && open.text.chars().count() + text.chars().count() <= CHARACTERS_MAX
        };

        match sentences.last_mut().filter(goes_on) {
            Some(open) => open.text = format!("{} {text}", open.text),
            None => sentences.push(Sentence { start_ms: cue.time.start, text }),
        }
        end_ms = cue.time.end;
    }
    sentences
}

fn ends_sentence(text: &str) -> bool {
    let unquoted = text.trim_end_matches(['"', '\'', '”', '“', '’', '»', '」', ')']);
    unquoted.ends_with(|letter| SENTENCE_ENDS.contains(letter))
}

#[cfg(test)]
mod tests {
    use super::{Cue, sentences};

    fn joined(cues: &[(u32, u32, &str)]) -> Vec<String> {
        let cue =
            |&(start, end, text): &(u32, u32, &str)| Cue { time: start..end, text: text.into() };
        let cues: Vec<_> = cues.iter().map(cue).collect();
        sentences(&cues).iter().map(|it| format!("{} {}", it.start_ms, it.text)).collect()
    }

    #[test]
    fn cues_are_joined_until_their_sentence_ends_or_pauses() {
        let cues = [
            (0, 900, "We begin\nwith"),
            (1_000, 2_000, "\"cells.\""),
            (2_000, 3_000, "[Music]"),
            (3_000, 4_000, "They have"),
            (6_000, 7_000, "a wall."),
        ];
        assert_eq!(joined(&cues), ["0 We begin with \"cells.\"", "3000 They have", "6000 a wall."]);
    }

    #[test]
    fn an_endless_sentence_is_divided_and_cues_without_punctuation_stay_apart() {
        let cues = [(0, 6_000, "a"), (6_000, 12_000, "b"), (12_000, 13_000, "c.")];
        assert_eq!(joined(&cues), ["0 a b", "12000 c."]);
        assert_eq!(joined(&cues[..2]), ["0 a", "6000 b"]);
    }

    #[test]
    fn any_name_is_left_out_if_most_cues_begin_with_one() {
        let cues = [
            (0, 900, "Jane Doe: Good morning."),
            (1_000, 2_000, "Ada: (laughs)"),
            (2_000, 3_000, "Jane Doe: so, note this:\nWeek one: cells."),
        ];
        assert_eq!(joined(&cues), ["0 Good morning.", "2000 so, note this: Week one: cells."]);
        assert_eq!(joined(&cues[..1]), ["0 Jane Doe: Good morning."]);
    }
}
