//! A backup's list of the recordings in the bucket, and the names of their files in the location.

use serde::{Deserialize, Serialize};

use super::{
    encoding::{Encoding, checksum_text},
    reader::{Flaw, SharedFile},
};
use crate::{model::UploadedRecording, output::quantity};

/// The location's folder for the versions of recordings.
pub(super) const UPLOADED: &str = "uploaded";

/// One backup's list of the bucket's recordings: the content of `rows/TIME.uploaded`.
#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct UploadedRecordings {
    /// The versions whose bytes are in the location.
    pub(super) recordings: Vec<UploadedRecording>,
    /// A sentence for each recording, in the bucket or in a node's folder, that the backup lacks,
    /// and for a listing that failed. They are stored because a later check could not tell from
    /// the rows.
    pub(super) omissions: Vec<String>,
    /// Tells a backup that has lost its manifest from one of 0.3.0, which never had one.
    #[serde(default)]
    pub(super) has_manifest: bool,
}

impl UploadedRecordings {
    /// The list of a new backup.
    pub(super) fn new() -> Self {
        Self { has_manifest: true, ..Self::default() }
    }

    pub(super) fn parse(json: &[u8]) -> Result<Self, Flaw> {
        serde_json::from_slice(json).map_err(|error| Flaw::Unreadable(error.into()))
    }

    /// The end of a command's summary, such as ", and 3 recordings of the bucket"; empty without
    /// recordings.
    pub(super) fn as_clause(&self) -> String {
        match self.recordings.len() {
            0 => String::new(),
            count => format!(", and {} of the bucket", quantity(count, "recording")),
        }
    }

    /// The location's files that this list needs.
    pub(super) fn shared_files(&self, encoding: &Encoding) -> impl Iterator<Item = SharedFile> {
        self.recordings.iter().map(|recording| shared_file(recording, encoding))
    }
}

/// The location's file for one version of a recording, named by a hash of its name, size and entity
/// tag. So a new version never replaces one that an older backup lists.
pub(super) fn shared_file(recording: &UploadedRecording, encoding: &Encoding) -> SharedFile {
    let UploadedRecording { name, bytes, tag } = recording;
    let version = checksum_text(format!("{name}\n{bytes}\n{tag}").as_bytes());
    SharedFile { key: encoding.key(&format!("{UPLOADED}/{version}")), content: None }
}

/// Whether `name` has the form that [`shared_file`] gives: a 32-byte hash in hexadecimal.
pub(super) fn is_recording_name(name: &str) -> bool {
    hex::decode(name).is_ok_and(|checksum| checksum.len() == 32)
}
