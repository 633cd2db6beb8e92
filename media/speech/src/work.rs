//! What the steps on the words of a video work with.

use media_model::unit::Seconds;
use media_sandbox::Workspace;
use media_steps::{ExportNames, StepWork};

/// What the steps work with.
#[derive(Clone, Copy, Debug)]
pub struct TextWork<'a> {
    /// Where the results are.
    pub workspace: &'a Workspace,
    /// What is read.
    pub words: Words<'a>,
    /// `None`: the results are for the library.
    pub export: Option<&'a ExportNames>,
}

/// Where the words of a video are.
#[derive(Clone, Copy, Debug)]
pub enum Words<'a> {
    /// In the first audio stream of this source, or in its picture if the step says so.
    Spoken(&'a StepWork<'a>),
    /// In subtitles that exist.
    Written {
        /// The file.
        webvtt: &'a str,
        /// As a BCP 47 tag; empty: unknown.
        language: &'a str,
        /// Of the video; 0: unknown.
        duration: Seconds,
    },
}

impl<'a> TextWork<'a> {
    /// Work on the speech of a step's source.
    #[must_use]
    pub const fn spoken(work: &'a StepWork<'a>) -> Self {
        Self { workspace: work.workspace, words: Words::Spoken(work), export: work.export }
    }

    /// The progress once the words are there. Those that are written take no time.
    pub(crate) const fn progress_after(self, recognised: f64) -> f64 {
        match self.words {
            Words::Spoken(_) => recognised,
            Words::Written { .. } => 0.0,
        }
    }
}
