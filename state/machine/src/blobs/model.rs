//! The rows, commands and events of blobs.

use alloc::{string::String, vec::Vec};
use core::time::Duration;

use proto::{id::NodeId, time::LogTime};
use serde::{Deserialize, Serialize};

/// Bytes that never change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Blob {
    /// Also its name on disk and in S3.
    pub id: String,
    /// Its size.
    pub bytes: u64,
    /// Its checksum.
    pub sha256: [u8; 32],
    pub place: Place,
    /// Whether all its copies were written. Until then it cannot be retained.
    pub is_stored: bool,
    /// How many rows retain it.
    pub references: u64,
    /// When it is deleted; set while nothing retains it.
    pub expires_at: Option<LogTime>,
}

/// Where the bytes of a blob are.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Place {
    /// On the disks of these nodes.
    Disks(Vec<NodeId>),
    /// In the library's S3 bucket.
    Bucket,
}

impl Blob {
    /// The nodes that have it on their disks.
    #[must_use]
    pub fn nodes(&self) -> &[NodeId] {
        match &self.place {
            Place::Disks(nodes) => nodes,
            Place::Bucket => &[],
        }
    }
}

/// An incomplete resumable upload. Its bytes are on one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Upload {
    /// The asset whose original it becomes.
    pub asset: String,
    /// The node that has its bytes.
    pub node: NodeId,
    /// `None`: it is deferred.
    pub length: Option<u64>,
    /// `Upload-Metadata` as it came.
    pub metadata: String,
    /// When it is given up.
    pub expires_at: LogTime,
}

/// What all blobs take, without their copies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Usage {
    /// Their number.
    pub blobs: u64,
    /// Their size.
    pub bytes: u64,
    /// The number of incomplete uploads.
    pub uploads: u64,
}

/// A change. Applied twice in a row, each has the effect of one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BlobCommand {
    /// Announces a blob, before any of its bytes is written.
    Create {
        /// A random id.
        id: String,
        /// Its size.
        bytes: u64,
        /// Its checksum.
        sha256: [u8; 32],
        /// The bucket, or the node that writes it.
        place: Place,
        /// It is deleted after this time, unless it is retained.
        unused_for: Duration,
    },
    /// All copies of a new blob are durable.
    Store {
        /// The blob.
        id: String,
        /// The nodes that have it; none in a bucket.
        nodes: Vec<NodeId>,
    },
    /// Deletes a blob that could not be stored.
    Abandon {
        /// The blob.
        id: String,
    },
    /// A node has taken a copy.
    Copied {
        /// The blob.
        id: String,
        to: NodeId,
        /// The nodes whose copies no longer count.
        lost: Vec<NodeId>,
    },
    /// Deleted blobs have left S3.
    Purged {
        /// The blobs.
        ids: Vec<String>,
    },
    /// Deletes some blobs whose time has come.
    Expire,
    /// Creates an upload, unless its asset has one.
    BeginUpload(Upload),
    /// Replaces an upload's row, if it is still at a node.
    ChangeUpload {
        at: NodeId,
        /// The new row.
        upload: Upload,
    },
    /// Forgets an upload, complete or not.
    EndUpload { asset: String },
}

/// What every node learns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BlobEvent {
    /// A blob was stored.
    Stored(String),
    /// A blob has other holders.
    Copied,
    /// A blob was deleted, and its bytes must go.
    Gone(String),
    /// The upload of an asset has begun, changed or ended.
    Upload(String),
}
