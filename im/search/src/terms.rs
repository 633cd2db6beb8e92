//! Terms of a text, chosen so that a part of a text has no term that the whole lacks.
//!
//! Each character of Chinese and Japanese, and each emoji, is a term. Elsewhere, every three
//! characters in a row without a space are one. So a shorter word has no terms, and rules no
//! message out.

use std::str::CharIndices;

use tantivy::tokenizer::{Token, TokenStream, Tokenizer};

/// From the CJK radicals on, a character says enough by itself. Hangul is not among these, because
/// folding takes its syllables apart.
const FIRST_ALONE: char = '\u{2e80}';
const TRIGRAM_CHARS: usize = 3;

/// The terms of a folded text, with repetitions.
pub(crate) struct Terms<'a> {
    text: &'a str,
    chars: CharIndices<'a>,
    /// Where the two previous characters begin.
    starts: [usize; 2],
    /// Characters since the last one that is in no trigram.
    run: usize,
}

impl<'a> Terms<'a> {
    pub(crate) fn of(text: &'a str) -> Self {
        Self { text, chars: text.char_indices(), starts: [0; 2], run: 0 }
    }
}

impl<'a> Iterator for Terms<'a> {
    type Item = &'a str;

    fn next(&mut self) -> Option<&'a str> {
        loop {
            let (start, letter) = self.chars.next()?;
            let end = self.chars.offset();
            if letter.is_whitespace() {
                self.run = 0;
                continue;
            }
            if letter >= FIRST_ALONE {
                self.run = 0;
                return self.text.get(start..end);
            }

            let [first, second] = self.starts;
            self.starts = [second, start];
            self.run += 1;
            if self.run >= TRIGRAM_CHARS {
                return self.text.get(first..end);
            }
        }
    }
}

/// [`Terms`] for tantivy.
#[derive(Clone, Default)]
pub(crate) struct TermTokenizer(Token);

pub(crate) struct TermStream<'a> {
    terms: Terms<'a>,
    token: &'a mut Token,
}

impl Tokenizer for TermTokenizer {
    type TokenStream<'a> = TermStream<'a>;

    fn token_stream<'a>(&'a mut self, text: &'a str) -> TermStream<'a> {
        // The index has no positions, but tantivy adds to this one.
        self.0.position = 0;
        TermStream { terms: Terms::of(text), token: &mut self.0 }
    }
}

impl TokenStream for TermStream<'_> {
    fn advance(&mut self) -> bool {
        let Some(term) = self.terms.next() else { return false };
        self.token.text.clear();
        self.token.text.push_str(term);
        true
    }

    fn token(&self) -> &Token {
        self.token
    }

    fn token_mut(&mut self) -> &mut Token {
        self.token
    }
}
