//! Tasks on live streams: inspection, recording, snapshots, watermarks and captions of the
//! cluster's streams, or of those at a URL.
//!
//! A task is a job, so any node runs it and another takes it over.
//!
//! Codemap: `model` requests, answers and events; `rest`; `service` creates, lists and ends tasks;
//! `request` checks a new one; `job` what the log holds; `attempt` runs a task; `source` opens its
//! stream; `fragments` and `feed` give it to the workers of `inspection` and `watermark`; `sampler`
//! chooses the frames of `snapshots`; `images` fetches those of watermarks; `recording` writes
//! files, which `delivery` stores and exports under the `names` asked for; `captions` writes the
//! speech down and serves it, and `transcript` keeps the latest; `journal` saves and announces.
//! [`recorded_assets`] takes the recordings of streams into the library, and [`failover`] keeps
//! streams on air when their encoders fail.

mod attempt;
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
pub mod recorded_assets;
mod recording;
mod request;
mod rest;
mod sampler;
mod service;
mod snapshots;
mod source;
mod transcript;
mod watermark;

pub use self::{
    model::{
        LiveCaption, LiveCaptioned, LiveCaptions, LiveFile, LiveFinding, LiveInspect, LiveRecord,
        LiveRecorded, LiveSnapshot, LiveSnapshotTaken, LiveSnapshots, LiveTask, LiveTaskList,
        LiveTranscript, LiveWatermark, NewLiveTask,
    },
    request::name_of,
    service::LiveTasks,
};

/// What the ids of tasks on live streams begin with.
pub const ID_PREFIX: &str = "LT";
