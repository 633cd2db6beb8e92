//! The parts and the highlights of a video: the steps `split` and `highlights`.
//!
//! `ffmpeg` decodes the picture at a small size, and the audio, into pipes. Of them, only a few
//! numbers a second are kept. Words come from [`Speech`](crate::Speech), and files are made by the
//! steps of `media_steps`. Times are milliseconds from the start of the input.
//!
//! Codemap: `split`, `highlights` the steps; `parameters` their checks and presets; `work` what
//! they get and give; `scan` the decoding; `thumbnail`, `picture`, `sound` what is measured;
//! `shots` where shots begin; `landmarks` cuts and pauses; `people` when anybody is seen; `parts`
//! limits of length; `signals` the scores of seconds; `selection` highlights and reels; `words`
//! transcripts and titles; `files` and `names` the results.

mod files;
mod highlights;
mod landmarks;
mod names;
mod number;
mod parameters;
mod parts;
mod people;
mod picture;
mod scan;
mod selection;
mod shots;
mod signals;
mod sound;
mod split;
#[cfg(test)]
mod tests;
mod thumbnail;
mod words;
mod work;

pub use self::{
    highlights::highlights,
    parameters::{check_highlights, check_split, presets},
    split::split,
    work::{MadePassage, MadeScenes, SceneWork},
};
