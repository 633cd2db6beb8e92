//! Converts subtitle files, as people save them, to WebVTT. Pure.
//!
//! Invariant: text that a file shows is in a cue of the result, or a warning names it, or
//! the file is refused with the line that cannot be read.
//!
//! Codemap: `charset` bytes to text; `srt` SRT and WebVTT; `markup` their tags and entities; `ass`
//! ASS and SSA; `ttml` TTML; `cue` the result; `chapters`; `excerpts` cues for a video that was
//! cut; `warnings` what is left out.

mod ass;
mod chapters;
mod charset;
mod cue;
mod excerpts;
mod markup;
mod srt;
#[cfg(test)]
mod tests;
mod ttml;
mod warnings;

use self::warnings::{Omission, Warnings};
pub use self::{
    chapters::{CHAPTERS_MAX, to_chapters, write_chapters},
    charset::{EncodingHints, decode},
    excerpts::CueList,
};

/// An uploaded file as WebVTT.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConvertedTrack {
    /// The whole file.
    pub webvtt: String,
    /// The text of the upload that viewers do not get, in at most one sentence for each cause.
    pub warnings: Vec<String>,
}

/// The format of a subtitle file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SubtitleFormat {
    /// WebVTT.
    WebVtt,
    /// SubRip.
    Srt,
    /// Advanced SubStation Alpha, or its predecessor SSA.
    Ass,
    /// TTML, with its profiles DFXP, IMSC and EBU-TT.
    Ttml,
}

impl SubtitleFormat {
    /// The format of a decoded file. SRT has no signature, so it is what remains.
    #[must_use]
    pub fn of(text: &str) -> Self {
        let text = text.trim_start();
        let has_events = || text.lines().any(|line| line.trim().eq_ignore_ascii_case("[events]"));
        match text.chars().next() {
            _ if text.starts_with("WEBVTT") => Self::WebVtt,
            Some('<') => Self::Ttml,
            Some('[' | ';') if has_events() => Self::Ass,
            _ => Self::Srt,
        }
    }
}

/// Why a subtitle file is refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SubtitleError {
    /// It is empty, or in another format.
    #[error("the file has no cue; WebVTT, SRT, ASS or TTML is expected")]
    NoCue,
    /// The caller named a charset that the WHATWG Encoding Standard lacks.
    #[error("the charset is unknown; a name such as windows-1252 or gbk is expected")]
    UnknownCharset,
    /// Its bytes do not fit its encoding.
    #[error("line {line}: the text is not valid {encoding}")]
    Encoding {
        /// Counted from 1.
        line: usize,
        /// The encoding's name.
        encoding: &'static str,
    },
    /// It has more chapters than a player can show.
    #[error("the file has more than {CHAPTERS_MAX} chapters")]
    TooManyChapters,
    /// The chapter of this number, counted from 1, would never be reached.
    #[error("chapter {0} begins after the video's end")]
    ChapterAfterEnd(usize),
    /// A line cannot be read.
    #[error("line {line}: {cause}")]
    Syntax {
        /// Counted from 1.
        line: usize,
        /// What is wrong there.
        cause: &'static str,
    },
}

/// WebVTT from a file in any [`SubtitleFormat`] and encoding.
///
/// # Errors
/// The file cannot be decoded, has no cue, or has a line that cannot be read.
pub fn to_webvtt(file: &[u8], hints: EncodingHints<'_>) -> Result<String, SubtitleError> {
    to_subtitles(file, hints, None).map(|converted| converted.webvtt)
}

/// As [`to_webvtt`], with the warnings for a video that lasts `duration_ms`.
///
/// # Errors
/// As [`to_webvtt`].
pub fn to_subtitles(
    file: &[u8],
    hints: EncodingHints<'_>,
    duration_ms: Option<u64>,
) -> Result<ConvertedTrack, SubtitleError> {
    let mut warnings = Warnings::default();
    let blocks = read(&decode(file, hints)?, &mut warnings)?;

    for block in &blocks {
        if let cue::Block::Cue(cue) = block
            && cue.start_ms >= cue.end_ms.min(duration_ms.unwrap_or(u64::MAX))
            && !cue.text.trim().is_empty()
        {
            warnings.note(Omission::Unseen, None, &cue.text);
        }
    }
    Ok(ConvertedTrack { webvtt: cue::write(&blocks)?, warnings: warnings.into_sentences() })
}

fn read(text: &str, warnings: &mut Warnings) -> Result<Vec<cue::Block>, SubtitleError> {
    Ok(match SubtitleFormat::of(text) {
        format @ (SubtitleFormat::WebVtt | SubtitleFormat::Srt) => {
            srt::read(text, format, warnings)?
        }
        SubtitleFormat::Ass => cue::sorted(ass::read(text, warnings)?),
        SubtitleFormat::Ttml => cue::sorted(ttml::read(text)?),
    })
}
