//! The steps of a task that FFmpeg does: probing, transcoding, images, edits, inspection and
//! review.
//!
//! A step plans its commands without I/O, runs them in a [`media_sandbox::Workspace`], and names
//! the results. It knows nothing of tasks or storage. No text of a user becomes part of a command:
//! texts are in files, and files have names of ours.
//!
//! Codemap: `input` what a file holds and how it is opened; `check` parameters; `plan` commands;
//! `export` names and playlists; `step` the I/O of each kind; `presets`; `work` what a step gets
//! and gives; `number` rounding. Two steps judge a video and change nothing: [`inspect`] its
//! quality, also that of a live stream, and [`review`] its content, by the operator's classifier.

mod check;
mod export;
mod input;
pub mod inspect;
mod number;
mod plan;
mod presets;
pub mod review;
mod step;
mod work;

pub use self::{
    check::{check, check_watermark},
    export::{ExportNames, reference},
    input::{Source, probe},
    plan::decoding::Decoding,
    presets::presets,
    step::{
        CAPTION_COLUMNS, CAPTION_FILES, DubSpeech, SLATE_AUDIO, SLATE_FPS, SLATE_VIDEO,
        cover_of_renditions, export_info, inputs, run, slate, watermark_live, write_dub,
    },
    work::{Cut, MadeFile, StepOutcome, StepWork, of_field},
};
