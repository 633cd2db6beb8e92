//! Terms of a text, chosen so that any part of the text can be looked up.
//!
//! Each character of Chinese, Japanese and Korean, and each emoji, is a term. Between those and
//! spaces lie runs of other characters. Every three in a row are a term, and so is a run of two, a
//! *pair*. A run of one has no term, and rules no message out.

/// From the CJK radicals on, a character says enough by itself. Korean syllables are among these.
const FIRST_ALONE: char = '\u{2e80}';
/// The bits of a character's place in a [`TextTerm`].
const CHAR_BITS: u32 = 21;
const CHAR_MASK: u64 = (1 << CHAR_BITS) - 1;
const TERM_MASK: u64 = (1 << (3 * CHAR_BITS)) - 1;

/// One to three characters in a number, the first in the highest place. A place holds the code
/// point plus one, or zero. So terms have the order of their texts, which the dictionary needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct TextTerm(u64);

impl TextTerm {
    pub(crate) fn text(self) -> String {
        self.chars().collect()
    }

    /// For a pair in a query, the regular expression of the terms that contain it.
    pub(crate) fn pair_pattern(self) -> Option<String> {
        let codes: Vec<u32> = self.chars().map(u32::from).collect();
        let [first, second] = codes[..] else { return None };
        Some(format!(r".?\x{{{first:x}}}\x{{{second:x}}}.?"))
    }

    fn chars(self) -> impl Iterator<Item = char> {
        [2 * CHAR_BITS, CHAR_BITS, 0].into_iter().filter_map(move |shift| {
            let place = u32::try_from((self.0 >> shift) & CHAR_MASK).ok()?;
            char::from_u32(place.checked_sub(1)?)
        })
    }
}

/// Visits the terms of a folded text, with repetitions.
pub(crate) fn each_term(text: &str, mut visit: impl FnMut(TextTerm)) {
    // Up to three characters of the current run, the last in the lowest place.
    let mut run = 0;
    for letter in text.chars() {
        let place = u64::from(letter) + 1;
        let is_space = letter.is_whitespace();
        if letter < FIRST_ALONE && !is_space {
            run = ((run << CHAR_BITS) | place) & TERM_MASK;
            if run >> (2 * CHAR_BITS) != 0 {
                visit(TextTerm(run));
            }
            continue;
        }

        if let Some(pair) = as_pair(run) {
            visit(pair);
        }
        run = 0;
        if !is_space {
            visit(TextTerm(place << (2 * CHAR_BITS)));
        }
    }

    if let Some(pair) = as_pair(run) {
        visit(pair);
    }
}

/// The term of a run that has ended, if it has two characters.
fn as_pair(run: u64) -> Option<TextTerm> {
    let is_pair = run >> CHAR_BITS != 0 && run >> (2 * CHAR_BITS) == 0;
    is_pair.then_some(TextTerm(run << CHAR_BITS))
}
