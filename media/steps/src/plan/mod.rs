//! The commands of steps, from their parameters and what a probe found. Pure.
//!
//! Codemap: `command` arguments and the filter graph; `part` a stretch of an input; `frame` sizes,
//! and `framing` how one fits into another; `colour` matrices, HDR and transparency;
//! `picture` what is drawn on frames; `ass` styled text; `container`, `video` and `audio` how they
//! are written; `assembly` parts that become one file; `ladder` renditions; `stills`, `sprites` and
//! `cover` images; `faces` what follows or hides them; `erase` found logos and subtitles; `enhance`
//! and `sound` corrections, for which audio is read by `measure`; `audio_tracks` further languages;
//! `decoding` for other crates.

pub(crate) mod ass;
pub(crate) mod assembly;
pub(crate) mod audio;
pub(crate) mod audio_tracks;
pub(crate) mod colour;
pub(crate) mod command;
pub(crate) mod container;
pub(crate) mod cover;
pub(crate) mod decoding;
pub(crate) mod enhance;
pub(crate) mod erase;
pub(crate) mod faces;
pub(crate) mod frame;
pub(crate) mod framing;
pub(crate) mod ladder;
pub(crate) mod measure;
pub(crate) mod part;
pub(crate) mod picture;
pub(crate) mod sound;
pub(crate) mod sprites;
pub(crate) mod stills;
#[cfg(test)]
mod tests;
pub(crate) mod video;

use media_model::{Fault, FaultKind};

/// The fault of a parameter that does not fit the input.
pub(crate) fn unfit(field: &str, cause: impl std::fmt::Display) -> Fault {
    Fault::new(FaultKind::InvalidParameter, format_args!("{field}: {cause}"))
}
