//! What goes to espeak-ng, and what is taken from it. Pure.
//!
//! A voice takes its pauses and its melody from punctuation, which espeak-ng drops. So that gets
//! one clause at a time, and the marks are put back between its answers.

/// Those that voices know.
const MARKS: [char; 6] = ['.', ',', '?', '!', ':', ';'];
/// Titles whose full stop ends no sentence, although a capital follows.
const ABBREVIATIONS: [&str; 7] = ["Dr", "Mr", "Mrs", "Ms", "Prof", "St", "Nr"];

/// Words that espeak-ng reads together.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Clause {
    pub(super) words: String,
    /// The punctuation that ends it.
    pub(super) mark: Option<char>,
}

/// Divides a line behind each word that ends with a mark.
pub(super) fn clauses(line: &str) -> Vec<Clause> {
    // espeak-ng reads what is in double brackets as phonemes.
    let line = line.replace(['[', ']'], " ").replace('…', "...");
    let mut words = line.split_whitespace().peekable();

    let mut clauses = Vec::new();
    let mut open = Vec::new();
    while let Some(word) = words.next() {
        open.push(word);
        let mark = mark(word, words.peek().copied());
        if mark.is_some() || words.peek().is_none() {
            clauses.push(Clause { words: std::mem::take(&mut open).join(" "), mark });
        }
    }
    clauses
}

/// The phonemes in espeak-ng's answer, on one line. It names a change of language as `(en)`.
pub(super) fn phonemes(answer: &str) -> String {
    let outside: String = answer.split(['(', ')']).step_by(2).collect();
    outside.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// The mark with which a word ends its clause.
fn mark(word: &str, next: Option<&str>) -> Option<char> {
    let unquoted = word.trim_end_matches(['"', '\'', '”', '“', '’', '»', ')']);
    let mark = unquoted.chars().next_back().filter(|last| MARKS.contains(last))?;
    let (Some(next), Some(stem)) = (next, unquoted.strip_suffix('.')) else { return Some(mark) };

    let is_initial = stem.chars().count() == 1 && stem.starts_with(char::is_uppercase);
    let is_abbreviation =
        is_initial || ABBREVIATIONS.contains(&stem) || next.starts_with(char::is_lowercase);
    (!is_abbreviation).then_some(mark)
}

#[cfg(test)]
mod tests {
    use super::{clauses, phonemes};

    #[test]
    fn a_clause_ends_at_punctuation_but_not_within_a_number_or_a_name() {
        let line = "Dr. J. Smith paid 1,000.50, e.g. in cash. \"Why?\" [[ask]] him";
        let clauses = clauses(line);
        let clauses: Vec<_> = clauses.iter().map(|it| (&*it.words, it.mark)).collect();

        assert_eq!(
            clauses,
            [
                ("Dr. J. Smith paid 1,000.50,", Some(',')),
                ("e.g. in cash.", Some('.')),
                ("\"Why?\"", Some('?')),
                ("ask him", None),
            ]
        );
    }

    #[test]
    fn changes_of_language_are_not_spoken() {
        assert_eq!(phonemes(" das (en)tˈiːm(de)\n hˈɪlft\n"), "das tˈiːm hˈɪlft");
    }
}
