//! Finding words in one track of subtitles. Pure.
//!
//! A track becomes one comparable text, in which each cue has a range. Sentences run on from cue to
//! cue, so a hit is one cue, or two that follow each other closely.

use std::ops::Range;

use media_model::{FieldError, subtitles::CueList};

use crate::details::comparable;

/// Most words of one query.
const WORDS_MAX: usize = 16;
/// After a longer pause, a cue does not continue the one before it.
const PAUSE_MS_MAX: u64 = 2_000;
/// The text of a hit is cut to this, because a cue may be as large as its file.
const HIT_CHARS_MAX: usize = 1_000;
/// What begins and ends a phrase in a query, as keyboards of several languages type it.
const QUOTES: [char; 8] = ['"', '“', '”', '„', '«', '»', '「', '」'];
/// Ignored around a word. Other signs count, as in `C++` or `<span>`.
const PUNCTUATION: &str = ".,;:!?¿¡'-–—()[]、。،؛؟।";

/// The words and phrases that a hit must have, comparable. It has at least one, and none is empty.
#[derive(Clone, Debug)]
pub(crate) struct Phrases(Vec<String>);

/// A track, prepared for searching.
pub(super) struct Transcript {
    /// The comparable words of all cues.
    text: String,
    /// By their starts.
    cues: Vec<Cue>,
}

struct Cue {
    time_ms: Range<u64>,
    /// As viewers read it.
    shown: String,
    /// Where it is in the transcript's text.
    bytes: Range<usize>,
}

/// Where the words of a query are said.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Match {
    pub(super) time_ms: Range<u64>,
    /// As viewers read it, on one line.
    pub(super) text: String,
}

impl Phrases {
    /// Reads words, of which those within quotes must follow each other.
    pub(crate) fn read(query: &str) -> Result<Self, FieldError> {
        let mut phrases = Vec::new();
        for (part, is_quoted) in query.split(QUOTES).zip([false, true].into_iter().cycle()) {
            let words = comparable_words(part);
            if is_quoted {
                phrases.push(words);
            } else {
                let words = part.split_whitespace().map(comparable_words);
                phrases.extend(words);
            }
        }
        phrases.retain(|phrase| !phrase.is_empty());

        let phrases = Self(phrases);
        match phrases.words().count() {
            0 => Err(FieldError::new("query", "give the words to search for")),
            1..=WORDS_MAX => Ok(phrases),
            _ => Err(FieldError::new("query", format!("give at most {WORDS_MAX} words"))),
        }
    }

    /// A track has a hit only if each of these is within one of its words.
    pub(super) fn words(&self) -> impl Iterator<Item = &str> {
        self.0.iter().flat_map(|phrase| phrase.split(' '))
    }

    fn are_in(&self, text: &str) -> bool {
        self.0.iter().all(|phrase| has_phrase(text, phrase))
    }
}

impl Transcript {
    pub(super) fn new(list: &CueList) -> Self {
        let mut plain: Vec<_> = list.plain_cues().collect();
        plain.sort_by_key(|(time_ms, _)| time_ms.start);

        let mut text = String::new();
        let mut cues = Vec::with_capacity(plain.len());
        for (time_ms, shown) in plain {
            let words = comparable_words(&shown);
            append(&mut text, &words);
            cues.push(Cue { time_ms, shown, bytes: text.len() - words.len()..text.len() });
        }
        Self { text, cues }
    }

    /// Its comparable words, with repetitions.
    pub(super) fn words(&self) -> impl Iterator<Item = &str> {
        self.text.split(' ')
    }

    /// In the order of their starts. No cue is in two of them.
    pub(super) fn matches(&self, phrases: &Phrases) -> Vec<Match> {
        let are_within = |first: &Cue, last: &Cue| {
            phrases.are_in(self.text.get(first.bytes.start..last.bytes.end).unwrap_or_default())
        };

        let mut matches = Vec::new();
        let mut cues = self.cues.iter().peekable();
        while let Some(cue) = cues.next() {
            let completes = |next: &&Cue| {
                let is_close = next.time_ms.start <= cue.time_ms.end + PAUSE_MS_MAX;
                is_close && are_within(cue, next) && !are_within(next, next)
            };
            if are_within(cue, cue) {
                matches.push(Match::new(cue, None));
            } else if let Some(next) = cues.next_if(completes) {
                matches.push(Match::new(cue, Some(next)));
            }
        }
        matches
    }
}

impl Match {
    fn new(first: &Cue, second: Option<&Cue>) -> Self {
        let mut text = String::new();
        for line in [first].into_iter().chain(second).flat_map(|cue| cue.shown.lines()) {
            append(&mut text, line.trim());
        }

        let end_ms = first.time_ms.end.max(second.map_or(0, |cue| cue.time_ms.end));
        let text = text.chars().take(HIT_CHARS_MAX).collect();
        Self { time_ms: first.time_ms.start..end_ms, text }
    }
}

/// Without case, accents and punctuation, and with single spaces.
fn comparable_words(plain: &str) -> String {
    let plain = comparable(plain).replace('’', "'").replace(QUOTES, " ");
    let mut text = String::with_capacity(plain.len());
    for word in plain.split_whitespace() {
        append(&mut text, word.trim_matches(|sign| PUNCTUATION.contains(sign)));
    }
    text
}

/// Adds words after a space, unless their script has none: there a line may end within a word.
fn append(text: &mut String, words: &str) {
    let runs_on = text.ends_with(is_unspaced) && words.starts_with(is_unspaced);
    if !text.is_empty() && !words.is_empty() && !runs_on {
        text.push(' ');
    }
    text.push_str(words);
}

/// Thai and Lao, and Chinese and Japanese.
const fn is_unspaced(letter: char) -> bool {
    matches!(letter, '\u{e00}'..='\u{eff}' | '\u{2e80}'..='\u{9fff}')
}

/// A Latin phrase must begin a word, or `AI` would be in `said`. Other scripts have no spaces, or
/// write articles and prepositions as part of the word.
fn has_phrase(text: &str, phrase: &str) -> bool {
    let is_latin = |letter: char| letter.is_ascii_alphanumeric();
    let begins_word = |at: usize| !text.get(..at).unwrap_or_default().ends_with(is_latin);
    text.match_indices(phrase).any(|(at, _)| !phrase.starts_with(is_latin) || begins_word(at))
}

#[cfg(test)]
mod tests {
    use super::{CueList, Phrases, Transcript};

    const LECTURE: &str = "WEBVTT\n\n\
        00:01.000 --> 00:03.000\n<v Ada>She said: we use <i>transfer</i>\n\n\
        00:03.000 --> 00:05.000\nlearning, in C++ &amp; in a\n&lt;span&gt;.\n\n\
        00:20.000 --> 00:22.000\nLearning AI isn’t a transfer.\n\n\
        00:22.000 --> 00:24.000\nCafé für alle: 今天讲机器\n\n\
        00:24.000 --> 00:26.000\n学习。\n";

    fn transcript() -> Transcript {
        Transcript::new(&CueList::read(LECTURE).unwrap())
    }

    fn starts_s(query: &str) -> Vec<u64> {
        let transcript = transcript();
        let phrases = Phrases::read(query).unwrap();
        let matches = transcript.matches(&phrases);

        // The index passes over an asset by this test.
        let has_words = phrases.words().all(|word| transcript.words().any(|it| it.contains(word)));
        assert!(has_words || matches.is_empty(), "{query}");
        matches.iter().map(|found| found.time_ms.start / 1_000).collect()
    }

    #[test]
    fn words_are_found_as_people_type_them() {
        for (query, starts) in [
            ("TRANSFER", &[1, 20][..]),
            ("learn", &[3, 20]),
            ("ai", &[20]),
            ("isn't", &[20]),
            ("cafe fur?", &[22]),
            ("c++ <span>", &[3]),
            ("ada", &[]),
            ("amp", &[]),
        ] {
            assert_eq!(starts_s(query), starts, "{query}");
        }
    }

    #[test]
    fn a_sentence_is_found_across_two_cues_but_not_across_a_pause() {
        for (query, starts) in [
            ("learning transfer", &[1, 20][..]),
            ("“transfer learning”", &[1]),
            ("\"learning in C++", &[3]),
            ("机器学习", &[22]),
            ("span ai", &[]),
        ] {
            assert_eq!(starts_s(query), starts, "{query}");
        }

        let found = &transcript().matches(&Phrases::read("said span").unwrap())[0];
        assert_eq!(found.text, "She said: we use transfer learning, in C++ & in a <span>.");
        assert_eq!(found.time_ms, 1_000..5_000);
    }

    #[test]
    fn a_query_without_words_or_with_too_many_is_refused() {
        for query in ["", " \"\" ?", &"word ".repeat(17)] {
            assert_eq!(Phrases::read(query).unwrap_err().field, "query", "{query}");
        }
    }
}
