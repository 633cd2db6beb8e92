//! Where text is broken, and the files of subtitles. Pure.

use std::ops::Range;

use media_model::{
    cue::{clock, escaped},
    step::SubtitleFormat,
};

/// The longest line, in characters.
pub(crate) const LINE_CHARACTERS_MAX: usize = 42;
/// How many characters a break moves to follow the end of a sentence, or of a clause.
const SENTENCE_PULL: usize = 14;
const CLAUSE_PULL: usize = 9;
const SENTENCE_ENDS: &str = ".?!。？！";
const CLAUSE_ENDS: &str = ",;:，、；：";

/// Lines of plain text, and when they are shown, in milliseconds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cue {
    /// From the video's start.
    pub time: Range<u32>,
    /// It may have line breaks.
    pub text: String,
}

impl Cue {
    /// Whether it only names a sound, as `[Music]` does.
    #[must_use]
    pub(crate) fn is_remark(&self) -> bool {
        crate::remarks::is_remark(&self.text)
    }
}

pub(crate) fn length(text: &str) -> usize {
    text.chars().count()
}

/// Splits between words near the `target`th character, preferably after punctuation.
pub(crate) fn split_near(text: &str, target: usize) -> Option<(&str, &str)> {
    split_within(text, target, 0..usize::MAX)
}

/// The text as one line or as two balanced ones, if it fits.
pub(crate) fn wrap(text: &str) -> Option<String> {
    let length = length(text);
    if length <= LINE_CHARACTERS_MAX {
        return Some(text.to_owned());
    }
    let fitting = length - LINE_CHARACTERS_MAX..LINE_CHARACTERS_MAX + 1;
    split_within(text, length / 2, fitting).map(|(first, second)| format!("{first}\n{second}"))
}

/// The text in as many lines as it needs. Only a word that is too long makes a longer line.
pub(crate) fn lines(text: &str) -> String {
    let count = length(text).div_ceil(LINE_CHARACTERS_MAX).max(1);
    let more = || {
        let within = split_within(text, length(text) / count, 1..LINE_CHARACTERS_MAX + 1);
        let (first, rest) = within.or_else(|| text.split_once(' '))?;
        Some(format!("{first}\n{}", lines(rest)))
    };
    wrap(text).or_else(more).unwrap_or_else(|| text.to_owned())
}

/// The text of a cue without its line breaks.
pub(crate) fn one_line(text: &str) -> String {
    text.lines().fold(String::new(), |mut joined, line| {
        let is_within_words =
            joined.ends_with(|letter: char| !letter.is_ascii()) && line.starts_with(is_ideographic);
        joined.extend((!joined.is_empty() && !is_within_words).then_some(' '));
        joined + line
    })
}

/// Text from outside as one line of at most `max` characters, without control characters.
pub(crate) fn plain(text: &str, max: usize) -> String {
    let is_blank = |letter: char| letter.is_whitespace() || letter.is_control();
    let words: Vec<_> = text.split(is_blank).filter(|word| !word.is_empty()).collect();
    let line = words.join(" ");
    if length(&line) <= max {
        return line;
    }
    line.chars().take(max.saturating_sub(1)).chain(['…']).collect()
}

/// Plain text of at most `max` characters. It ends with a whole sentence if that keeps a third, and
/// else with a whole word.
pub(crate) fn shortened(text: &str, max: usize) -> String {
    let line = plain(text, usize::MAX);
    if length(&line) <= max {
        return line;
    }

    let kept: String = line.chars().take(max.saturating_sub(1)).collect();
    let is_enough = |part: &&str| length(part) * 3 >= max;
    let sentences = kept.trim_end_matches(|letter| !SENTENCE_ENDS.contains(letter));
    if is_enough(&sentences) {
        return sentences.to_owned();
    }

    let words = kept.rsplit_once(' ').map(|(words, _)| words).filter(is_enough);
    format!("{}…", words.unwrap_or(&kept))
}

pub(crate) fn ends_sentence(text: &str) -> bool {
    let unquoted = text.trim_end_matches(['"', '”', '»', '」', ')']);

    unquoted.ends_with(|letter| SENTENCE_ENDS.contains(letter))
}

fn split_within(text: &str, target: usize, allowed: Range<usize>) -> Option<(&str, &str)> {
    let pairs = text.chars().zip(text.char_indices().skip(1)).zip(1_usize..);
    let breaks = pairs.filter_map(|((before, (offset, after)), position)| {
        let is_between_words = after == ' ' || (!before.is_ascii() && is_ideographic(after));
        let pull = match before {
            _ if SENTENCE_ENDS.contains(before) => SENTENCE_PULL,
            _ if CLAUSE_ENDS.contains(before) => CLAUSE_PULL,
            _ => 0,
        };
        let cost = position.abs_diff(target) + SENTENCE_PULL - pull;
        (is_between_words && allowed.contains(&position)).then_some((cost, offset))
    });
    let (first, second) = text.split_at_checked(breaks.min()?.1)?;
    Some((first, second.trim_start()))
}

/// Kana and Han, which are written without spaces.
pub(crate) const fn is_ideographic(letter: char) -> bool {
    matches!(letter, '\u{3040}'..='\u{30ff}' | '\u{3400}'..='\u{9fff}')
}

pub(crate) const fn is_hangul(letter: char) -> bool {
    matches!(letter, '\u{ac00}'..='\u{d7a3}')
}

/// A file of subtitles.
pub(crate) fn write(cues: &[Cue], format: SubtitleFormat, language: &str) -> String {
    let blocks = cues.iter().zip(1..).map(|(Cue { time, text }, number): (_, u64)| match format {
        SubtitleFormat::Vtt => {
            let text = escaped(text);
            format!("{} --> {}\n{text}\n\n", clock(time.start, '.'), clock(time.end, '.'))
        }
        SubtitleFormat::Srt => {
            let (start, end) = (clock(time.start, ','), clock(time.end, ','));
            format!("{number}\n{start} --> {end}\n{}\n\n", text.replace("-->", "->"))
        }
    });
    let header = match format {
        SubtitleFormat::Vtt => format!("WEBVTT - {language}\n\n"),
        SubtitleFormat::Srt => String::new(),
    };
    [header].into_iter().chain(blocks).collect()
}

#[cfg(test)]
mod tests {
    use media_model::step::SubtitleFormat::{Srt, Vtt};

    use super::{Cue, lines, one_line, plain, shortened, wrap, write};

    #[test]
    fn a_text_is_shortened_to_whole_sentences_or_words() {
        let text = "The tide comes in. Then it leaves again";
        let short = [39, 30, 12].map(|max| shortened(text, max));
        assert_eq!(short, [text, "The tide comes in.", "The tide…"]);
    }

    #[test]
    fn a_long_translation_gets_more_lines() {
        let broken = lines("word ".repeat(20).trim_end());
        assert_eq!(broken.lines().count(), 3);
        assert!(broken.lines().all(|line| line.len() <= 42), "{broken}");
        assert_eq!(lines(&format!("{} b", "a".repeat(90))), format!("{}\nb", "a".repeat(90)));
    }

    #[test]
    fn text_from_outside_is_one_bounded_line() {
        assert_eq!(plain(" a\n\n\u{0}b\u{2028}c ", 5), "a b c");
        assert_eq!(plain("字字字字", 3), "字字…");
        assert_eq!(one_line("a\n字\n字\nb"), "a 字字 b");
    }

    #[test]
    fn lines_break_after_punctuation_and_between_ideographs() {
        let wrapped = wrap("When the rain stopped, we walked down to the harbour").unwrap();
        assert_eq!(wrapped, "When the rain stopped,\nwe walked down to the harbour");
        assert_eq!(wrap(&"字".repeat(50)).unwrap(), format!("{0}\n{0}", "字".repeat(25)));
        assert_eq!(wrap(&"word ".repeat(18)), None);
    }

    #[test]
    fn text_cannot_pass_for_markup_or_timing() {
        let cues = [Cue { time: 1_500..3_723_004, text: "a <b> & c --> d".into() }];
        let vtt = "WEBVTT - en\n\n00:00:01.500 --> 01:02:03.004\na &lt;b&gt; &amp; c --&gt; d\n\n";
        assert_eq!(write(&cues, Vtt, "en"), vtt);
        assert_eq!(write(&cues, Srt, "en"), "1\n00:00:01,500 --> 01:02:03,004\na <b> & c -> d\n\n");
    }
}
