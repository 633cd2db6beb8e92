//! Review of snapshots by a classifier that the operator chooses. No model is part of it.
//!
//! The classifier is an HTTP server that answers labels with scores, and the operator's rules turn
//! those into a verdict. What a verdict does to an asset is the library's matter.
//!
//! Invariant: an image passes only by an answer that has a label which a rule names. Everything
//! else is a fault.
//!
//! Codemap: `config`; `classifier` requests; `answer` reading what comes back; `verdict` rules and
//! findings; `step` sampling a video.

mod answer;
mod classifier;
mod config;
mod step;
#[cfg(test)]
mod tests;
mod verdict;

pub use self::{
    answer::{AnswerError, LABELS_MAX, read_answer},
    classifier::Classifier,
    config::{Config, NewAssets, Rule},
    step::{check, presets, run},
    verdict::Classification,
};
