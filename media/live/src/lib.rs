//! What the media services do with live streams.
//!
//! Codemap: `tasks` creates and runs the tasks on a stream, which read it through `input`. Each job
//! of a task is a module: `captions`, `inspection`, `recording`, `review`, `snapshots` and
//! `watermark`. Two services need no task: [`recorded_assets`] takes the recordings of streams into
//! the library, and [`failover`] keeps streams on air with a backup encoder or a slate. `audience`
//! counts likes and chat messages for both kinds of recording.

mod audience;
mod captions;
pub mod failover;
mod input;
mod inspection;
pub mod recorded_assets;
mod recording;
mod review;
mod snapshots;
mod tasks;
mod watermark;

pub use self::{
    audience::{Audience, Reactions},
    review::{StreamReviewConfig, StreamReviews},
    tasks::{
        model::{
            LiveCaption, LiveCaptioned, LiveCaptions, LiveFile, LiveFinding, LiveInspect,
            LivePassageList, LivePassages, LivePiece, LiveRecord, LiveRecorded, LiveReview,
            LiveReviewState, LiveReviewed, LiveSnapshot, LiveSnapshotTaken, LiveSnapshots,
            LiveStep, LiveTask, LiveTaskList, LiveTranscript, LiveWatermark, NewLiveTask,
        },
        request::name_of,
        service::{LiveTasks, Parts},
    },
};

/// What the ids of tasks on live streams begin with.
pub const ID_PREFIX: &str = "LT";
