//! Assets and their files.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use crate::file::{AssetFile, FileRole};
use crate::{
    Fault,
    encryption::Encryption,
    info::MediaInfo,
    publication::{AssetPublication, PublicationState, PublishWhen},
    review::{AssetReview, ReviewState},
    track::OfferedTrack,
    unit::{Seconds, Timestamp},
};

/// A video, an audio file or an image in the library.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct Asset {
    /// Begins with `AS_`.
    pub id: String,
    /// How far it is.
    pub state: AssetState,
    /// Where it came from.
    pub source: AssetSource,
    /// The live stream that it is the recording of.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stream: Option<String>,
    /// For people.
    pub name: String,
    /// For people.
    pub description: String,
    /// The id of its category.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub category: Option<String>,
    /// For searching.
    pub tags: Vec<String>,
    /// The caller's text, repeated in events.
    pub context: String,
    /// The id of the file that is its cover.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cover: Option<String>,
    /// What its original holds, once it is probed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub info: Option<MediaInfo>,
    /// The size of all its files.
    pub bytes: u64,
    /// From 0 to 1, while it is uploaded or fetched.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub progress: Option<f64>,
    /// Why it failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<Fault>,
    /// Whether it is held, has passed, or is marked or blocked. Absent: it was never reviewed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub review: Option<AssetReview>,
    /// What viewers wait for. Absent: it is published, and has its first video.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub publication: Option<AssetPublication>,
    /// The id of the asset that gets its video when it is published.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
    /// The id of the asset whose video is to replace this one's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replacement: Option<String>,
    /// The orchestration that starts when it is ready.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub orchestration: Option<u32>,
    /// The context of that orchestration's task.
    pub task_context: String,
    /// When it was created.
    pub created_at: Timestamp,
    /// When it is deleted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<Timestamp>,
    /// Rises with every change; its entity tag.
    pub version: u64,
}

impl Asset {
    /// Whether viewers do not get it, because it is blocked or waits for its review.
    #[must_use]
    pub fn is_withheld(&self) -> bool {
        let state = self.review.as_ref().map(|review| review.state);
        matches!(state, Some(ReviewState::Held | ReviewState::Blocked))
    }

    /// Whether it is published. A replacement never is under its own id.
    #[must_use]
    pub fn is_published(&self) -> bool {
        let state = self.publication.as_ref().map(|publication| publication.state);
        self.replaces.is_none() && state.is_none_or(|state| state == PublicationState::Published)
    }

    /// How often its video was replaced.
    #[must_use]
    pub fn replacements(&self) -> u32 {
        self.publication.as_ref().map_or(0, |publication| publication.replacements)
    }
}

/// What a caller says of a new asset.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct NewAsset {
    /// For people; empty: the name of the file.
    pub name: String,
    /// For people.
    pub description: String,
    /// The id of a category.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub category: Option<String>,
    /// For searching.
    pub tags: Vec<String>,
    /// Up to 250 characters, repeated in events.
    pub context: String,
    /// When it is deleted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<Timestamp>,
    /// An orchestration to start when it is ready.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub orchestration: Option<u32>,
    /// The context of that orchestration's task.
    pub task_context: String,
    /// The id of an asset that gets this one's video when that is published, and plays its old
    /// video until then. That asset's category and orchestration are the defaults.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
    /// When viewers get it. Absent: when it is ready, or after the orchestrations that encrypt it,
    /// watermark it or choose what it plays.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub publish: Option<PublishWhen>,
    /// How its playback is encrypted from the start.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encryption: Option<Box<Encryption>>,
}

/// The life of an asset.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum AssetState {
    /// Its original is being uploaded, fetched or recorded.
    #[default]
    Uploading,
    /// Its original is stored, and is being probed and made playable.
    Preparing,
    /// It plays.
    Ready,
    /// See its fault.
    Failed,
}

/// Where an asset came from.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum AssetSource {
    /// An upload.
    #[default]
    Upload,
    /// A URL, a bucket or a folder.
    Fetch,
    /// The recording of a live stream.
    Live,
    /// The recording of a room.
    Call,
    /// The recording of a web page.
    Page,
    /// A task, such as an edit.
    Task,
}

/// The signed URLs of an asset.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct PlaybackUrls {
    /// The asset's name.
    pub name: String,
    /// Its duration.
    pub duration: Seconds,
    /// The query string that signs every URL of the asset; the player's `token`.
    pub token: String,
    /// When the signature ends.
    pub expires_at: Timestamp,
    /// The multivariant playlist.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hls: Option<String>,
    /// The MPD.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dash: Option<String>,
    /// The whole video, unless its playback is encrypted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mp4: Option<String>,
    /// The cover.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cover: Option<String>,
    /// The WebVTT of the sprites.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sprites: Option<String>,
    /// The WebVTT of the chapters.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chapters: Option<String>,
    /// The animated preview.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub preview: Option<String>,
    /// The ClearKey licence server, if playback needs it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub licence: Option<String>,
    /// WebVTT, by language.
    pub subtitles: BTreeMap<String, String>,
    /// The same subtitles, and then the chapters, with their labels and origins.
    pub tracks: Vec<OfferedTrack>,
    /// Downloads, by file id.
    pub files: BTreeMap<String, String>,
    /// The player's page, for a frame.
    pub embed: String,
}
