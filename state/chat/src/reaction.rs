//! Which spellings of a reaction look the same.
//!
//! Keyboards differ in whether they add a variation selector to an emoji, and in whether they
//! compose accents. A message keeps the spelling that came first.

use alloc::{string::String, vec::Vec};
use core::ops::RangeInclusive;

use icu_normalizer::DecomposingNormalizerBorrowed;

use crate::model::Message;

/// Soft hyphen, zero-width space, word joiner and its predecessor. Search has its own list, since
/// a change of this one needs a feature level.
const INVISIBLE: [char; 4] = ['\u{ad}', '\u{200b}', '\u{2060}', '\u{feff}'];
/// The selectors of an emoji's text style and of its emoji style.
const PRESENTATION_SELECTORS: [char; 2] = ['\u{fe0e}', '\u{fe0f}'];
/// Only these blocks are decomposed: Latin, Greek, Cyrillic, Arabic, Devanagari, kana and Hangul.
/// Unicode still adds combining marks to others, and replicas must agree whichever version of it
/// their programs know.
const STABLE_BLOCKS: [RangeInclusive<char>; 7] = [
    '\0'..='\u{52f}',
    '\u{600}'..='\u{6ff}',
    '\u{900}'..='\u{97f}',
    '\u{1100}'..='\u{11ff}',
    '\u{1e00}'..='\u{1fff}',
    '\u{3040}'..='\u{30ff}',
    '\u{ac00}'..='\u{d7a3}',
];

/// The spellings of a reaction that a message has, the given one first. There are several only if
/// they were stored before [`proto::level::Rule::MergedReactions`].
pub(crate) fn stored_spellings(message: &Message, reaction: &str) -> Vec<String> {
    let wanted = appearance(reaction);
    let same = message.reactions.keys().filter(|stored| appearance(stored) == wanted);
    let mut spellings: Vec<String> = same.cloned().collect();
    spellings.sort_by_key(|stored| stored != reaction);
    spellings
}

/// A text that is equal for reactions that look the same.
fn appearance(reaction: &str) -> String {
    let is_visible =
        |letter: &char| !PRESENTATION_SELECTORS.contains(letter) && !INVISIBLE.contains(letter);
    let is_stable = |letter: &char| STABLE_BLOCKS.iter().any(|block| block.contains(letter));
    let letters: Vec<char> = reaction.trim().chars().filter(is_visible).collect();

    let nfd = DecomposingNormalizerBorrowed::new_nfd();
    let mut appearance = String::new();
    for run in letters.chunk_by(|one, next| is_stable(one) == is_stable(next)) {
        if run.first().is_some_and(is_stable) {
            appearance.extend(nfd.normalize_iter(run.iter().copied()));
        } else {
            appearance.extend(run);
        }
    }
    appearance
}
