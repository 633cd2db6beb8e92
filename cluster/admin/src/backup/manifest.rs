//! What a backup says of itself, readable without a key: a line of JSON, and that line's SHA-256.
//! Pure.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{encoding::checksum_text, position::Position};

/// The description of one backup. Those of 0.3.0 have none.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Manifest {
    /// The backup's name, so that a manifest does not pass for another's.
    pub(super) name: String,
    #[serde(flatten)]
    pub(super) position: Position,
    /// Whether a leader confirmed that the rows were current.
    pub(super) confirmed: bool,
    /// Whether it lacked nothing when it was made.
    pub(super) whole: bool,
    /// How many recordings it lacks.
    pub(super) omissions: usize,
    /// Older backups to which a wrong clock has given later names.
    pub(super) supersedes: BTreeSet<String>,
    /// The SHA-256 of its rows and lists as they are stored, by key.
    pub(super) checksums: BTreeMap<String, String>,
}

impl Manifest {
    pub(super) fn to_bytes(&self) -> serde_json::Result<Vec<u8>> {
        let json = serde_json::to_string(self)?;
        Ok(format!("{json}\n{}\n", checksum_text(json.as_bytes())).into_bytes())
    }

    /// Reads the manifest of the backup `name`. The error says what is wrong with the file.
    pub(super) fn parse(bytes: &[u8], name: &str) -> Result<Self, String> {
        let text = String::from_utf8_lossy(bytes);
        let (json, checksum) = text.split_once('\n').unwrap_or_default();
        if checksum.strip_suffix('\n') != Some(&checksum_text(json.as_bytes())) {
            return Err("it has a wrong checksum".into());
        }

        let manifest: Self =
            serde_json::from_str(json).map_err(|error| format!("it cannot be read: {error}"))?;
        if manifest.name != name {
            return Err(format!("it is that of the backup {}", manifest.name));
        }
        Ok(manifest)
    }
}
