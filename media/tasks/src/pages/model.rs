//! The types of the API. Their JSON is stored, so a field is never renamed or removed, and a new
//! one has a default.

use std::collections::BTreeMap;

use media_model::{
    Fault,
    asset::NewAsset,
    location::ObjectPath,
    task::{StepFile, TaskCallback},
    unit::{Seconds, Timestamp},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A request to record a web page.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct NewPageRecording {
    /// The page, by HTTP or HTTPS.
    pub url: String,
    /// Of the window and the video, up to 2560; absent or 0: 1280.
    pub width: Option<u32>,
    /// Up to 2560; absent or 0: 720.
    pub height: Option<u32>,
    /// Up to 60; absent: 30.
    pub frame_rate: Option<u32>,
    /// The most; absent: by size and frame rate, 3000 for the default ones.
    pub video_bitrate_kbps: Option<u32>,
    /// Absent: 128.
    pub audio_bitrate_kbps: Option<u32>,
    /// From 1 to 10 s; absent: 2 s.
    pub key_frame_interval: Option<Seconds>,
    /// Whether recording begins when the page calls `window.startRecord()`, instead of when it has
    /// loaded.
    pub manual_start: bool,
    /// It ends when so much is recorded: up to 10 hours; absent or 0: 6 hours.
    pub max_duration: Option<Seconds>,
    /// Cookies for the page's host, by name. Never shown again.
    pub cookies: BTreeMap<String, String>,
    /// Headers of the request for the page itself. Never shown again.
    pub headers: BTreeMap<String, String>,
    /// The asset that it becomes.
    pub asset: NewAsset,
    /// A copy outside the library.
    pub export: Option<PageExport>,
    /// RTMP URLs that get the stream. Their keys are never shown again.
    pub push: Vec<String>,
    /// Whether it is only a live stream, and nothing is stored.
    pub live_only: bool,
    /// Who is told of its end, or of every change of state.
    pub callback: Option<TaskCallback>,
    /// Up to 1000 characters, repeated in events.
    pub context: String,
}

/// A copy of a page recording in a bucket or folder.
#[derive(Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PageExport {
    /// The folder; with an empty path, one named by the recording's id.
    pub to: ObjectPath,
    /// The file's name; absent: the time of the end, such as `20270131120000`.
    pub name: Option<String>,
    /// Its format.
    #[serde(default)]
    pub format: PageExportFormat,
    /// Encrypts HLS by AES-128: 32 hexadecimal digits. Never shown again.
    pub key: Option<String>,
    /// Where players ask for that key.
    pub key_url: Option<String>,
}

/// The format of an export.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum PageExportFormat {
    /// One file.
    #[default]
    Mp4,
    /// A playlist with MPEG-TS segments.
    Hls,
}

/// The recording of a web page.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct PageRecording {
    /// Begins with `PG_`.
    pub id: String,
    /// How far it is.
    pub state: PageState,
    /// The page, without credentials, query and fragment.
    pub url: String,
    /// In pixels.
    pub width: u32,
    /// In pixels.
    pub height: u32,
    /// Frames a second.
    pub frame_rate: u32,
    /// Its live stream.
    pub stream: String,
    /// Where that is pushed to.
    pub push: Vec<PagePush>,
    /// How much is recorded.
    pub duration: Seconds,
    /// Its limit.
    pub max_duration: Seconds,
    /// Its asset, once something is stored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asset: Option<String>,
    /// The size of what is stored.
    pub bytes: u64,
    /// The task that exports it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub task: Option<String>,
    /// What that task has exported, without segments.
    pub files: Vec<StepFile>,
    /// Why it failed. What was recorded until then is in the asset.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<Fault>,
    /// The node that runs it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<u16>,
    /// The caller's text.
    pub context: String,
    /// When it was asked for.
    pub created_at: Timestamp,
    /// When its first frame was recorded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub started_at: Option<Timestamp>,
    /// When recording ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended_at: Option<Timestamp>,
}

/// The life of a page recording.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum PageState {
    /// It waits for a node, or for its browser.
    #[default]
    Starting,
    /// The page loads.
    Loading,
    /// The page has loaded, and its start signal or the first frame is awaited.
    Ready,
    /// Video and audio are recorded.
    Recording,
    /// The page stays open, and nothing is recorded.
    Paused,
    /// The asset and the export are being made.
    Ending,
    /// They are there.
    Done,
    /// See its fault.
    Failed,
}

impl PageState {
    /// Whether nothing is recorded any more.
    #[must_use]
    pub const fn has_ended(self) -> bool {
        matches!(self, Self::Ending | Self::Done | Self::Failed)
    }
}

/// A server that gets the stream.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct PagePush {
    /// Without its key.
    pub url: String,
    /// Why it does not get the stream at present. It is tried again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// What a caller does to a running recording.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PageAction {
    /// Stops recording, and keeps the page open.
    Pause,
    /// Goes on without a gap. Before the start signal it stands for that.
    Resume,
    /// Loads the page again; recording goes on.
    Refresh,
    /// Ends it.
    Stop,
}
