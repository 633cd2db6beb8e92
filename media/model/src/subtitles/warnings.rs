//! What a conversion leaves out of a file, as sentences for the person who uploaded it.

use std::collections::BTreeMap;

/// The characters of an example that a warning quotes.
const QUOTE_CHARS_MAX: usize = 40;

/// A way in which viewers miss text that a file has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Omission {
    /// A tag of HTML, which may have been meant to be read.
    Tag,
    /// Words within the braces of an ASS script.
    Remark,
    /// Text that is in no cue.
    Untimed,
    /// A cue that lasts no time, or begins after the video's end.
    Unseen,
    /// A line in a list of chapters.
    NoChapter,
}

/// The first example of each omission, and how often it occurs. So a file has few warnings however
/// long it is.
#[derive(Debug, Default)]
pub(crate) struct Warnings(BTreeMap<Omission, (String, usize)>);

impl Warnings {
    /// `line` counts from 1.
    pub(crate) fn note(&mut self, omission: Omission, line: Option<usize>, text: &str) {
        let example = || {
            let place = line.map(|line| format!("line {line}: ")).unwrap_or_default();
            let text = text.trim().chars().map(|it| if it.is_control() { ' ' } else { it });
            format!("{place}\"{}\"", text.take(QUOTE_CHARS_MAX).collect::<String>())
        };
        self.0.entry(omission).or_insert_with(|| (example(), 0)).1 += 1;
    }

    pub(crate) fn into_sentences(self) -> Vec<String> {
        let sentence = |(omission, (example, count)): (Omission, (String, usize))| {
            let cause = match omission {
                Omission::Tag => "is read as markup; to show a tag, write &lt; for its <",
                Omission::Remark => "is a comment; to show a brace, write \\{",
                Omission::Untimed => "is not shown, because it has no times",
                Omission::Unseen => "is not shown, because it lasts no time or follows the video",
                Omission::NoChapter => "is left out, because it has no time such as 1:30",
            };
            let others = if count > 1 { format!(" ({count} such places)") } else { String::new() };
            format!("{example} {cause}{others}")
        };
        self.0.into_iter().map(sentence).collect()
    }
}
