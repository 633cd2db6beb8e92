//! The engines that write down a batch of audio.

mod program;
mod server;

use std::ops::Range;

pub(crate) use self::{program::Whisper, server::Server};
use crate::cues::Segment;

/// The longest answer for a batch, with the tokens that some servers list.
const ANSWER_BYTES_MAX: usize = 8 << 20;

/// One batch for an engine.
#[derive(Debug)]
pub(crate) struct Request<'a> {
    pub(crate) wav: Vec<u8>,
    /// Whisper's code; `None`: the engine detects it.
    pub(crate) language: Option<&'static str>,
    /// Whether the text is to be English, whatever is spoken.
    pub(crate) translate: bool,
    pub(crate) prompt: &'a str,
    /// Whether it counts as speech, so that the engine may not write it off as music.
    pub(crate) is_clear_speech: bool,
    /// The part of the step's progress that it covers.
    pub(crate) share: Range<f64>,
}

/// What an engine heard.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Transcript {
    /// Whisper's code, if the engine names a language.
    pub(crate) language: Option<&'static str>,
    pub(crate) segments: Vec<Segment>,
}

impl Transcript {
    /// Whether it has words, and does not say when they were spoken.
    pub(crate) fn is_untimed(&self) -> bool {
        self.segments.iter().any(|it| it.time == Segment::UNTIMED && !it.text.trim().is_empty())
    }
}
