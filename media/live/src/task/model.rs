//! The requests, answers and events of tasks on live streams.

use std::collections::BTreeMap;

use media_model::{
    Fault,
    inspection::{Finding, InspectionReport},
    location::{MediaOutput, ObjectPath},
    passage::Passage,
    review::{ScoredLabel, Verdict},
    step::Watermark,
    task::{FileNames, TaskCallback, TaskState},
    unit::{Seconds, Timestamp},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// A request for a task on a live stream: any of `inspect`, `record`, `snapshots`, `watermark`,
/// `captions`, `split`, `highlights` and `review`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct NewLiveTask {
    /// A stream of another server, by RTMP, RTSP, FLV or HLS; absent: the cluster's own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// Looks for faults.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inspect: Option<LiveInspect>,
    /// Records it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record: Option<LiveRecord>,
    /// Takes images of it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshots: Option<LiveSnapshots>,
    /// Publishes it again with watermarks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub watermark: Option<LiveWatermark>,
    /// Writes its speech down.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub captions: Option<LiveCaptions>,
    /// Divides each piece of it into parts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub split: Option<LiveStep>,
    /// Finds the highlights of each piece of it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub highlights: Option<LiveStep>,
    /// How long those pieces are, from 10 s to 1 h; absent: 5 min.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub piece_duration: Option<Seconds>,
    /// Shows snapshots of it to the operator's classifier.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub review: Option<LiveReview>,
    /// How long it waits for the stream to begin; absent: 60 s, or three tries of a URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub start_within: Option<Seconds>,
    /// How long it waits for the stream to come back; absent: as the recording says, or not at
    /// all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resume_within: Option<Seconds>,
    /// Gets every fault, file, snapshot and caption, and the end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub callback: Option<TaskCallback>,
    /// Up to 1000 characters, repeated in events.
    pub context: String,
    /// Up to 8 short texts by name, repeated in events.
    pub labels: BTreeMap<String, String>,
}

/// The inspection of a live stream.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LiveInspect {
    /// The number of an `inspect` template.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub template: Option<u32>,
    /// Those of `Inspect`; they override the template's.
    pub parameters: Map<String, Value>,
}

/// The recording of a live stream.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LiveRecord {
    /// The number of a `record` template.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub template: Option<u32>,
    /// Those of `Record`; they override the template's.
    pub parameters: Map<String, Value>,
    /// Absent: the library.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub output: Option<MediaOutput>,
    /// Of exported files; absent: `{taskId}/{rand}/{streamId}_record_{definition}.{format}`.
    pub names: FileNames,
}

/// Snapshots of a live stream.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LiveSnapshots {
    /// The number of a `snapshots` template.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub template: Option<u32>,
    /// Those of `Snapshots` without `at`; they override the template's. `interval` is from 1 s to
    /// 1 h; absent: 10 s.
    pub parameters: Map<String, Value>,
    /// Absent: the library.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub output: Option<MediaOutput>,
    /// Of exported images; absent: `{taskId}/{streamId}_snapshot_{number}.{format}`. Without
    /// `{number}` each replaces the last.
    pub names: FileNames,
}

/// A copy of a live stream with watermarks or captions.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LiveWatermark {
    /// From 1 to 10, without `start` and `end`. With `captions.burnIn` there may be none.
    pub watermarks: Vec<Watermark>,
    /// The copy's name; absent: the stream's, with `-watermarked`, or without watermarks with
    /// `-captioned`.
    pub stream: String,
    /// The cap on its video; absent: by its size, 2763 at 720p.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bitrate_kbps: Option<u32>,
}

/// Captions of a live stream.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LiveCaptions {
    /// The number of a `subtitles` template.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub template: Option<u32>,
    /// `language`, `vocabulary` and `translate` of `Transcribe`; they override the template's.
    pub parameters: Map<String, Value>,
    /// Also draws them into a copy of the stream, which `watermark` describes. It needs `language`
    /// or `translate`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub burn_in: bool,
}

/// The step `split` or `highlights`, for each piece of a live stream.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LiveStep {
    /// The number of a template of the step.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub template: Option<u32>,
    /// Those of the step; they override the template's.
    pub parameters: Map<String, Value>,
    /// Absent: the library.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub output: Option<MediaOutput>,
    /// Of exported files. A pattern needs `{inputName}`, `{taskId}` or `{rand}`, which tell pieces
    /// apart.
    pub names: FileNames,
}

/// The review of a live stream.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LiveReview {
    /// The number of a `review` template.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub template: Option<u32>,
    /// Those of `Review`; they override the template's. `interval` is from 1 s to 1 h; absent:
    /// 10 s.
    pub parameters: Map<String, Value>,
}

/// A task on a live stream.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LiveTask {
    /// Begins with `LT_`.
    pub id: String,
    /// The stream's name.
    pub stream: String,
    /// The URL that it reads, without its secrets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// `waiting` for a node or the stream; `done` at the stream's end, or when it is ended.
    pub state: TaskState,
    /// With the template's parameters.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inspect: Option<LiveInspect>,
    /// With the template's parameters.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record: Option<LiveRecord>,
    /// With the template's parameters.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshots: Option<LiveSnapshots>,
    /// With its templates' parameters, and its stream's name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub watermark: Option<LiveWatermark>,
    /// With the template's parameters.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub captions: Option<LiveCaptions>,
    /// With the template's parameters.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub split: Option<LiveStep>,
    /// With the template's parameters.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub highlights: Option<LiveStep>,
    /// How long the pieces are on which those two work.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub piece_duration: Option<Seconds>,
    /// With the template's parameters.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub review: Option<LiveReview>,
    /// The caller's text.
    pub context: String,
    /// The caller's labels.
    pub labels: BTreeMap<String, String>,
    /// Where it runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<u64>,
    /// The latest findings, in seconds since `createdAt`, and the score so far.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub report: Option<InspectionReport>,
    /// The latest files of the recording.
    pub files: Vec<LiveFile>,
    /// The newest snapshot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_snapshot: Option<LiveSnapshot>,
    /// The latest captions, and what was missed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transcript: Option<LiveTranscript>,
    /// The latest pieces that were split or searched for highlights.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub pieces: Vec<LivePiece>,
    /// What the classifier has said.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reviewed: Option<LiveReviewState>,
    /// Why its results may have repetitions or gaps.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// Why it failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<Fault>,
    /// When it was asked for.
    pub created_at: Timestamp,
    /// When it ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub finished_at: Option<Timestamp>,
}

/// A finished file of a recording.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LiveFile {
    /// In the library: its asset. A file whose export failed stays there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asset: Option<String>,
    /// Exported: the MP4 or the playlist.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub object: Option<ObjectPath>,
    /// The size of what was recorded.
    pub bytes: u64,
    /// How long it plays.
    pub duration: Seconds,
    /// When its first frame arrived.
    pub started_at: Timestamp,
    /// `startedAt` and its duration.
    pub finished_at: Timestamp,
    /// Why its export failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<Fault>,
}

/// A stored snapshot.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LiveSnapshot {
    /// How many the task took before it.
    pub number: u64,
    /// In the library: its asset.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asset: Option<String>,
    /// In the library: its file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// Exported: the image.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub object: Option<ObjectPath>,
    /// Exported: whether it has replaced an older file.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_replaced: bool,
    /// Its size.
    pub bytes: u64,
    /// When its frame arrived.
    pub taken_at: Timestamp,
}

/// What a task has written down.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LiveTranscript {
    /// The latest 40, oldest first.
    pub captions: Vec<LiveCaption>,
    /// The speech that has no captions, because the engine was too slow or failed.
    pub lost: Seconds,
    /// The last failure of engine or decoder, until there are captions again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<Fault>,
}

/// A few words of a live stream. They are never corrected.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LiveCaption {
    /// How many the task made before it.
    pub number: u64,
    /// When the words began, since the task's `createdAt`.
    pub start: Seconds,
    /// From 1 to 7 s later.
    pub end: Seconds,
    /// `start` as a date.
    pub at: Timestamp,
    /// As a BCP 47 tag; `und`: unknown.
    pub language: String,
    /// Plain text that fits two lines of 42 characters.
    pub text: String,
}

/// A piece of a live stream, on which a task of the library works.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LivePiece {
    /// The id of that task.
    pub task: String,
    /// Its asset, which is deleted when it is of no more use, and after three days at the latest.
    pub asset: String,
    /// When it begins, since the live task's `createdAt`.
    pub start: Seconds,
    /// `start` as a date.
    pub started_at: Timestamp,
    /// How long it plays.
    pub duration: Seconds,
    /// That of its task.
    pub state: TaskState,
    /// Why a step failed, or was given up.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<Fault>,
}

/// The body of the event `live_task_passages`. Times of passages count from the piece's start.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LivePassages {
    /// The live task's id.
    pub task: String,
    /// The stream's name.
    pub stream: String,
    /// The caller's text.
    pub context: String,
    /// The caller's labels.
    pub labels: BTreeMap<String, String>,
    /// Where they were found.
    pub piece: LivePiece,
    /// What `split` found.
    pub parts: Vec<Passage>,
    /// What `highlights` found.
    pub highlights: Vec<Passage>,
    /// The video that joins those highlights.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reel: Option<Passage>,
    /// Whether texts or passages were left out for lack of room.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub abridged: bool,
}

/// The passages of the pieces that a task lists.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LivePassageList {
    /// Oldest first.
    pub pieces: Vec<LivePassages>,
}

/// What the classifier has said of a live stream.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LiveReviewState {
    /// The most severe so far; absent: there has been none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verdict: Option<Verdict>,
    /// What first led to that, unless it is `pass`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub offence: Option<ScoredLabel>,
    /// The verdict on the newest snapshot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub latest: Option<Verdict>,
    /// The assets that hold offending snapshots: up to 20, and that of a block.
    pub evidence: Vec<String>,
    /// The snapshots that got a verdict. While nothing changes, this is saved once a minute.
    pub snapshots: u64,
    /// Those that got none.
    pub failures: u64,
    /// Why the newest got none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<Fault>,
}

/// The body of the event `live_task_review`. It has a `verdict` or a `fault`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct LiveReviewed {
    /// The task's id.
    pub task: String,
    /// The stream's name.
    pub stream: String,
    /// The caller's text.
    pub context: String,
    /// The caller's labels.
    pub labels: BTreeMap<String, String>,
    /// When the snapshot's frame was live.
    pub at: Timestamp,
    /// The verdict on it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verdict: Option<Verdict>,
    /// What led to that, unless it is `pass`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub offence: Option<ScoredLabel>,
    /// The classifier's labels, the highest score first.
    pub scores: Vec<ScoredLabel>,
    /// The asset that holds an offending snapshot. Viewers do not get it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub evidence: Option<String>,
    /// Why the stream is not being reviewed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<Fault>,
}

/// The body of the event `live_task_captions`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LiveCaptioned {
    /// The task's id.
    pub task: String,
    /// The stream's name.
    pub stream: String,
    /// The caller's text.
    pub context: String,
    /// The caller's labels.
    pub labels: BTreeMap<String, String>,
    /// In order.
    pub captions: Vec<LiveCaption>,
}

/// The body of the event `live_task_snapshot`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LiveSnapshotTaken {
    /// The task's id.
    pub task: String,
    /// The stream's name.
    pub stream: String,
    /// The caller's text.
    pub context: String,
    /// The caller's labels.
    pub labels: BTreeMap<String, String>,
    /// The snapshot.
    pub image: LiveSnapshot,
}

/// The body of the event `inspection_fault`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LiveFinding {
    /// The task's id.
    pub task: String,
    /// The stream's name.
    pub stream: String,
    /// The caller's text.
    pub context: String,
    /// The caller's labels.
    pub labels: BTreeMap<String, String>,
    /// When the fault began.
    pub at: Timestamp,
    /// Without an end while the fault lasts.
    pub finding: Finding,
}

/// The body of the event `live_task_recorded`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LiveRecorded {
    /// The task's id.
    pub task: String,
    /// The stream's name.
    pub stream: String,
    /// The caller's text.
    pub context: String,
    /// The caller's labels.
    pub labels: BTreeMap<String, String>,
    /// The file.
    pub file: LiveFile,
}

/// Tasks on a live stream, newest first.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LiveTaskList {
    /// Those that run, and those that ended lately.
    pub tasks: Vec<LiveTask>,
}
