//! A file that was recorded from a live stream: a recording or a screenshot.
//!
//! The same value travels from the recorder to the listing, the egress and the webhook. It is
//! stored in rows, so its fields keep their order.

use alloc::string::String;

use serde::{Deserialize, Serialize};

use crate::{
    egress,
    id::{EgressId, RoomName, StreamName},
    time::LogTime,
};

/// A finished file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedFile {
    /// What was recorded, as far as that is known.
    pub source: RecordingSource,
    /// The file's name; empty if no file could be written.
    pub name: String,
    /// Its length in bytes.
    pub bytes: u64,
    pub began_at: LogTime,
    /// Its length in milliseconds.
    pub duration_ms: u32,
    /// Its URL on the node that has it (only a path if that node has no public address), or in
    /// object storage. Empty until the file is reported.
    pub location: String,
    /// Why no file could be written.
    pub fault: Option<String>,
}

/// The source of a recording. As JSON, it is the sidecar of a file that is still being written.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordingSource {
    /// The stream; `None` if unknown.
    pub stream: Option<StreamName>,
    /// The egress, if any.
    #[serde(rename = "mix")]
    pub egress: Option<EgressId>,
    /// The room of the egress.
    pub room: Option<RoomName>,
}

impl RecordedFile {
    /// A file of unknown source that began `began_s` seconds after 1970.
    #[must_use]
    pub fn new(name: String, bytes: u64, began_s: u64, duration_ms: u32) -> Self {
        let began_at = LogTime(began_s.saturating_mul(1_000));
        Self { name, bytes, began_at, duration_ms, ..Self::default() }
    }

    /// The report that no file of `source` could be written at `at`.
    #[must_use]
    pub fn failed(source: RecordingSource, at: LogTime, fault: String) -> Self {
        Self { source, began_at: at, fault: Some(fault), ..Self::default() }
    }

    /// The file as the row of an egress lists it.
    #[must_use]
    pub fn to_egress_file(&self, is_uploading: bool) -> egress::File {
        egress::File {
            name: self.name.clone(),
            bytes: self.bytes,
            began_at: self.began_at,
            duration_ms: self.duration_ms,
            location: self.location.clone(),
            is_uploading,
        }
    }
}

/// Whether this is a valid name for a finished recording or screenshot. No other name is ever
/// looked up on disk.
#[must_use]
pub fn is_name(name: &str) -> bool {
    let is_media =
        [".mp4", ".m4a", ".ogg", ".webm", ".jpg"].iter().any(|ending| name.ends_with(ending));
    is_media && name.len() <= 255 && !name.starts_with('.') && name.bytes().all(is_name_byte)
}

/// Whether a byte may stand in the name of a file.
#[must_use]
pub const fn is_name_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'.')
}
