//! Tasks on live streams: inspection, recording, snapshots, watermarks, captions, splitting,
//! highlights and review of the cluster's streams, or of those at a URL.
//!
//! A task is a job, so any node runs it and another takes it over.
//!
//! Codemap: `model` requests, answers and events; `rest`; `service` creates, lists and ends tasks;
//! `request` checks a new one; `job` what the log holds; `attempt` runs a task; `source` opens its
//! stream; `fragments` and `feed` give it to the workers of `inspection` and `watermark`; `sampler`
//! chooses the frames of `snapshots`; `images` fetches those of watermarks; `recording` writes
//! files, which `delivery` stores and exports under the `names` asked for; `captions` writes the
//! speech down and serves it, and `transcript` keeps the latest; `journal` saves and announces;
//! `passages` has recorded pieces split and searched for highlights; `review` asks the classifier,
//! and `withholding` blocks recordings; `audience` counts likes and chat messages for them.
//! [`recorded_assets`] takes the recordings of streams into the library, and [`failover`] keeps
//! streams on air when their encoders fail.

mod attempt;
mod audience;
mod captions;
mod delivery;
pub mod failover;
mod feed;
mod fragments;
mod images;
mod inspection;
mod job;
mod journal;
mod model;
mod names;
mod node;
mod passages;
pub mod recorded_assets;
mod recording;
mod request;
mod rest;
mod review;
mod sampler;
mod service;
mod snapshots;
mod source;
mod transcript;
mod watermark;
mod withholding;

pub use self::{
    audience::{Audience, Reactions},
    model::{
        LiveCaption, LiveCaptioned, LiveCaptions, LiveFile, LiveFinding, LiveInspect,
        LivePassageList, LivePassages, LivePiece, LiveRecord, LiveRecorded, LiveReview,
        LiveReviewState, LiveReviewed, LiveSnapshot, LiveSnapshotTaken, LiveSnapshots, LiveStep,
        LiveTask, LiveTaskList, LiveTranscript, LiveWatermark, NewLiveTask,
    },
    request::name_of,
    review::{StreamReviewConfig, StreamReviews},
    service::{LiveTasks, Parts},
};

/// What the ids of tasks on live streams begin with.
pub const ID_PREFIX: &str = "LT";
