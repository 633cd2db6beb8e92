//! Cues, and the WebVTT that is written of them.

use crate::subtitles::SubtitleError;

/// The latest time, in milliseconds: what [`milliseconds`] reads.
pub(crate) const TIME_MS_MAX: u64 = 65_535 * 3_600_000;
pub(crate) const ENDS_EARLY: &str = "the cue ends before it begins";

/// A text and its times.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Cue {
    /// Empty: none.
    pub(crate) id: String,
    pub(crate) start_ms: u64,
    pub(crate) end_ms: u64,
    /// Of WebVTT, such as `line:0`.
    pub(crate) settings: String,
    /// In WebVTT's markup. It may have blank lines, which are not written.
    pub(crate) text: String,
}

/// What stands between two blank lines of WebVTT.
#[derive(Clone, Debug)]
pub(crate) enum Block {
    /// The header, a note, a style sheet or a region, each line with its end.
    Verbatim(String),
    Cue(Cue),
}

/// The styles that WebVTT has tags for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Style {
    pub(crate) is_bold: bool,
    pub(crate) is_italic: bool,
    pub(crate) is_underlined: bool,
}

impl Style {
    /// Escaped text within the tags of this style.
    pub(crate) fn apply(self, text: &str) -> String {
        let tags = [(self.is_underlined, 'u'), (self.is_italic, 'i'), (self.is_bold, 'b')];
        let wanted = tags.into_iter().filter(|(is_on, _)| *is_on && !text.trim().is_empty());
        wanted.fold(text.to_owned(), |inner, (_, tag)| format!("<{tag}>{inner}</{tag}>"))
    }
}

/// A file of these cues, in the order that WebVTT demands. Of equal cues, which scripts layer for
/// effects, one stays.
pub(crate) fn sorted(mut cues: Vec<Cue>) -> Vec<Block> {
    cues.sort_by_key(|cue| cue.start_ms);
    cues.dedup();
    let header = Block::Verbatim("WEBVTT\n".into());
    [header].into_iter().chain(cues.into_iter().map(Block::Cue)).collect()
}

/// The file, if it has a cue.
pub(crate) fn write(blocks: &[Block]) -> Result<String, SubtitleError> {
    if !blocks.iter().any(|block| matches!(block, Block::Cue(_))) {
        return Err(SubtitleError::NoCue);
    }

    let texts = blocks.iter().map(|block| match block {
        Block::Verbatim(text) => text.clone(),
        Block::Cue(Cue { id, start_ms, end_ms, settings, text }) => {
            let timing = format!("{} --> {} {settings}", clock(*start_ms), clock(*end_ms));
            let lines = [id.as_str(), &timing].into_iter().chain(text.split(['\n', '\r']));
            // A blank line would end the cue.
            let lines = lines.map(str::trim).filter(|line| !line.is_empty());
            lines.flat_map(|line| [line, "\n"]).collect()
        }
    });
    Ok(texts.collect::<Vec<String>>().join("\n"))
}

/// Reads a time such as `1:02:03,5` or `02:03.500`. One before 0, which shifting leaves with a
/// minus sign in any of its fields, is 0.
pub(crate) fn milliseconds(time: &str) -> Option<u64> {
    let unsigned = time.trim().replace('-', "");
    let (whole, fraction) = unsigned.split_once([',', '.']).unwrap_or((&unsigned, "0"));
    let numbers = whole.split(':').map(|part| part.parse::<u16>().ok().map(u64::from));
    let (hours, minutes, seconds) = match numbers.collect::<Option<Vec<u64>>>()?[..] {
        [minutes, seconds] => (0, minutes, seconds),
        [hours, minutes, seconds] => (hours, minutes, seconds),
        _ => return None,
    };
    // Programs that round 999.5 ms up write `,1000`, which FFmpeg reads as a second too. Other
    // long fractions are microseconds or the like.
    let digits = if fraction == "1000" { 4 } else { 3 };
    let fraction: u64 = format!("{fraction:0<3}").get(..digits)?.parse().ok()?;

    let total = ((hours * 60 + minutes) * 60 + seconds) * 1_000 + fraction;
    (minutes < 60 && seconds < 60).then_some(if time.contains('-') { 0 } else { total })
}

fn clock(ms: u64) -> String {
    let seconds = ms / 1_000;
    format!("{:02}:{:02}:{:02}.{:03}", seconds / 3_600, seconds / 60 % 60, seconds % 60, ms % 1_000)
}
