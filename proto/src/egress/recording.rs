//! Egress recording, thumbnail and passthrough settings.

use alloc::string::String;
use core::time::Duration;

use serde::{Deserialize, Serialize};

use crate::media::Source;

/// Longest pattern for the names of files, in bytes.
pub const NAMES_BYTES_MAX: usize = 128;
/// What stands in braces in such patterns.
pub const NAME_VARIABLES: [&str; 10] = [
    "inputName",
    "inputFormat",
    "format",
    "definition",
    "number",
    "taskId",
    "streamId",
    "rand",
    "startTime",
    "endTime",
];

/// How a stream is recorded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recording {
    /// Whether only the audio is kept.
    pub audio_only: bool,
    /// A new file begins after this long; 1 minute to 24 hours.
    pub file_for: Duration,
    /// What `{inputName}` stands for in names; at most 128 bytes.
    pub input_name: String,
    /// The pattern for names, see [`is_pattern`]; empty: as the node names them.
    pub names: String,
}

impl Default for Recording {
    /// Everything, in files of 90 minutes.
    fn default() -> Self {
        Self {
            audio_only: false,
            file_for: Duration::from_mins(90),
            input_name: String::new(),
            names: String::new(),
        }
    }
}

/// Periodic thumbnails of a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Screenshots {
    /// Time between them; 1 s to 1 hour.
    pub every: Duration,
}

/// Passthrough of one participant's tracks, without decoding or encoding.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PassthroughSource {
    /// The video source, or the audio source if audio only; `Unknown`: the camera.
    pub source: Source,
    /// Whether only this track is sent; otherwise video comes with its matching audio.
    pub alone: bool,
}

/// Whether files can be named like this: letters, digits, `_`, `-`, `.`, and [`NAME_VARIABLES`] in
/// braces.
#[must_use]
pub fn is_pattern(pattern: &str) -> bool {
    let is_plain = |text: &str| {
        text.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'.'))
    };
    let mut pieces = pattern.split('{');
    let fits = (1..=NAMES_BYTES_MAX).contains(&pattern.len());
    fits && pieces.next().is_some_and(is_plain)
        && pieces.all(|piece| {
            let parts = piece.split_once('}');
            parts.is_some_and(|(name, text)| NAME_VARIABLES.contains(&name) && is_plain(text))
        })
}
