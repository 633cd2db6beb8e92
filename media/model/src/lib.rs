//! The types of the media library's API: assets, tasks, steps and their results. Also subtitle
//! files.
//!
//! Each is defined once: requests are read into it, rows store its JSON, workers act on it, and the
//! OpenAPI document is derived from it. Stored JSON outlives releases, so a field is never renamed
//! or removed, and a new one has a default.
//!
//! Codemap: [`json`] lenient reading; [`unit`](mod@unit) times, lengths and colours; [`asset`], and
//! each `file` of it; [`sources`] which results are outdated; [`info`] what a probe finds;
//! [`location`] inputs and outputs; [`step`] parameters of processing; [`task`]; [`inspection`];
//! [`summary`]; [`passage`] parts and highlights; [`review`]; [`language`] tags; [`live`] recording
//! templates; [`audience`] likes and chat; [`encryption`]; [`track`] subtitles and chapters;
//! [`timeline`] whose times a file has; [`findings`] of engines; [`publication`] whether viewers
//! get an asset; [`cue`] times and text in WebVTT; [`subtitles`] converts files to it; [`fault`].

pub mod asset;
pub mod audience;
pub mod cue;
pub mod encryption;
pub mod fault;
mod file;
pub mod findings;
pub mod info;
pub mod inspection;
pub mod json;
pub mod language;
pub mod live;
pub mod location;
pub mod passage;
pub mod publication;
pub mod review;
pub mod sources;
pub mod step;
pub mod subtitles;
pub mod summary;
pub mod task;
pub mod timeline;
pub mod track;
pub mod unit;

pub use self::{
    fault::{Fault, FaultKind},
    json::FieldError,
};
