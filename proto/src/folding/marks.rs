//! The marks that people leave out when they type.

use alloc::string::String;
use core::iter;

use icu_normalizer::DecomposingNormalizerBorrowed;
use icu_properties::{
    CodePointMapData, CodePointSetData,
    props::{EmojiModifier, GeneralCategory, Script},
};

use crate::folding::forms::{category, is_ideograph_or_syllable};

/// The scripts whose marks are optional. In others, such as Thai, they are part of the spelling.
const SCRIPTS: [Script; 5] =
    [Script::Inherited, Script::Cyrillic, Script::Hebrew, Script::Arabic, Script::Syriac];

/// A folded text without accents, vowel points and skin tones.
///
/// Each character is changed by itself, and only once. Indexes rely on that: if a text has a word
/// in either form, its result has the word's result.
#[must_use]
pub fn without_marks(folded: &str) -> String {
    let nfd = DecomposingNormalizerBorrowed::new_nfd();
    let mut plain = String::with_capacity(folded.len());

    for letter in folded.chars() {
        let parts = || nfd.normalize_iter(iter::once(letter));
        if letter.is_ascii() || is_ideograph_or_syllable(letter) {
            plain.push(letter);
        } else if parts().any(is_mark) {
            parts().filter(|part| !is_mark(*part)).for_each(|part| push_plain(&mut plain, part));
        } else {
            push_plain(&mut plain, letter);
        }
    }
    plain
}

fn is_mark(letter: char) -> bool {
    match letter {
        // Voicing makes another kana.
        '\u{3099}' | '\u{309a}' => false,
        // The Arabic tatweel, and the Devanagari nukta.
        '\u{640}' | '\u{93c}' => true,
        _ => match category(letter) {
            GeneralCategory::NonspacingMark => {
                SCRIPTS.contains(&CodePointMapData::<Script>::new().get(letter))
            }
            GeneralCategory::ModifierSymbol => {
                CodePointSetData::new::<EmojiModifier>().contains(letter)
            }
            _ => false,
        },
    }
}

/// Unicode does not take these letters apart.
fn push_plain(plain: &mut String, letter: char) {
    match letter {
        'ł' => plain.push('l'),
        'ø' => plain.push('o'),
        'đ' | 'ð' => plain.push('d'),
        'ħ' => plain.push('h'),
        'æ' => plain.push_str("ae"),
        'œ' => plain.push_str("oe"),
        'þ' => plain.push_str("th"),
        // Alef wasla is an alef. Teh marbuta, and what is left of heh with yeh above, are a heh.
        '\u{671}' => plain.push('\u{627}'),
        '\u{629}' | '\u{6d5}' => plain.push('\u{647}'),
        _ => plain.push(letter),
    }
}

#[cfg(test)]
mod tests {
    use alloc::string::ToString as _;

    use super::without_marks;
    use crate::folding::folded;

    #[test]
    fn a_text_without_marks_has_none_left_to_lose() {
        for letter in '\0'..='\u{1ffff}' {
            let plain = without_marks(&folded(&letter.to_string()));
            assert_eq!(without_marks(&plain), plain, "{letter:?}");
        }
    }
}
