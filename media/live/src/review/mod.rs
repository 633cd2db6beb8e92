//! The review of live streams by the operator's classifier.
//!
//! Codemap: `config`; `reviewing` has a task's snapshots classified, and bans the stream; `state`
//! what a task remembers of the answers, without I/O; `streams` finds the streams that lack their
//! configured task, and shows each stream's review.

mod config;
mod reviewing;
mod state;
mod streams;

pub(crate) use self::reviewing::Reviewing;
pub use self::{config::StreamReviewConfig, streams::StreamReviews};
