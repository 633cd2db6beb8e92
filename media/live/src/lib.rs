//! What the media services do with live streams.
//!
//! Codemap: `service` creates and runs the tasks on a stream. Each job that a task can do is a
//! module: `captions`, `inspection`, `recording`, `review`, `snapshots` and `watermark`. They share
//! `task`, and read the stream through `input`. Three services need no task: [`recorded_assets`]
//! takes the recordings of streams into the library, [`failover`] switches between the inputs of a
//! stream and its slate, and [`rerun`] plays assets as such an input. `audience` counts likes and
//! chat messages for both kinds of recording. `aired` takes withdrawn slates and reruns out of HLS.
//! [`renditions`] makes further qualities of a stream while they are watched.

mod aired;
mod audience;
mod captions;
pub mod failover;
mod input;
mod inspection;
pub mod recorded_assets;
mod recording;
pub mod renditions;
pub mod rerun;
mod review;
mod service;
mod snapshots;
mod task;
mod watermark;

pub use self::{
    audience::{Audience, Reactions},
    review::{StreamReviewConfig, StreamReviews},
    service::{LiveTasks, Parts, request::name_of},
    task::model::{
        LiveCaption, LiveCaptioned, LiveCaptions, LiveFile, LiveFinding, LiveInspect,
        LivePassageList, LivePassages, LivePiece, LiveRecord, LiveRecorded, LiveReview,
        LiveReviewState, LiveReviewed, LiveSnapshot, LiveSnapshotTaken, LiveSnapshots, LiveStep,
        LiveTask, LiveTaskList, LiveTranscript, LiveWatermark, NewLiveTask,
    },
};

/// What the ids of tasks on live streams begin with.
pub const ID_PREFIX: &str = "LT";
