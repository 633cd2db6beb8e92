//! File name templates for recordings.

use std::fmt::Write as _;

pub use proto::recorded_file::is_name;
use proto::recorded_file::is_name_byte;

use crate::{mp4::Tracks, utc::Utc};

/// Names by default: `show_20261217-055737_20261217-072737.mp4`.
pub const TEMPLATE: &str = "{streamId}_{startTime}_{endTime}";
/// What the name of a file ends with while it is written.
pub const PARTIAL_SUFFIX: &str = ".part";
/// Stands for the end in the name of a file that has none yet.
pub(super) const END: &str = "{endTime}";
/// Longest value that is put into a name, in bytes.
const VALUE_BYTES_MAX: usize = 64;
/// Longest name of a stream, in bytes. It is not cut, because it tells whose a file is.
const STREAM_BYTES_MAX: usize = 128;
/// Longest name, in bytes: file systems take 255.
const NAME_BYTES_MAX: usize = 230;
/// Longest template, in bytes.
const TEMPLATE_BYTES_MAX: usize = 128;

/// A pattern for names, with variables in braces.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Template {
    pieces: Vec<Piece>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Piece {
    Text(String),
    InputName,
    InputFormat,
    Format,
    Definition,
    Number,
    TaskId,
    StreamId,
    Rand,
    StartTime,
    EndTime,
}

/// What a recording puts into its names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Naming {
    /// The pattern.
    pub template: Template,
    /// `{inputName}`: the input's display name, such as the room.
    pub input_name: String,
    /// `{streamId}`: the stream's name.
    pub stream: String,
    /// `{taskId}`: what it is recorded for, such as an egress.
    pub task: String,
    /// `{rand}`: drawn once for the recording.
    pub rand: String,
}

/// Why a template cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NameError {
    /// An unknown variable, or a brace too many.
    #[error(
        "file name templates support {{inputName}} {{inputFormat}} {{format}} {{definition}} {{number}} {{taskId}} {{streamId}} {{rand}} {{startTime}} {{endTime}}"
    )]
    Variable,
    /// A character that not every system has in names.
    #[error("file names may contain only letters, digits, _, - and .")]
    Character,
    /// Nothing, or too much.
    #[error("a file name template must have 1 to 128 bytes")]
    Length,
}

impl Template {
    /// Reads a pattern.
    ///
    /// # Errors
    /// See [`NameError`].
    pub fn parse(template: &str) -> Result<Self, NameError> {
        if template.is_empty() || template.len() > TEMPLATE_BYTES_MAX {
            return Err(NameError::Length);
        }
        let (mut pieces, mut rest) = (Vec::new(), template);
        while !rest.is_empty() {
            let (text, after) = rest.split_once('{').unwrap_or((rest, ""));
            if !text.bytes().all(is_name_byte) {
                return Err(NameError::Character);
            }
            if !text.is_empty() {
                pieces.push(Piece::Text(text.to_owned()));
            }
            if text.len() == rest.len() {
                break;
            }
            let (variable, after) = after.split_once('}').ok_or(NameError::Variable)?;
            pieces.push(match variable {
                "inputName" => Piece::InputName,
                "inputFormat" => Piece::InputFormat,
                "format" => Piece::Format,
                "definition" => Piece::Definition,
                "number" => Piece::Number,
                "taskId" => Piece::TaskId,
                "streamId" => Piece::StreamId,
                "rand" => Piece::Rand,
                "startTime" => Piece::StartTime,
                "endTime" => Piece::EndTime,
                _ => return Err(NameError::Variable),
            });
            rest = after;
        }
        Ok(Self { pieces })
    }
}

impl Default for Template {
    /// [`TEMPLATE`].
    fn default() -> Self {
        let text = |text: &str| Piece::Text(text.to_owned());
        Self {
            pieces: vec![Piece::StreamId, text("_"), Piece::StartTime, text("_"), Piece::EndTime],
        }
    }
}

/// What is in a file, as its name says it.
#[derive(Clone, Copy, Debug)]
pub(super) struct FileMedia<'a> {
    /// `{format}`: what the name ends with.
    pub(super) format: &'a str,
    /// `{inputFormat}`: the video codec, or the audio codec without video.
    pub(super) codec: &'a str,
    /// `{definition}`: the video height, as in `720p`; 0 without video.
    pub(super) height: u32,
}

impl<'a> FileMedia<'a> {
    pub(super) fn of(tracks: &'a Tracks) -> Self {
        let codec = match (&tracks.video, &tracks.audio) {
            (Some(video), _) => video.codec.name(),
            (None, Some(audio)) => audio.codec.name(),
            (None, None) => "",
        };
        let format = if tracks.video.is_some() { "mp4" } else { "m4a" };
        Self { format, codec, height: tracks.video.as_ref().map_or(0, |video| video.height) }
    }
}

impl Naming {
    /// The name of the `number`th file, which begins at `start_ms`, while it is written.
    pub(super) fn growing(&self, number: u32, start_ms: u64, inside: FileMedia<'_>) -> String {
        let (mut name, FileMedia { format, codec, height }) = (String::new(), inside);
        for piece in &self.template.pieces {
            match piece {
                Piece::Text(text) => name.push_str(text),
                Piece::InputName => push_plain(&mut name, &self.input_name, VALUE_BYTES_MAX),
                Piece::InputFormat => name.push_str(codec),
                Piece::Format => name.push_str(format),
                Piece::Definition => {
                    let _ = write!(name, "{height}p");
                }
                Piece::TaskId => push_plain(&mut name, &self.task, VALUE_BYTES_MAX),
                Piece::Number => {
                    let _ = write!(name, "{number}");
                }
                Piece::StreamId => push_plain(&mut name, &self.stream, STREAM_BYTES_MAX),
                Piece::Rand => push_plain(&mut name, &self.rand, VALUE_BYTES_MAX),
                Piece::StartTime => name.push_str(&Utc::from_unix_ms(start_ms).compact()),
                Piece::EndTime => name.push_str(END),
            }
        }
        // Hidden files never count as recordings.
        if name.is_empty() || name.starts_with('.') {
            name.insert(0, '_');
        }
        name.truncate(NAME_BYTES_MAX - format.len() - PARTIAL_SUFFIX.len() - 1);
        // Half of a variable would never become a time, and the file no recording.
        let half = name.rfind('{').filter(|from| name.rfind('}').is_none_or(|to| to < *from));
        name.truncate(half.unwrap_or(name.len()));
        format!("{name}.{format}{PARTIAL_SUFFIX}")
    }
}

/// What a growing file is called once it has ended; `None`: it is not a growing file's name.
#[must_use]
pub fn finished(growing: &str, end_ms: u64) -> Option<String> {
    let name = growing.strip_suffix(PARTIAL_SUFFIX)?;
    Some(name.replace(END, &Utc::from_unix_ms(end_ms).compact())).filter(|name| is_name(name))
}

/// When a file of this stream began, as its name says it; `None`: it is another stream's, or is not
/// called as [`TEMPLATE`] says.
#[must_use]
pub fn started<'a>(stream: &str, name: &'a str) -> Option<&'a str> {
    let is_time = |text: &str| {
        text.len() == 15
            && text.bytes().enumerate().all(|(at, byte)| match at {
                8 => byte == b'-',
                _ => byte.is_ascii_digit(),
            })
    };
    let rest = name.strip_prefix(stream)?.strip_prefix('_')?;
    let (start, rest) = rest.split_once('_')?;
    let (end, _) = rest.strip_suffix(PARTIAL_SUFFIX).unwrap_or(rest).rsplit_once('.')?;
    // Of two that ended in the same second one is called `..-2`.
    let is_end = end == END || end.get(..15).is_some_and(is_time);
    (is_time(start) && is_end && !end.contains('_')).then_some(start)
}

/// When a file that has [`started`] ended, as its name says it; `None`: it still grows.
pub(super) fn ended(name: &str) -> Option<&str> {
    let (_, end) = name.rsplit_once('_').filter(|_| !name.ends_with(PARTIAL_SUFFIX))?;
    end.get(..15)
}

fn push_plain(name: &mut String, value: &str, bytes_max: usize) {
    let plain = |c: char| if u8::try_from(c).is_ok_and(is_name_byte) { c } else { '_' };
    name.extend(value.chars().take(bytes_max).map(plain));
}
