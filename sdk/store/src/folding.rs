//! The form in which search compares texts. The rules are those of the server's matcher in
//! `state-chat`, so that both searches find the same. A change needs a new `CACHE_VERSION`.

use icu_normalizer::DecomposingNormalizerBorrowed;

/// What is stored of a text: its folded form, and then that without accents if it has any. So a
/// word without accents matches letters with and without them, and one with accents only its own.
pub(crate) fn searchable(text: &str) -> String {
    let folded = folded(text);
    let plain = without_marks(&folded);
    if plain == folded { folded } else { format!("{folded}\n{plain}") }
}

/// A text without case, and with letters and their marks apart (NFKD).
pub(crate) fn folded(text: &str) -> String {
    let mut folded = String::with_capacity(text.len());
    for letter in DecomposingNormalizerBorrowed::new_nfkd().normalize_iter(text.chars()) {
        match letter {
            // It would end the text for SQLite.
            '\0' => folded.push(' '),
            _ if letter.is_ascii() => folded.push(letter.to_ascii_lowercase()),
            // Soft hyphen, zero-width space and non-joiner, word joiner and its predecessor.
            '\u{ad}' | '\u{200b}' | '\u{200c}' | '\u{2060}' | '\u{feff}' => {}
            // The dot of the Turkish capital I.
            '\u{307}' if folded.ends_with('i') => {}
            // What phones type for a straight apostrophe.
            '\u{2018}' | '\u{2019}' | '\u{2bb}' | '\u{2bc}' => folded.push('\''),
            // By way of the capital, so that a sharp s is ss, and both small sigmas are one.
            _ => {
                let capital = letter.to_lowercase().flat_map(char::to_uppercase);
                folded.extend(capital.flat_map(char::to_lowercase));
            }
        }
    }
    folded
}

/// A folded text without accents, also those that Unicode does not take apart from their letters.
fn without_marks(folded: &str) -> String {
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
            // Combining Diacritical Marks, Hebrew points, and Arabic tatweel, vowels and hamza.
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
