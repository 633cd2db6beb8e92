//! Whether viewers get an asset yet, and whether its video was replaced.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Fault, file::FileRole, unit::Timestamp};

/// When a new asset is published.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum PublishWhen {
    /// When the tasks of its orchestrations have ended.
    AfterTasks,
    /// On request.
    Manual,
}

/// What an asset waits for before viewers get it, and how often its video was replaced.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AssetPublication {
    /// Whether viewers get it.
    pub state: PublicationState,
    /// Whether it waits for a request.
    pub manual: bool,
    /// The ids of the tasks that it waits for.
    pub tasks: Vec<String>,
    /// Why it is stopped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<Fault>,
    /// How often its video was replaced.
    pub replacements: u32,
    /// When that happened last.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaced_at: Option<Timestamp>,
    /// What the old video had then, and the new one did not get.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lost: Vec<LostResult>,
}

/// A kind of file that was deleted with a replaced video.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LostResult {
    /// What it was for.
    pub role: FileRole,
    /// Of subtitles or a dub; else empty.
    pub language: String,
}

/// Whether viewers get an asset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum PublicationState {
    /// It waits for its upload, its tasks or a request.
    Pending,
    /// It would be unprotected. Restart its task, or publish it as it is.
    Stopped,
    /// Viewers get it. A replacement has given its video to the asset that it replaces.
    Published,
}
