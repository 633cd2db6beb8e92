//! Chapters: WebVTT whose cues are titles of one line, without markup.

use std::ops::Range;

use crate::{
    EncodingHints, SubtitleError, SubtitleFormat,
    cue::{self, Block, Cue, milliseconds},
    decode, markup,
};

/// The chapters of one file.
pub const CHAPTERS_MAX: usize = 1_000;
/// What people put between a time and its title.
const SEPARATORS: [char; 5] = ['-', '–', '—', '|', ' '];

/// Chapters from a file in any [`SubtitleFormat`], or from a list with lines such as `1:30 Title`.
/// The last of a list ends at `duration_ms`, the video's.
///
/// # Errors
/// The file cannot be read, has no chapter or too many, or is a list without a duration.
pub fn to_chapters(
    file: &[u8],
    hints: EncodingHints<'_>,
    duration_ms: Option<u64>,
) -> Result<String, SubtitleError> {
    let text = decode(file, hints)?;
    let is_list = SubtitleFormat::of(&text) == SubtitleFormat::Srt && !text.contains("-->");
    if is_list {
        return write(read_list(&text, duration_ms)?);
    }

    let cues = crate::read(&text)?.into_iter().filter_map(|block| match block {
        Block::Cue(cue) => Some(chapter(cue.start_ms..cue.end_ms, &without_tags(&cue.text))),
        Block::Verbatim(_) => None,
    });
    write(cues.collect())
}

/// Chapters from their times in milliseconds and their plain titles.
///
/// # Errors
/// There is none, or there are too many.
pub fn write_chapters(chapters: &[(Range<u64>, String)]) -> Result<String, SubtitleError> {
    let cues = chapters.iter().map(|(time, title)| chapter(time.clone(), &markup::escape(title)));
    write(cues.collect())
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

fn read_list(text: &str, duration_ms: Option<u64>) -> Result<Vec<Cue>, SubtitleError> {
    let mut cues: Vec<Cue> = Vec::new();
    for (line, text) in (1..).zip(text.lines()).filter(|(_, text)| !text.trim().is_empty()) {
        let wrong = |cause| SubtitleError::Syntax { line, cause };
        let text = text.trim();
        let (time, title) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
        let start_ms = milliseconds(time.trim_matches(['(', ')', '[', ']', '-', ':']))
            .ok_or_else(|| wrong("a time and a title such as 1:30 Questions are expected"))?;
        let end_ms = duration_ms
            .ok_or_else(|| wrong("a list names no end, so the asset must be ready first"))?;
        if start_ms >= end_ms {
            return Err(wrong("the chapter begins after the video's end"));
        }

        if let Some(previous) = cues.last_mut() {
            if previous.start_ms >= start_ms {
                return Err(wrong("the chapter must begin after the one before it"));
            }
            previous.end_ms = start_ms;
        }
        cues.push(chapter(start_ms..end_ms, &markup::escape(title.trim_start_matches(SEPARATORS))));
    }
    Ok(cues)
}

#[cfg(test)]
mod tests {
    use super::{EncodingHints, to_chapters};

    fn read(file: &str) -> String {
        to_chapters(file.as_bytes(), EncodingHints::default(), Some(100_000))
            .unwrap_or_else(|error| error.to_string())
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
    fn a_wrong_line_of_a_list_is_named() {
        assert!(read("0:00 One\nTwo").starts_with("line 2: a time and a title"));
        assert!(read("0:10 One\n0:10 Two").starts_with("line 2: the chapter must begin after"));
        assert!(read("1:40 One").starts_with("line 1: the chapter begins after the video's end"));
        assert!(read("").starts_with("the file has no cue"));
    }
}
