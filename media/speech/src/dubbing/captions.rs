//! Leaves out what captions show but nobody says: speakers' names and sounds. Pure.

use crate::Cue;

/// The words of a name such as `DR. JANE DOE`.
const NAME_WORDS_MAX: usize = 4;
/// The words of a sound such as `(door closes in the distance)`.
const SOUND_WORDS_MAX: usize = 5;
/// Fewer cues with a colon do not show that a transcript names its speakers.
const NAMED_CUES_MIN: usize = 3;
/// How the words begin that mark a parenthesis amid a sentence as a sound.
const SOUNDS: [&str; 9] = [
    "laugh",
    "chuckl",
    "giggl",
    "sighs",
    "coughs",
    "clears",
    "applause",
    "inaudible",
    "indistinct",
];

/// Whether most cues begin with a name, as in the transcript of a meeting.
pub(crate) fn names_speakers(cues: &[Cue]) -> bool {
    let named = cues.iter().filter(|cue| split_name(&cue.text).is_some()).count();
    named >= NAMED_CUES_MIN && 2 * named > cues.len()
}

/// The words of a cue on one line; empty if it has none. A name that is not in capitals is left out
/// only if the subtitles are known to `name_speakers`.
pub(crate) fn spoken(text: &str, name_speakers: bool) -> String {
    let lines = text.lines().enumerate().map(|(index, line)| match split_name(line) {
        Some((_, said)) if name_speakers && index == 0 => said,
        // `DNA: the code of life` is a sentence.
        Some((name, said)) if is_capitals(name) && !said.starts_with(char::is_lowercase) => said,
        _ => line.strip_prefix("- ").unwrap_or(line),
    });
    let text = without_sounds(&Vec::from_iter(lines).join(" "));

    let is_mark = |word: &&str| word.chars().all(|letter| "♪♫>".contains(letter));
    let words = Vec::from_iter(text.split_whitespace().filter(|word| !is_mark(word)));
    if text.contains(char::is_alphanumeric) { words.join(" ") } else { String::new() }
}

/// What may be a name before a colon, without a note such as `(off)`, and what follows.
fn split_name(line: &str) -> Option<(&str, &str)> {
    let line = line.trim_start_matches(['-', '>', ' ']);
    let (label, said) = line.split_once([':', '：'])?;
    let name = label.split_once('(').map_or(label, |(name, _)| name);

    let is_name = name.starts_with(char::is_alphabetic)
        && name.chars().all(|letter| letter.is_alphanumeric() || " .'’-#&".contains(letter))
        && name.split_whitespace().count() <= NAME_WORDS_MAX;
    // The colon of `AT 10:30` or `HTTP://` ends no name.
    let is_joined = said.starts_with(|letter: char| letter.is_ascii_graphic())
        && line.get(label.len()..).is_some_and(|rest| rest.starts_with(':'));
    (is_name && !is_joined).then(|| (name, said.trim_start()))
}

fn is_capitals(name: &str) -> bool {
    name.chars().filter(|letter| letter.is_uppercase()).count() > 1
        && !name.contains(char::is_lowercase)
}

fn without_sounds(text: &str) -> String {
    let mut said = String::new();
    let mut letters = text.chars();
    while let Some(letter) = letters.next() {
        match after_sound(letter, letters.as_str(), &said) {
            // A name in brackets may have a colon too.
            Some(rest) => letters = rest.trim_start_matches(':').chars(),
            None if letter == ' ' && said.ends_with(' ') => {}
            None => said.push(letter),
        }
    }
    said
}

/// What follows the sound that `open` begins, if it begins one.
fn after_sound<'a>(open: char, rest: &'a str, said: &str) -> Option<&'a str> {
    let close = match open {
        '[' => ']',
        '(' => ')',
        '（' => '）',
        _ => return None,
    };
    let (inner, after) = rest.split_at(rest.find([open, close])?);

    // A bracket within a word, as in `items[0][1]`, is code.
    let is_code = open.is_ascii() && said.ends_with(|it: char| it.is_alphanumeric() || it == ']');
    let is_sound = !is_code && (open == '[' || is_sound_in_parentheses(inner, said));
    after.strip_prefix(close).filter(|_| is_sound)
}

/// Parentheses also hold asides and formulas, which are said. A sound is a few words that stand
/// between sentences, or that are known.
fn is_sound_in_parentheses(inner: &str, said: &str) -> bool {
    let inner = inner.to_lowercase();
    let words = || inner.split_whitespace();
    let is_phrase = inner.chars().all(|letter| letter.is_alphabetic() || " ,'’-".contains(letter))
        && words().count() <= SOUND_WORDS_MAX
        // In bytes, so that `(a)` is none and `（笑）` is one.
        && words().any(|word| word.len() >= 3);

    let is_amid_sentence = said.trim_end().ends_with(|it: char| it.is_alphanumeric() || it == ']');
    let is_known = words().any(|word| SOUNDS.iter().any(|sound| word.starts_with(sound)));
    is_phrase && (!is_amid_sentence || is_known)
}

#[cfg(test)]
mod tests {
    use super::spoken;

    #[test]
    fn names_sounds_and_marks_are_not_spoken() {
        for (caption, words) in [
            ("- ♪ Yes [laughs loudly] indeed.\n- >> No.", "Yes indeed. No."),
            ("TEACHER: Good morning. (laughs)", "Good morning."),
            (">> DR. DOE (off):\nReady?\n- STUDENT 2: Yes (chuckles) I am.", "Ready? Yes I am."),
            ("[Ada]: (Tür knallt) Hallo.", "Hallo."),
            ("你好。（笑）", "你好。"),
            ("TEACHER: (sighs)", ""),
        ] {
            assert_eq!(spoken(caption, false), words);
        }
    }

    #[test]
    fn code_asides_and_other_colons_are_spoken() {
        for text in [
            "Read items[0][1] (the first) [or",
            "(a) is f(time), so (x + y) and the acid (DNA).",
            "DNA: the code of life",
            "Remember: Cells divide.",
            "AT 10:30 WE BEGIN",
        ] {
            assert_eq!(spoken(text, false), text);
        }
    }
}
