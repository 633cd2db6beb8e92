//! How other crates decode an input, with the sizes and times that the steps here give it.

use std::ops::Range;

use media_model::{Fault, FaultKind};
use media_sandbox::Program;

use super::{
    command::FfmpegCommand,
    part::{Opened, Part, limit},
};
use crate::input::Source;

/// An `ffmpeg` command that decodes a stretch of an input, whose start becomes time 0.
///
/// Add [`Self::video`] or [`Self::audio`], then [`Self::output`], and repeat that for further
/// outputs. Filters and options must hold no text of a user.
#[derive(Debug)]
pub struct Decoding<'a> {
    part: Part<'a>,
    opened: Opened<'a>,
    command: FfmpegCommand,
}

impl<'a> Decoding<'a> {
    /// Of all of an input.
    #[must_use]
    pub fn whole(source: &'a Source) -> Self {
        Self::of(Part::whole(source))
    }

    pub(crate) fn of(part: Part<'a>) -> Self {
        let mut command = FfmpegCommand::default();
        let opened = part.open(&mut command, "");
        Self { part, opened, command }
    }

    /// Gives the current output the frames after these filters, which get them upright,
    /// deinterlaced and at the size of [`Source::video`]. Frames before the start have negative
    /// times, so begin with `fps=RATE:start_time=0` or `trim=start=0`.
    ///
    /// # Errors
    /// The input has no video.
    pub fn video(&mut self, filters: &str) -> Result<(), Fault> {
        let video = self.opened.video(self.part.source.require_video()?);
        self.command.map(video.then_if(!filters.is_empty(), filters));
        Ok(())
    }

    /// Gives the current output the default audio after these filters, which get it without gaps.
    ///
    /// # Errors
    /// The input has no audio.
    pub fn audio(&mut self, filters: &str) -> Result<(), Fault> {
        let missing = || Fault::new(FaultKind::NoAudio, "the input has no audio");
        let audio = self.opened.audio(self.part.source.audio().ok_or_else(missing)?.index);
        self.command.map(audio.then_if(!filters.is_empty(), filters));
        Ok(())
    }

    /// Ends the current output with options such as `-f rawvideo pipe:1`, which are split at
    /// spaces. The output stops where the stretch does.
    pub fn output(&mut self, options: &str) {
        self.command.output(format_args!("-t {:.6} {options}", limit(&self.part)));
    }

    /// The program, which covers this share of the step's progress.
    #[must_use]
    pub fn program(mut self, share: Range<f64>) -> Program {
        self.opened.keep_times(&mut self.command);
        self.command.program(self.part.seconds, share)
    }
}
