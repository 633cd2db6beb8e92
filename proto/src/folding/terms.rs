//! The words and phrases of a query, and whether a text has them.

use alloc::{string::String, vec::Vec};

use crate::folding::{folded, without_marks};

/// Further terms of a query are not looked for. So many find a pasted paragraph too.
pub const TERMS_MAX: usize = 64;

/// A text as terms are looked for in it: folded, and with one space between its words. Flags in
/// a row are parted too, so that no term matches the end of one and the beginning of the next.
#[must_use]
pub fn searchable(text: &str) -> String {
    let folded = folded(text);
    // A zero would end the text for SQLite.
    let words = folded.split(|letter: char| letter.is_whitespace() || letter == '\0');

    let mut line = String::with_capacity(folded.len());
    for word in words.filter(|word| !word.is_empty()) {
        if !line.is_empty() {
            line.push(' ');
        }
        push_word(&mut line, word);
    }
    line
}

/// Adds a word, with a space between two flags. A flag is a pair of regional indicators.
fn push_word(line: &mut String, word: &str) {
    if word.is_ascii() {
        return line.push_str(word);
    }

    let mut indicators = 0_usize;
    for letter in word.chars() {
        let is_indicator = matches!(letter, '\u{1f1e6}'..='\u{1f1ff}');
        if is_indicator && indicators == 2 {
            line.push(' ');
            indicators = 0;
        }
        indicators = if is_indicator { indicators + 1 } else { 0 };
        line.push(letter);
    }
}

/// What a query asks for, folded: each phrase between quotation marks, and each other word.
#[must_use]
pub fn terms_of(query: &str) -> Vec<String> {
    let query = searchable(query);
    let quotation_marks = query.matches('"').count();

    let mut terms: Vec<&str> = Vec::new();
    for (index, part) in query.split('"').enumerate() {
        let is_phrase = index % 2 == 1 && index < quotation_marks;
        if is_phrase {
            terms.push(part.trim());
        } else {
            terms.extend(part.split(' '));
        }
    }

    // With nothing else, the quotation marks themselves are meant.
    if terms.iter().all(|term| term.is_empty()) {
        terms.extend(query.split(' '));
    }
    terms.into_iter().filter(|term| !term.is_empty()).take(TERMS_MAX).map(String::from).collect()
}

/// Whether there are terms, and a text has them all. One without marks matches letters with and
/// without them.
#[must_use]
pub fn has_terms(text: &str, terms: &[String]) -> bool {
    let text = searchable(text);
    let mut plain = None;
    let mut has = |term: &String| {
        text.contains(term)
            || (!text.is_ascii()
                && plain.get_or_insert_with(|| without_marks(&text)).contains(term))
    };
    !terms.is_empty() && terms.iter().all(&mut has)
}
