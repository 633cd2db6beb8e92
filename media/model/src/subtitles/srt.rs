//! SRT and WebVTT, which share their structure.
//!
//! Files have blank lines within cues and none between them, so a cue ends where the next begins.

use crate::subtitles::{
    SubtitleError, SubtitleFormat,
    cue::{self, Block, Cue, ENDS_EARLY, milliseconds},
    markup,
    warnings::{Omission, Warnings},
};

const ARROW: &str = "-->";
const TIMES_EXPECTED: &str = "times such as 00:01:02.500 --> 00:01:04.000 are expected";
/// Begins a header line of WebVTT in HLS (RFC 8216, section 3.5).
const TIMESTAMP_MAP: &str = "X-TIMESTAMP-MAP";
/// The first words of WebVTT's blocks that are no cues.
const KEYWORDS: [&str; 3] = ["NOTE", "STYLE", "REGION"];

/// A line that is not blank.
#[derive(Clone, Copy)]
struct Line<'a> {
    /// Counted from 1.
    number: usize,
    text: &'a str,
    /// Whether it is the first, or follows a blank line.
    begins_block: bool,
    /// Whether that blank line has spaces. In WebVTT, such a line does not end a cue.
    follows_spaces: bool,
}

/// The blocks that were read so far. Their cues still have the file's markup.
struct Reader<'a> {
    format: SubtitleFormat,
    blocks: Vec<Block>,
    /// The line before the timing that comes next.
    id: String,
    /// The number of the last cue, if it has one.
    cue_number: Option<u64>,
    /// The line of each cue's timing.
    cue_lines: Vec<usize>,
    warnings: &'a mut Warnings,
}

/// The blocks of a file in one of the two formats.
pub(crate) fn read(
    text: &str,
    format: SubtitleFormat,
    warnings: &mut Warnings,
) -> Result<Vec<Block>, SubtitleError> {
    let lines = lines(text);
    if !lines.iter().any(|line| line.text.contains(ARROW) || has_two_clocks(line.text)) {
        return Err(SubtitleError::NoCue);
    }

    let mut reader = Reader {
        format,
        blocks: Vec::new(),
        id: String::new(),
        cue_number: None,
        cue_lines: Vec::new(),
        warnings,
    };
    for (index, line) in lines.iter().enumerate() {
        let previous = index.checked_sub(1).and_then(|index| lines.get(index));
        reader
            .read_line(previous, line, lines.get(index + 1))
            .map_err(|(line, cause)| SubtitleError::Syntax { line, cause })?;
    }

    reader.convert_markup();
    if format == SubtitleFormat::WebVtt {
        return Ok(reader.blocks);
    }
    let cues = reader.blocks.into_iter().filter_map(|block| match block {
        Block::Cue(cue) => Some(cue),
        Block::Verbatim(_) => None,
    });
    Ok(cue::sorted(cues.collect()))
}

impl Reader<'_> {
    /// The error has the number of a line, and the cause.
    fn read_line(
        &mut self,
        previous: Option<&Line<'_>>,
        line: &Line<'_>,
        next: Option<&Line<'_>>,
    ) -> Result<(), (usize, &'static str)> {
        let is_webvtt = self.format == SubtitleFormat::WebVtt;
        if is_webvtt && previous.is_none() {
            // Browsers refuse a file whose signature runs into other text.
            let title = line.text.trim_start_matches("WEBVTT").trim_start();
            self.blocks
                .push(Block::Verbatim(format!("WEBVTT {title}").trim_end().to_owned() + "\n"));
        } else if is_webvtt && self.blocks.len() == 1 && line.text.starts_with(TIMESTAMP_MAP) {
            // It ties the cues to the clock of another stream, and HLS players would shift them.
        } else if is_timing(line.text) {
            self.begin_cue(line.text).map_err(|cause| (line.number, cause))?;
            self.cue_lines.push(line.number);
        } else if is_damaged_timing(previous, line) {
            return Err((line.number, TIMES_EXPECTED));
        } else if next.is_some_and(|next| is_timing(next.text) && self.is_id(line, next)) {
            if !is_webvtt && line.text.contains(char::is_alphabetic) {
                self.warnings.note(Omission::Untimed, Some(line.number), line.text);
            }
            line.text.clone_into(&mut self.id);
        } else if let Some(next) = next.filter(|next| self.lacks_timing(line, next)) {
            return Err((next.number, TIMES_EXPECTED));
        } else {
            let begins_note = is_webvtt && line.begins_block && begins_with_keyword(line.text);
            match self.blocks.last_mut() {
                Some(Block::Cue(cue)) if !begins_note => cue.text.extend([line.text, "\n"]),
                Some(Block::Verbatim(text)) if !line.begins_block => text.extend([line.text, "\n"]),
                Some(_) => {
                    if !begins_note {
                        self.warnings.note(Omission::Untimed, Some(line.number), line.text);
                    }
                    self.blocks.push(Block::Verbatim(format!("{}\n", line.text)));
                }
                None => return Err((line.number, "the text has no times before it")),
            }
        }
        Ok(())
    }

    /// A cue is converted whole, because a tag may be closed on another line.
    fn convert_markup(&mut self) {
        let cues = self.blocks.iter_mut().filter_map(|block| match block {
            Block::Cue(cue) => Some(cue),
            Block::Verbatim(_) => None,
        });
        for (cue, timing_line) in cues.zip(&self.cue_lines) {
            cue.text = markup::to_cue_text(&cue.text, self.format, &mut |lines_before, tag| {
                self.warnings.note(Omission::Tag, Some(timing_line + 1 + lines_before), tag);
            });
        }
    }

    fn begin_cue(&mut self, timing: &str) -> Result<(), &'static str> {
        let (start, rest) = timing.split_once(ARROW).ok_or(TIMES_EXPECTED)?;
        let (end, settings) = rest.trim().split_once([' ', '\t']).unwrap_or((rest, ""));
        let (start_ms, end_ms) =
            milliseconds(start).zip(milliseconds(end)).ok_or(TIMES_EXPECTED)?;
        if end_ms < start_ms {
            return Err(ENDS_EARLY);
        }

        let mut cue = Cue { start_ms, end_ms, ..Cue::default() };
        let id = std::mem::take(&mut self.id);
        self.cue_number = id.parse().ok();
        // SRT has coordinates in the place of settings.
        if self.format == SubtitleFormat::WebVtt {
            cue.id = id;
            settings.trim().clone_into(&mut cue.settings);
        }
        self.blocks.push(Block::Cue(cue));
        Ok(())
    }

    /// Whether the line before a timing names its cue, and is not text of the cue before.
    fn is_id(&self, line: &Line<'_>, timing: &Line<'_>) -> bool {
        let is_adjacent = !timing.begins_block;
        if self.format == SubtitleFormat::WebVtt {
            let awaits_text =
                matches!(self.blocks.last(), Some(Block::Cue(cue)) if cue.text.is_empty());
            return is_adjacent && line.begins_block && !(awaits_text && line.follows_spaces);
        }
        let is_first = self.blocks.is_empty() && is_adjacent;
        is_first || (is_number(line.text) && (is_adjacent || line.begins_block))
    }

    /// Whether a block has the next cue's number, but text in the place of its times.
    fn lacks_timing(&self, line: &Line<'_>, next: &Line<'_>) -> bool {
        let expected = match self.cue_number {
            _ if self.blocks.is_empty() => is_number(line.text),
            Some(number) => line.text.parse().ok() == number.checked_add(1),
            None => false,
        };
        expected && line.begins_block && !next.begins_block
    }
}

fn lines(text: &str) -> Vec<Line<'_>> {
    let mut lines = Vec::new();
    let mut previous = "";
    for (number, raw) in (1..).zip(text.lines()) {
        // DOS ends a file with a control character, and some programs pad it with zeros.
        let text = raw.trim_matches(|c: char| c.is_whitespace() || c.is_control());
        if !text.is_empty() {
            let begins_block = lines.last().is_none_or(|last: &Line<'_>| last.number + 1 < number);
            let follows_spaces = begins_block && !previous.is_empty();
            lines.push(Line { number, text, begins_block, follows_spaces });
        }
        previous = raw;
    }
    lines
}

fn is_number(text: &str) -> bool {
    text.parse::<i64>().is_ok()
}

fn begins_with_keyword(text: &str) -> bool {
    text.split_whitespace().next().is_some_and(|word| KEYWORDS.contains(&word))
}

fn is_timing(text: &str) -> bool {
    text.split_once(ARROW).is_some_and(|(start, _)| {
        let start = start.trim_start_matches('-');
        start.starts_with(|c: char| c.is_ascii_digit()) && start.contains(':')
    })
}

/// Whether a line that is no timing was meant as one. As text it would be shown at wrong times.
fn is_damaged_timing(previous: Option<&Line<'_>>, line: &Line<'_>) -> bool {
    if line.begins_block {
        return has_two_clocks(line.text) && !begins_with_keyword(line.text);
    }
    previous.filter(|it| is_number(it.text)).is_some_and(|number| {
        has_two_clocks(line.text) || (number.begins_block && line.text.contains(ARROW))
    })
}

/// Whether a line begins with two times, whatever stands between them.
fn has_two_clocks(text: &str) -> bool {
    let is_colon = |letter: char| matches!(letter, ':' | '：');
    let start = || text.chars().take_while(|letter| !letter.is_alphabetic());
    let colons = start().filter(|letter| is_colon(*letter)).count();
    // A date with its time has as many digits.
    let separator = text.trim_start_matches('-').chars().find(|letter| !letter.is_ascii_digit());
    separator.is_some_and(is_colon)
        && colons >= 2
        && start().filter(char::is_ascii_digit).count() >= 14
}
