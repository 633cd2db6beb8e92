//! A file of an asset, and what it states of itself. The modules `asset`, `track` and `timeline`
//! export these types, and have the rules about them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    info::MediaInfo,
    unit::{Seconds, Timestamp},
};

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

/// Who wrote a track. A person's goes before a file's, and that before a machine's.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum TrackOrigin {
    /// A task made it.
    Machine,
    /// It came within the uploaded video.
    File,
    /// It was uploaded by itself.
    Person,
}

/// How a machine made subtitles.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum TrackMethod {
    /// It wrote down the speech.
    Speech,
    /// It read them in the picture.
    Picture,
    /// It translated.
    Translation,
}

/// Whose times a file has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Timeline {
    /// It shows all of its asset, and nothing else.
    Asset,
    /// It is cut or has a head or tail, or was made from such a file. The asset does not play it.
    Own,
}
