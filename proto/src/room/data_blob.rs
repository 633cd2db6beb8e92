//! Data blobs: small values that a participant stores, and the others in its room fetch by key.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

/// Most blobs of one participant.
pub const DATA_BLOBS_MAX: usize = 256;
/// Most bytes in the keys and contents of one participant's blobs.
pub const DATA_BLOB_BYTES_MAX: usize = 64 << 10;

/// A value with its key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DataBlob {
    /// The key as signalling encodes it, unique for the participant.
    pub key: Vec<u8>,
    /// The value.
    pub contents: Vec<u8>,
}

impl DataBlob {
    /// What it counts against [`DATA_BLOB_BYTES_MAX`].
    #[must_use]
    pub const fn bytes(&self) -> usize {
        self.key.len() + self.contents.len()
    }
}
