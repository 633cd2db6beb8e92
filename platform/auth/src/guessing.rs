//! The patterns that make a secret or a password easy to guess, however long it is.

use std::collections::BTreeSet;

/// A long text with fewer different bytes is a pattern.
const DIFFERENT_BYTES_MIN: usize = 6;
/// Words of examples, templates and lists of common passwords, written as [`plain_letters`]. They
/// add nothing to a text's length. Each is too long to occur in random text by chance.
const WELL_KNOWN: [&str; 23] = [
    "0123456789abcdef",
    "1q2w3e4r",
    "1qaz2wsx",
    "administrator",
    "apisecret",
    "asterisk",
    "changeit",
    "changeme",
    "devsecret",
    "example",
    "freeswitch",
    "iloveyou",
    "letmein",
    "mysecret",
    "passw0rd",
    "password",
    "placeholder",
    "pssw0rd",
    "pssword",
    "replaceme",
    "secret",
    "welcome",
    "yoursecret",
];
/// What people run their finger along when a text must be longer.
const SEQUENCES: [&str; 3] =
    ["01234567890", "abcdefghijklmnopqrstuvwxyz", "qwertyuiopasdfghjklzxcvbnm"];

/// Why a text is easy to guess.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Weakness {
    /// It has well-known words, and what remains without them is weak.
    WellKnown,
    /// It has too few bytes.
    Short,
    /// It follows the digits, the alphabet or the keyboard.
    Sequence,
    /// It repeats a few letters.
    Repetition,
}

impl Weakness {
    /// The weakness of a text that needs at least `bytes_min` bytes, if it has one.
    #[must_use]
    pub fn of(text: &str, bytes_min: usize) -> Option<Self> {
        let is_weak = |rest: String| Self::of_bytes(&rest, bytes_min).is_some();
        if without_well_known(text).is_some_and(is_weak) {
            return Some(Self::WellKnown);
        }
        Self::of_bytes(text, bytes_min)
    }

    fn of_bytes(text: &str, bytes_min: usize) -> Option<Self> {
        if text.len() < bytes_min {
            Some(Self::Short)
        } else if follows_sequences(text) {
            Some(Self::Sequence)
        } else {
            repeats(text.as_bytes()).then_some(Self::Repetition)
        }
    }
}

/// The ASCII letters and digits of a text, in lower case.
#[must_use]
pub fn plain_letters(text: &str) -> String {
    let letters = text.chars().filter(char::is_ascii_alphanumeric);
    letters.map(|letter| letter.to_ascii_lowercase()).collect()
}

/// The letters of a text that belong to no well-known word, or `None` if it has no such word. All
/// words are looked up in the whole text, so one that contains another counts in full.
fn without_well_known(text: &str) -> Option<String> {
    let mut letters = text.to_ascii_lowercase();
    letters.retain(|letter| letter.is_ascii_alphanumeric() || !letter.is_ascii());

    let found = WELL_KNOWN.iter().flat_map(|word| letters.match_indices(word));
    let covered: BTreeSet<usize> = found.flat_map(|(at, word)| at..at + word.len()).collect();
    let rest = letters.char_indices().filter(|(at, _)| !covered.contains(at));
    (!covered.is_empty()).then(|| rest.map(|(_, letter)| letter).collect())
}

/// Whether at least three in four letters come after their neighbour in one of the [`SEQUENCES`],
/// or as many before it. In random hexadecimal digits, one in 17 does. A doubled letter counts
/// once.
fn follows_sequences(text: &str) -> bool {
    let mut letters: Vec<char> = text.to_ascii_lowercase().chars().collect();
    letters.retain(|letter| letter.is_alphanumeric());
    letters.dedup();

    let is_step = |from: char, to: char| {
        SEQUENCES.iter().any(|all| all.chars().zip(all.chars().skip(1)).any(|it| it == (from, to)))
    };
    let pairs = letters.iter().zip(letters.iter().skip(1));
    let forwards = pairs.clone().filter(|(left, right)| is_step(**left, **right)).count();
    let backwards = pairs.filter(|(left, right)| is_step(**right, **left)).count();
    let steps = forwards.max(backwards);
    steps > 0 && steps * 4 >= letters.len() * 3
}

/// Whether a text has few different bytes, or is a few bytes over and over.
fn repeats(text: &[u8]) -> bool {
    // A short text needs fewer: a third of all random texts of 8 hexadecimal digits have under six.
    let different_min = DIFFERENT_BYTES_MIN.min(text.len() * 3 / 8);
    let different: BTreeSet<&u8> = text.iter().collect();

    let has_period = |period: usize| {
        period * 2 <= text.len() && text.iter().zip(text.iter().skip(period)).all(|(a, b)| a == b)
    };
    different.len() < different_min || (1..DIFFERENT_BYTES_MIN).any(has_period)
}

#[cfg(test)]
mod tests {
    use super::Weakness;

    #[test]
    fn words_runs_and_repeats_are_weak() {
        for (weakness, texts) in [
            (Weakness::Short, &["", "k3Zq8Lw"][..]),
            (Weakness::WellKnown, &["password", "P@ssw0rd!", "Welcome2027", "password12345678"]),
            (Weakness::Sequence, &["12345678", "87654321", "11223344", "qwerty123", "abcd1234"]),
            (Weakness::Repetition, &["00000000", "10000000", "testtest", "adminadmin", "!!!!!!!!"]),
        ] {
            for text in texts {
                assert_eq!(Weakness::of(text, 8), Some(weakness), "{text}");
            }
        }
    }

    #[test]
    fn a_random_password_may_have_some_letters_twice() {
        for text in ["k3Zq8Lw0", "9f1c9d1f", "70427407", "x#7!b%Q&", "secret-зелёный-1234"] {
            assert_eq!(Weakness::of(text, 8), None, "{text}");
        }
    }

    #[test]
    fn a_word_that_contains_another_counts_in_full() {
        for word in super::WELL_KNOWN {
            assert_eq!(super::without_well_known(&word.repeat(4)).as_deref(), Some(""), "{word}");
        }
    }
}
