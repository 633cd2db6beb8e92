//! Which messages a search means. Words are normalised, see [`folded`], and match as substrings.

use alloc::{string::String, vec::Vec};
use core::ops::RangeInclusive;

use icu_normalizer::DecomposingNormalizerBorrowed;
use proto::im::{Body, Content, Message, UserId, message::SystemMessage, query::Search};

/// Soft hyphen, zero-width space and non-joiner, word joiner and its predecessor.
const INVISIBLE: [char; 5] = ['\u{ad}', '\u{200b}', '\u{200c}', '\u{2060}', '\u{feff}'];
/// What phones type for a straight apostrophe.
const APOSTROPHES: [char; 4] = ['\u{2018}', '\u{2019}', '\u{2bb}', '\u{2bc}'];
const DOT_ABOVE: char = '\u{307}';
/// Punctuation, kana and ideographs of Chinese and Japanese.
const CASELESS: RangeInclusive<char> = '\u{3000}'..='\u{9fff}';

/// The words and the sender that a search asks for.
#[derive(Debug)]
pub struct Matcher {
    /// Folded.
    words: Vec<String>,
    sender: Option<UserId>,
}

impl Matcher {
    pub(super) fn new(search: &Search) -> Self {
        let words = folded(&search.words).split_whitespace().map(String::from).collect();
        Self { words, sender: search.sender.clone() }
    }

    /// The words, folded and without accents.
    pub fn plain_words(&self) -> impl Iterator<Item = String> {
        self.words.iter().map(|word| without_marks(word))
    }

    /// The sender, if the search names one.
    #[must_use]
    pub const fn sender(&self) -> Option<&UserId> {
        self.sender.as_ref()
    }

    /// Whether a message has the sender and all of the words.
    #[must_use]
    pub fn matches(&self, message: &Message) -> bool {
        let Body::Content(content) = &message.body else { return false };
        if self.sender.is_some() && message.sender != self.sender {
            return false;
        }

        let text = folded(&text(content));
        let plain = if text.is_ascii() { String::new() } else { without_marks(&text) };
        // A query without accents matches letters with and without them.
        self.words.iter().all(|word| text.contains(word) || plain.contains(word))
    }
}

/// A text in the form in which words are compared: letters and their marks apart (NFKD of Unicode
/// Standard Annex 15), so that it does not matter which keyboard they come from, and without case.
#[must_use]
pub fn folded(text: &str) -> String {
    if text.is_ascii() {
        return text.to_ascii_lowercase();
    }
    let mut folded = String::with_capacity(text.len());
    for letter in DecomposingNormalizerBorrowed::new_nfkd().normalize_iter(text.chars()) {
        // A small i has its dot already: that of the Turkish capital says nothing more.
        if INVISIBLE.contains(&letter) || (letter == DOT_ABOVE && folded.ends_with('i')) {
            continue;
        }
        // Mapping the case takes three table lookups, which most letters can do without.
        if letter.is_ascii() || CASELESS.contains(&letter) {
            folded.push(letter.to_ascii_lowercase());
            continue;
        }
        if APOSTROPHES.contains(&letter) {
            folded.push('\'');
            continue;
        }
        // By way of the capital letter, so that a sharp s is ss, and both small sigmas are one.
        let capital = letter.to_lowercase().flat_map(char::to_uppercase);
        folded.extend(capital.flat_map(char::to_lowercase));
    }
    folded
}

/// A folded text without accents, also those that Unicode does not take apart from their letters.
#[must_use]
pub fn without_marks(folded: &str) -> String {
    let mut plain = String::with_capacity(folded.len());
    for letter in folded.chars() {
        match letter {
            'ł' => plain.push('l'),
            'ø' => plain.push('o'),
            'đ' | 'ð' => plain.push('d'),
            'ħ' => plain.push('h'),
            'æ' => plain.push_str("ae"),
            'œ' => plain.push_str("oe"),
            'þ' => plain.push_str("th"),
            // Combining Diacritical Marks, and what writers often leave out: Hebrew points, and
            // Arabic tatweel, vowel marks and hamza.
            '\u{300}'..='\u{36f}'
            | '\u{591}'..='\u{5bd}'
            | '\u{5bf}'..='\u{5c7}'
            | '\u{640}'
            | '\u{64b}'..='\u{65f}'
            | '\u{670}' => {}
            _ => plain.push(letter),
        }
    }
    plain
}

/// What an index is made of: the searchable text of a content, folded and without accents. It
/// contains each of [`Matcher::plain_words`] if the message matches.
#[must_use]
pub fn plain_text(content: &Content) -> String {
    let text = folded(&text(content));
    if text.is_ascii() { text } else { without_marks(&text) }
}

/// The searchable text of a content.
fn text(content: &Content) -> String {
    let mut text = String::new();
    let mut add = |part: &str| {
        text.push_str(part);
        text.push('\n');
    };
    match content {
        Content::Text { text } => add(text),
        Content::Image { file, .. }
        | Content::Voice { file, .. }
        | Content::Video { file, .. }
        | Content::File { file } => add(&file.name),
        Content::Location { title, .. } => add(title),
        Content::Custom { summary, .. } => add(summary),
        Content::Merged { title, items } => {
            add(title);
            items.iter().for_each(|item| add(&item.text));
        }
        Content::Tip(SystemMessage::Renamed { name, .. }) => add(name),
        Content::Tip(_) => {}
    }
    text
}
