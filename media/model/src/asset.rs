//! Assets and their files.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    Fault,
    encryption::Encryption,
    info::MediaInfo,
    publication::{AssetPublication, PublicationState, PublishWhen},
    review::{AssetReview, ReviewState},
    timeline::Timeline,
    track::{OfferedTrack, TrackMethod, TrackOrigin},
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

/// A file of an asset. Its bytes never change.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct AssetFile {
    /// Begins with `FI_`.
    pub id: String,
    /// What it is for.
    pub role: FileRole,
    /// For downloads. The files of one step refer to each other by name.
    pub name: String,
    /// Such as `video/mp4`.
    pub media_type: String,
    /// Its size.
    pub bytes: u64,
    /// In hexadecimal.
    pub sha256: String,
    /// What it holds, if it is video, audio or an image.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub info: Option<MediaInfo>,
    /// Whether it is an MP4 that browsers play, and that is packaged at request.
    pub playable: bool,
    /// Of subtitles, chapters or a summary, as a BCP 47 tag.
    pub language: String,
    /// Of subtitles or chapters: their name for viewers.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub label: String,
    /// Of subtitles or chapters: who wrote them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub origin: Option<TrackOrigin>,
    /// Of a machine's subtitles: how they were made, if that is known. A corrected translation
    /// keeps it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub method: Option<TrackMethod>,
    /// Whether it was chosen by request: a track above the others of its kind, or a transcode as
    /// what the asset plays. Of several, the newest counts.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub pinned: bool,
    /// Of uploaded subtitles: whether they have replaced the chosen ones, and so go before older
    /// uploads.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub leading: bool,
    /// Of a transcode or rendition: whether its step added watermarks. While an asset streams such
    /// renditions, viewers get no video without.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub watermarked: bool,
    /// The same for a step that hid parts of the picture. Viewers then get no older image either.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub erased: bool,
    /// The id of the transcode that it was made from. Absent: it was made from none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub made_from: Option<String>,
    /// The ids of the tracks that it was made from, such as the subtitles that it translates.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sources: Vec<String>,
    /// Whether one of its sources has been corrected, replaced or deleted since.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub outdated: bool,
    /// Whose times it has. A transcode states it, and any other file if they are its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeline: Option<Timeline>,
    /// Of a machine's subtitles: whether they have no cue, so that viewers are not offered them.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub empty: bool,
    /// Of an original from HLS or DASH: a warning that it lacks tracks of its source.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub omission: Option<String>,
    /// The time in the video of a snapshot, or of a piece of a recording.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at: Option<Seconds>,
    /// The task that made it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub task: Option<String>,
    /// When it was stored.
    pub created_at: Timestamp,
}

/// What a file is for.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum FileRole {
    /// What was uploaded. A recording has one for each piece until they are joined.
    #[default]
    Original,
    /// The video in a form that browsers play, where the original is not.
    Main,
    /// One quality of adaptive streaming: video alone, or audio alone.
    Rendition,
    /// A whole video in another format.
    Transcode,
    /// WebVTT.
    Subtitles,
    /// The image that stands for the video.
    Cover,
    /// A frame.
    Snapshot,
    /// A sheet of thumbnails.
    Sprite,
    /// WebVTT that says which thumbnail shows which time.
    SpriteIndex,
    /// An animated image.
    Preview,
    /// JSON.
    Report,
    /// WebVTT whose cues are the titles of chapters.
    Chapters,
    /// A snapshot that did not pass a review. Viewers never get it.
    Evidence,
    /// A dub: an M4A that viewers can choose in place of the video's own audio.
    Audio,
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
