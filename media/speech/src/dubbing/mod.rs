//! Speaks subtitles into an audio track.
//!
//! ```text
//! cues --> sentences --engine--> clips --timing, tempo--> speech --ffmpeg--> M4A
//! ```
//!
//! The engine is a voice of Piper in a confined worker, or an HTTP server. It says each sentence
//! once, at its own pace, and knows no times. So all engines keep to the cues alike.
//!
//! Codemap: [`Dubbing`] the step; [`Config`]; `captions` what is not said; `sentences` joins cues;
//! `piper` and `server` the two engines; `clip` the samples of a sentence; `timing` when it begins
//! and how fast it is; `tempo` makes it faster; `track` puts all in a row.

mod captions;
mod clip;
mod config;
mod piper;
mod sentences;
mod server;
mod step;
mod tempo;
mod timing;
mod track;

pub use self::{
    config::Config,
    piper::{WORKERS, self_test},
    step::{DubWork, Dubbing, check},
};
