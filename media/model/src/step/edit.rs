//! Parameters of clipping and joining.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::encoding::Container;
use crate::{location::MediaInput, unit::Seconds};

/// A video made of clips, one after the other.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(rename = "EditStep")]
pub struct Edit {
    /// Up to 100.
    pub clips: Vec<Clip>,
    /// Begins clips at the key frame before, which needs no encoding.
    pub at_key_frames: bool,
    /// Its format.
    pub container: Container,
}

/// A part of a video.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct Clip {
    /// Absent: the task's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub input: Option<MediaInput>,
    /// Absent: the video's start.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub start: Option<Seconds>,
    /// Absent: the video's end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end: Option<Seconds>,
}
