//! One form for all the ways in which a text can be typed.

use alloc::string::String;

use icu_normalizer::ComposingNormalizerBorrowed;
use icu_properties::{
    CodePointMapData, CodePointSetData,
    props::{Dash, DefaultIgnorableCodePoint, GeneralCategory, QuotationMark},
};

const DOT_ABOVE: char = '\u{307}';

/// A text without case, compatibility forms and invisible characters, as by `NFKC_Casefold` of
/// Unicode Standard Annex 44, and with one form of each digit, dash and quotation mark.
///
/// The result is composed, so that no word matches half of a Korean syllable or of a voiced kana.
#[must_use]
pub fn folded(text: &str) -> String {
    if text.is_ascii() {
        return text.to_ascii_lowercase();
    }

    let mut folded = String::with_capacity(text.len());
    for run in text.split_inclusive(is_lone_jamo) {
        let letters = run.trim_end_matches(is_lone_jamo);
        folded.push_str(&ComposingNormalizerBorrowed::new_nfc().normalize(&caseless(letters)));
        folded.push_str(run.get(letters.len()..).unwrap_or_default());
    }
    folded
}

/// Whether it is an ideograph or a Korean syllable, which have neither case nor marks.
pub(crate) const fn is_ideograph_or_syllable(letter: char) -> bool {
    matches!(letter, '\u{3400}'..='\u{9fff}' | '\u{ac00}'..='\u{d7a3}')
}

pub(crate) fn category(letter: char) -> GeneralCategory {
    CodePointMapData::<GeneralCategory>::new().get(letter)
}

/// Koreans laugh and cry in single letters, of which NFKC would make syllables.
const fn is_lone_jamo(letter: char) -> bool {
    matches!(letter, '\u{3131}'..='\u{3163}')
}

fn caseless(text: &str) -> String {
    let ignorable = CodePointSetData::new::<DefaultIgnorableCodePoint>();
    let visible = text.chars().filter(|letter| letter.is_ascii() || !ignorable.contains(*letter));

    let mut caseless = String::with_capacity(text.len());
    for letter in ComposingNormalizerBorrowed::new_nfkc().normalize_iter(visible) {
        // The rest takes several table lookups, which most letters can do without.
        if letter.is_ascii() || is_ideograph_or_syllable(letter) {
            caseless.push(letter.to_ascii_lowercase());
            continue;
        }

        // By way of the capital letter, so that a sharp s is ss, and both small sigmas are one.
        let capitals = letter.to_lowercase().flat_map(char::to_uppercase);
        for small in capitals.flat_map(char::to_lowercase) {
            // A small i has its dot already: that of the Turkish capital says nothing more.
            if small != DOT_ABOVE || !caseless.ends_with('i') {
                caseless.push(usual_form(small));
            }
        }
    }
    caseless
}

/// Unites what Unicode keeps apart, and keyboards do not.
fn usual_form(letter: char) -> char {
    match letter {
        // Persian yeh, alef maksura, and keheh.
        '\u{6cc}' | '\u{649}' => '\u{64a}',
        '\u{6a9}' => '\u{643}',
        // Single quotation marks, letters that look like them, and the Hebrew geresh.
        '\'' | '\u{2018}'..='\u{201b}' | '\u{2039}' | '\u{203a}' => '\'',
        '\u{2bb}' | '\u{2bc}' | '\u{5f3}' => '\'',
        // The Hebrew gershayim.
        '\u{5f4}' => '"',
        _ => match category(letter) {
            GeneralCategory::LowercaseLetter | GeneralCategory::OtherLetter => letter,
            GeneralCategory::DecimalNumber => ascii_digit(letter),
            _ if CodePointSetData::new::<QuotationMark>().contains(letter) => '"',
            _ if CodePointSetData::new::<Dash>().contains(letter) => '-',
            _ => letter,
        },
    }
}

/// Unicode promises that decimal digits stand in rows of ten, from zero up.
fn ascii_digit(digit: char) -> char {
    let before = ('\0'..digit).rev();
    let lower = before.take_while(|other| category(*other) == GeneralCategory::DecimalNumber);
    ('0'..='9').nth(lower.count() % 10).unwrap_or(digit)
}
