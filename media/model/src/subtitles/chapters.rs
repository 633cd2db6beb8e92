//! Chapters: WebVTT whose cues are titles of one line, without markup.

use std::ops::Range;

use crate::subtitles::{
    ConvertedTrack, EncodingHints, SubtitleError, SubtitleFormat,
    cue::{self, Block, Cue, milliseconds},
    decode, markup,
    warnings::{Omission, Warnings},
};

/// The chapters of one file.
pub const CHAPTERS_MAX: usize = 1_000;
/// What people put between two times, or between a time and its title.
const SEPARATORS: [char; 4] = ['-', '–', '—', '|'];
/// People round the end of a chapter up, by at most so many milliseconds.
const ROUNDING_MS_MAX: u64 = 1_000;

/// Chapters from a file in any [`SubtitleFormat`], or from a list with lines such as `1:30 Title`.
/// The list may be a pasted description, whose other lines are left out. Its last chapter ends at
/// `duration_ms`, the video's.
///
/// # Errors
/// The file cannot be read, has no chapter, too many or one after the video's end, or is a list
/// without a duration.
pub fn to_chapters(
    file: &[u8],
    hints: EncodingHints<'_>,
    duration_ms: Option<u64>,
) -> Result<ConvertedTrack, SubtitleError> {
    let text = decode(file, hints)?;
    let mut warnings = Warnings::default();
    let is_list = SubtitleFormat::of(&text) == SubtitleFormat::Srt && !text.lines().any(is_timing);
    let cues = if is_list {
        read_list(&text, duration_ms, &mut warnings)?
    } else {
        read_cues(&text, duration_ms, &mut warnings)?
    };
    Ok(ConvertedTrack { webvtt: write(cues)?, warnings: warnings.into_sentences() })
}

fn read_cues(
    text: &str,
    duration_ms: Option<u64>,
    warnings: &mut Warnings,
) -> Result<Vec<Cue>, SubtitleError> {
    let cues =
        crate::subtitles::read(text, warnings)?.into_iter().filter_map(|block| match block {
            Block::Cue(cue) => Some(chapter(cue.start_ms..cue.end_ms, &without_tags(&cue.text))),
            Block::Verbatim(_) => None,
        });
    let cues: Vec<_> = cues.collect();
    let is_late = |cue: &Cue| duration_ms.is_some_and(|end_ms| cue.start_ms >= end_ms);
    if let Some(index) = cues.iter().position(is_late) {
        return Err(SubtitleError::ChapterAfterEnd(index + 1));
    }
    Ok(cues)
}

/// Chapters from their times in milliseconds and their plain titles.
///
/// # Errors
/// There is none, or there are too many.
pub fn write_chapters(chapters: &[(Range<u64>, String)]) -> Result<String, SubtitleError> {
    let cues = chapters.iter().map(|(time, title)| chapter(time.clone(), &markup::escape(title)));
    write(cues.collect())
}

/// Whether a line has the arrow of a cue. One that follows a word, or no time, is text.
fn is_timing(line: &str) -> bool {
    line.split_once("-->")
        .is_some_and(|(before, _)| before.contains(':') && !before.contains(char::is_alphabetic))
}

fn write(mut cues: Vec<Cue>) -> Result<String, SubtitleError> {
    if cues.len() > CHAPTERS_MAX {
        return Err(SubtitleError::TooManyChapters);
    }
    // Players pass over a cue without text.
    for (number, cue) in (1..).zip(&mut cues).filter(|(_, cue)| cue.text.is_empty()) {
        cue.text = format!("{number}");
    }
    cue::write(&cue::sorted(cues))
}

/// `title` is escaped.
fn chapter(time: Range<u64>, title: &str) -> Cue {
    let words: Vec<_> = title.split(|it: char| it.is_whitespace() || it.is_control()).collect();
    let words: Vec<_> = words.into_iter().filter(|word| !word.is_empty()).collect();
    Cue { start_ms: time.start, end_ms: time.end, text: words.join(" "), ..Cue::default() }
}

/// Every `<` of a cue's text begins a tag.
fn without_tags(text: &str) -> String {
    let mut pieces = text.split('<');
    let first = pieces.next().unwrap_or_default();
    let rest = pieces.map(|piece| piece.split_once('>').map_or(piece, |(_, after)| after));
    [first].into_iter().chain(rest).collect()
}

fn read_list(
    text: &str,
    duration_ms: Option<u64>,
    warnings: &mut Warnings,
) -> Result<Vec<Cue>, SubtitleError> {
    // Prose may end with a time, so such lines count only where no line begins with one.
    let has_times_first = text.lines().any(|line| time_first(line).is_some());
    let entry = if has_times_first { time_first } else { time_last };
    let has_entries = text.lines().any(|line| entry(line).is_some());

    // Each lasts until the next, and has the rest of its line.
    let mut lines: Vec<(Range<u64>, &str)> = Vec::new();
    for (line, text) in (1..).zip(text.lines()).filter(|(_, text)| !text.trim().is_empty()) {
        let wrong = |cause| SubtitleError::Syntax { line, cause };
        if !has_entries {
            return Err(wrong("a time and a title such as 1:30 Questions are expected"));
        }
        let Some((start_ms, rest)) = entry(text) else {
            warnings.note(Omission::NoChapter, Some(line), text);
            continue;
        };

        let end_ms = duration_ms
            .ok_or_else(|| wrong("a list names no end, so the asset must be ready first"))?;
        if start_ms >= end_ms {
            return Err(wrong("the chapter begins after the video's end"));
        }

        if let Some((previous, _)) = lines.last_mut() {
            if previous.start >= start_ms {
                return Err(wrong("the chapter must begin after the one before it"));
            }
            previous.end = start_ms;
        }
        lines.push((start_ms..end_ms, rest));
    }

    let cue = |(time, rest): (Range<u64>, &str)| {
        let (end_ms, rest) = own_end(&time, rest).unwrap_or((time.end, rest));
        chapter(time.start..end_ms, &markup::escape(title(rest)))
    };
    Ok(lines.into_iter().map(cue).collect())
}

/// The time of a line such as `2. 1:30 Questions`, and what follows it.
fn time_first(line: &str) -> Option<(u64, &str)> {
    let line = without_bullet(line);
    leading_time(line).or_else(|| leading_time(without_bullet(without_ordinal(line)?)))
}

/// The time of a line such as `2. Questions (1:30)`, and its title.
fn time_last(line: &str) -> Option<(u64, &str)> {
    let (title, time) = without_bullet(line).rsplit_once(char::is_whitespace)?;
    let (start_ms, _) = leading_time(time).filter(|(_, rest)| rest.is_empty())?;

    let title = title.trim_end().trim_end_matches(SEPARATORS).trim_end_matches(':');
    let unnumbered = without_ordinal(title).filter(|rest| rest.starts_with(char::is_whitespace));
    Some((start_ms, unnumbered.unwrap_or(title)))
}

/// People begin the lines of a list with dashes, stars, arrows and emoji.
fn without_bullet(line: &str) -> &str {
    line.trim().trim_start_matches(|it: char| !it.is_alphabetic() && !"0123456789([".contains(it))
}

/// What follows a number such as `2.`, `(2)` or the emoji of a key.
fn without_ordinal(line: &str) -> Option<&str> {
    let number = line.trim_start_matches(['(', '[']);
    let rest = number.trim_start_matches(|it: char| it.is_ascii_digit());
    rest.strip_prefix(['.', ')', ']', '、', '\t', '\u{fe0f}']).filter(|_| rest.len() < number.len())
}

/// The end that a line names after its start, and what follows it. A time outside the chapter's
/// `span` begins its title instead, and so does a score such as 2:1.
fn own_end<'a>(span: &Range<u64>, rest: &'a str) -> Option<(u64, &'a str)> {
    let text = rest.trim_start().strip_prefix(SEPARATORS)?.trim_start();
    let (end_ms, rest) = leading_time(text)?;

    let mut fields = text.strip_suffix(rest)?.split(':').skip(1);
    let is_score = fields.any(|it| it.bytes().take_while(u8::is_ascii_digit).count() == 1);
    let is_within = end_ms > span.start && end_ms <= span.end.saturating_add(ROUNDING_MS_MAX);
    (is_within && !is_score).then_some((end_ms.min(span.end), rest))
}

/// The time that begins a text, perhaps in brackets, and what follows it.
fn leading_time(text: &str) -> Option<(u64, &str)> {
    let text = text.trim_start_matches(['(', '[']);
    let is_of_time = |letter: char| letter.is_ascii_digit() || ":.,".contains(letter);
    let rest = text.trim_start_matches(is_of_time);
    let time = text.strip_suffix(rest)?.trim_end_matches(':');

    let rest = rest.trim_start_matches([')', ']', ':']);
    let is_apart =
        rest.chars().next().is_none_or(|it| it.is_whitespace() || SEPARATORS.contains(&it));
    Some((milliseconds(time).filter(|_| is_apart)?, rest))
}

/// What follows a time, without the separator. The dashes of `--force` and `-1` are the title's.
fn title(rest: &str) -> &str {
    let text = rest.trim_start_matches(SEPARATORS).trim_start();
    let after = text.trim_start_matches(SEPARATORS);
    if after.chars().next().is_none_or(char::is_whitespace) {
        return after;
    }
    if rest.starts_with(SEPARATORS) {
        return text;
    }

    let is_title = |it: &&str| !it.starts_with(SEPARATORS) && !it.starts_with(char::is_numeric);
    let after_dash = text.strip_prefix(SEPARATORS).filter(is_title);
    text.strip_prefix('|').or(after_dash).unwrap_or(text)
}

#[cfg(test)]
mod tests {
    use super::{EncodingHints, to_chapters};

    fn read(file: &str) -> String {
        to_chapters(file.as_bytes(), EncodingHints::default(), Some(100_000))
            .map_or_else(|error| error.to_string(), |it| it.webvtt + &it.warnings.join("\n"))
    }

    #[test]
    fn a_list_and_subtitles_become_the_same_chapters() {
        let expected = "WEBVTT\n\n00:00:00.000 --> 00:01:30.000\nShips &amp; cranes\n\n\
            00:01:30.000 --> 00:01:40.000\n2\n";
        assert_eq!(read("0:00 - Ships & cranes\r\n\r\n(01:30)\r\n"), expected);
        let webvtt = "WEBVTT\n\nfirst\n00:00.000 --> 01:30.000 line:0\n<b>Ships</b> &\ncranes\n\n\
            01:30.000 --> 01:40.000\n";
        assert_eq!(read(webvtt), expected);
    }

    #[test]
    fn a_title_keeps_its_own_dashes_and_gets_no_end_of_a_range() {
        for (line, end, title) in [
            ("0:10 --force", "01:40", "--force"),
            ("0:10 - -1 as index", "01:40", "-1 as index"),
            ("0:10 -1 as index", "01:40", "-1 as index"),
            ("0:10 - -v is loud", "01:40", "-v is loud"),
            ("0:10- -v is loud", "01:40", "-v is loud"),
            ("0:10 DNA --> RNA", "01:40", "DNA --&gt; RNA"),
            ("0:10 -Intro", "01:40", "Intro"),
            ("0:10 |1 more", "01:40", "1 more"),
            ("0:10 - 1:1 at half time", "01:40", "1:1 at half time"),
            ("[0:10]: One", "01:40", "One"),
            ("0:10- One", "01:40", "One"),
            ("0:10 - 1:30 Intro", "01:30", "Intro"),
            ("(0:10-1:30) | Intro", "01:30", "Intro"),
            ("0:10 – 1:41 Intro", "01:40", "Intro"),
            ("0:10 - 10:30 meeting", "01:40", "10:30 meeting"),
            ("0:10 1:30 meeting", "01:40", "1:30 meeting"),
        ] {
            assert_eq!(read(line), format!("WEBVTT\n\n00:00:10.000 --> 00:{end}.000\n{title}\n"));
        }
        assert!(read("0:00 - 1:01 One\n1:00 Two").contains("--> 00:01:00.000\nOne"));
        assert!(read("0:00 - 1:30 One\n1:00 Two").contains("--> 00:01:00.000\n1:30 One"));
    }

    #[test]
    fn a_pasted_description_gives_its_chapters_and_names_the_rest() {
        let chapters = read("0:00 Intro\n1:30 Questions");
        for list in [
            "1. 0:00 Intro\n2) 1:30 Questions",
            "• 0:00 Intro\n👉 (2) [1:30] - Questions",
            "1. Intro - 0:00\n* Questions: (1:30)",
        ] {
            assert_eq!(read(list), chapters, "{list}");
        }

        let pasted = "Week 3\n\n0:00 Intro\n1:30 Questions\n--> Office hours at 1:35";
        let warning = "line 1: \"Week 3\" is left out, because it has no time such as 1:30";
        assert_eq!(read(pasted), format!("{chapters}{warning} (2 such places)"));
    }

    #[test]
    fn a_cue_after_the_end_is_no_chapter() {
        let webvtt = "WEBVTT\n\n00:00.000 --> 01:40.000\nOne\n\n01:40.000 --> 03:00.000\nTwo\n";
        assert_eq!(read(webvtt), "chapter 2 begins after the video's end");
    }

    #[test]
    fn a_wrong_line_of_a_list_is_named() {
        assert!(read("\nOne\nTwo").starts_with("line 2: a time and a title"));
        assert!(read("0:10 One\n0:10 Two").starts_with("line 2: the chapter must begin after"));
        assert!(read("1:40 One").starts_with("line 1: the chapter begins after the video's end"));
        assert!(read("").starts_with("the file has no cue"));
    }
}
