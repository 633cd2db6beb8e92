//! Terms of a text, chosen so that any part of the text can be looked up.
//!
//! Each character of Chinese and Japanese, and each emoji, is a term. Between those and spaces lie
//! runs of other characters. Every three in a row are a term, and so is a run of two, a *pair*. A
//! run of one has no term, and rules no message out.

use std::str::Chars;

use tantivy::tokenizer::{Token, TokenStream, Tokenizer};

/// From the CJK radicals on, a character says enough by itself. Hangul is not among these, because
/// folding takes its syllables apart.
const FIRST_ALONE: char = '\u{2e80}';

/// The terms of a folded text, with repetitions.
pub(crate) struct Terms<'a> {
    rest: Chars<'a>,
    follows_run: bool,
}

impl<'a> Terms<'a> {
    pub(crate) fn of(text: &'a str) -> Self {
        Self { rest: text.chars(), follows_run: false }
    }
}

impl<'a> Iterator for Terms<'a> {
    type Item = &'a str;

    fn next(&mut self) -> Option<&'a str> {
        loop {
            let text = self.rest.as_str();
            let first = self.rest.next()?;
            let begins_run = !std::mem::replace(&mut self.follows_run, is_in_run(first));
            if first.is_whitespace() {
                continue;
            }
            if first >= FIRST_ALONE {
                return text.get(..first.len_utf8());
            }

            let mut run = self.rest.clone().take_while(|next| is_in_run(*next)).map(char::len_utf8);
            let Some(second) = run.next() else { continue };
            let third = run.next();
            if third.is_some() || begins_run {
                return text.get(..first.len_utf8() + second + third.unwrap_or(0));
            }
        }
    }
}

fn is_in_run(letter: char) -> bool {
    letter < FIRST_ALONE && !letter.is_whitespace()
}

/// For a pair in a query, the regular expression of the terms that contain it.
pub(crate) fn pair_pattern(term: &str) -> Option<String> {
    let codes: Vec<u32> = term.chars().map(u32::from).collect();
    let [first, second] = codes[..] else { return None };
    Some(format!(r".?\x{{{first:x}}}\x{{{second:x}}}.?"))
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
