//! Descriptions in a passage's own words, for which no model is needed. Pure.

use std::collections::{BTreeMap, BTreeSet};

use super::{Description, terms};
use crate::text::{self, Cue};

pub(super) const KEYWORDS_MAX: usize = 5;
const TITLE_KEYWORDS: usize = 3;
const TITLE_CHARACTERS_MAX: usize = 60;
const SUMMARY_SENTENCES: usize = 2;
const SUMMARY_CHARACTERS_MAX: usize = 400;
/// Text without punctuation is taken to have a sentence's end after this much.
const SENTENCE_BYTES_MAX: usize = 200;
/// What frequency alone counts, beside being more frequent than elsewhere. It decides when the
/// passage is the whole video.
const FREQUENCY_WEIGHT: f64 = 0.1;

/// How often each term occurs in some cues.
#[derive(Debug, Default)]
pub(super) struct Frequencies {
    /// By stem, with the form that came first.
    terms: BTreeMap<String, (u32, String)>,
    total: u32,
}

impl Frequencies {
    pub(super) fn of(cues: &[Cue]) -> Self {
        let mut all = Self::default();
        for term in cues.iter().flat_map(|cue| terms::of(&cue.text)) {
            all.terms.entry(term.stem).or_insert((0, term.word)).0 += 1;
            all.total += 1;
        }

        all
    }

    /// Whether a text has any of the terms.
    pub(super) fn occur_in(&self, text: &str) -> bool {
        terms::of(text).iter().any(|term| self.terms.contains_key(&term.stem))
    }

    /// The repeated terms, first those that set the passage apart from its video.
    fn keywords(&self, whole_video: &Self) -> Vec<String> {
        let mut ranked = Vec::new();
        for (stem, (count, word)) in self.terms.iter().filter(|(_, (count, _))| *count > 1) {
            let lift = (self.share(stem) / whole_video.share(stem)).ln();
            ranked.push((f64::from(*count) * (lift + FREQUENCY_WEIGHT), word));
        }
        ranked.sort_by(|one, other| other.0.total_cmp(&one.0));

        let mut keywords = Vec::<String>::new();
        for (_, word) in ranked {
            // Pairs of ideographs overlap, and most that do are halves of two words.
            let is_taken = |letter| keywords.iter().any(|taken| taken.contains(letter));
            if !word.chars().any(|letter| text::is_ideographic(letter) && is_taken(letter)) {
                keywords.push(word.clone());
            }
            if keywords.len() == KEYWORDS_MAX {
                break;
            }
        }

        keywords
    }

    fn share(&self, stem: &str) -> f64 {
        let count = self.terms.get(stem).map_or(1, |(count, _)| *count);

        f64::from(count) / f64::from(self.total.max(1))
    }
}

/// Keywords as the title, and the sentences that have most of them as the summary.
pub(super) fn describe(
    cues: &[Cue],
    passage: &Frequencies,
    whole_video: &Frequencies,
) -> Description {
    let keywords = passage.keywords(whole_video);
    let summary = summary(cues, &keywords);

    let title = match keywords.get(..TITLE_KEYWORDS) {
        Some(leading) => capitalised(&leading.join(", ")),
        None => summary.clone(),
    };

    Description { title: text::shortened(&title, TITLE_CHARACTERS_MAX), summary, keywords }
}

fn summary(cues: &[Cue], keywords: &[String]) -> String {
    let stems =
        |text: &str| -> BTreeSet<_> { terms::of(text).into_iter().map(|it| it.stem).collect() };
    let wanted = stems(&keywords.join(" "));

    let mut ranked: Vec<_> = sentences(cues).into_iter().enumerate().collect();
    ranked.sort_by_cached_key(|(_, sentence)| wanted.difference(&stems(sentence)).count());
    ranked.truncate(SUMMARY_SENTENCES);
    ranked.sort();

    let chosen: Vec<_> = ranked.into_iter().map(|(_, sentence)| sentence).collect();
    text::shortened(&text::one_line(&chosen.join("\n")), SUMMARY_CHARACTERS_MAX)
}

fn sentences(cues: &[Cue]) -> Vec<String> {
    let mut all = Vec::<String>::new();
    let pieces = cues.iter().flat_map(|cue| cue.text.split_inclusive([' ', '。', '？', '！']));

    for piece in pieces.map(str::trim) {
        match all.last_mut() {
            Some(open) if !text::ends_sentence(open) && open.len() < SENTENCE_BYTES_MAX => {
                open.push('\n');
                open.push_str(piece);
            }
            _ => all.push(piece.to_owned()),
        }
    }

    all
}

fn capitalised(text: &str) -> String {
    let mut letters = text.chars();

    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}
