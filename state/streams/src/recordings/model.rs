//! The rows, commands and events of recordings.

use alloc::{boxed::Box, string::String};

use proto::{
    egress::{ExportFault, export::Exported},
    id::{EgressId, NodeId},
    recorded_file::{RecordedFile, RecordingSource},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use super::BucketFile;

/// Recordings and screenshots have their own limits and retention.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FileKind {
    /// Video or audio.
    Recording,
    /// A JPEG.
    Screenshot,
}

impl FileKind {
    /// Both kinds.
    pub const ALL: [Self; 2] = [Self::Recording, Self::Screenshot];

    /// The kind of the file with this name.
    #[must_use]
    pub fn of(name: &str) -> Self {
        if name.ends_with(".jpg") { Self::Screenshot } else { Self::Recording }
    }
}

/// A finished file in the catalog.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CatalogEntry {
    /// Tells files of the same name apart. A file has the id of its [`Part`], if it had one.
    pub id: u64,
    /// The file, without a location.
    pub file: RecordedFile,
    /// The blob with its bytes.
    pub blob: String,
    /// When it was last written to. Retention counts from here.
    pub finished_at: LogTime,
    /// Whether it is in the bucket of `live.store`.
    pub upload: Upload,
}

/// The state of a file's upload to S3.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Upload {
    /// It is not in the bucket.
    Pending {
        /// The node that uploads it; `None` until a node with a bucket claims it.
        node: Option<NodeId>,
        /// An object of its name is a shorter version of it, and is to be overwritten.
        overwrites: bool,
    },
    /// It is in the bucket.
    Done,
}

/// One file of a recording, from its first fragment until no other version of it is expected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    /// What its writer announced.
    pub header: PartHeader,
    /// Whether its writer still owes it.
    pub state: PartState,
    /// The longest version that has reached the catalog.
    pub saved: Option<SavedVersion>,
    /// When the row is deleted; `None` while it is open.
    pub forget_at: Option<LogTime>,
}

/// What a node announces of a file that it writes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartHeader {
    /// Random.
    pub id: u64,
    /// The name of the growing file.
    pub name: String,
    /// What is recorded.
    pub source: RecordingSource,
    /// When the file began.
    pub began_at: LogTime,
    /// The node that writes it.
    pub writer: NodeId,
    /// The node that receives its fragments, if any.
    pub mirror: Option<NodeId>,
}

/// The state of a [`Part`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PartState {
    /// It grows, or is on its way into the store.
    Open,
    /// Its writer is gone, and may come back with it.
    Abandoned,
    /// Its writer has delivered it.
    Closed,
}

/// The version of a [`Part`] that has reached the catalog.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedVersion {
    /// Its name, which a longer version keeps.
    pub name: String,
    /// Its size.
    pub bytes: u64,
    /// Its length in milliseconds.
    pub duration_ms: u32,
    /// It ends where its writer stopped, and not where the recording did.
    pub is_cut: bool,
    /// The node that delivered the first version, or one that is much longer than that.
    pub node: NodeId,
    /// Whether a version is in the bucket.
    pub is_uploaded: bool,
    /// Whether it was deleted on request.
    pub is_deleted: bool,
}

/// A file that a node adds to the catalog.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewFile {
    /// The entry, under the name that is wished for.
    pub entry: CatalogEntry,
    /// The node that delivers it.
    pub node: NodeId,
    /// Whether a recorder wrote it, so that its id names a [`Part`].
    pub is_part: bool,
    /// See [`SavedVersion::is_cut`].
    pub is_cut: bool,
    /// Its URL without its name, for the file list of its egress.
    pub location_prefix: String,
}

/// Names one version of a file, so that a late command leaves its successor alone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileVersion {
    /// [`CatalogEntry::id`].
    pub id: u64,
    /// The file's name.
    pub name: String,
    /// [`CatalogEntry::blob`].
    pub blob: String,
}

impl CatalogEntry {
    /// This version of the file.
    #[must_use]
    pub fn version(&self) -> FileVersion {
        FileVersion { id: self.id, name: self.file.name.clone(), blob: self.blob.clone() }
    }
}

/// A change. Applied twice in a row, each has the effect of one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RecordingCommand {
    /// A node writes a part, or has chosen another mirror for it.
    Open(Box<PartHeader>),
    /// Lists a finished file, under another name if its own is taken.
    Add(Box<NewFile>),
    /// No node in reach has the bytes of an open part.
    Abandon {
        /// The part.
        id: u64,
    },
    /// A part was deleted on request before it was added.
    Discard {
        /// The part.
        id: u64,
    },
    /// Deletes a file on request.
    Remove { id: u64, name: String },
    /// Deletes some of the files that were finished before a time.
    Expire {
        kind: FileKind,
        before: LogTime,
        /// Files that are not in the bucket stay.
        only_uploaded: bool,
    },
    /// Gives a pending upload to a node, unless another claim came first.
    ClaimUpload {
        file: FileVersion,
        node: NodeId,
        /// The node that had it.
        instead_of: Option<NodeId>,
    },
    /// Renames a pending file whose name is taken in the bucket.
    Rename {
        file: FileVersion,
        /// The name that is wished for.
        to: String,
    },
    /// A file is in the bucket.
    Uploaded {
        file: FileVersion,
        /// Such as `s3://bucket/folder/name`.
        location: String,
        /// Whether it stays in the catalog too.
        keep: bool,
    },
    /// Deletes some rows of parts whose time has come.
    Forget,
    /// The export of an egress is made and takes the place of its pieces, or cannot be made.
    Exported {
        egress: EgressId,
        /// What was made, or why nothing was.
        result: Result<Box<Exported>, ExportFault>,
    },
    /// As [`Self::Uploaded`], for a file that retention is to delete from the bucket.
    UploadedToExpire { file: FileVersion, location: String, keep: bool },
    /// Retention has found a file gone from the bucket, or has deleted it there.
    LeftBucket(BucketFile),
}

/// What a command did.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Nothing, or nothing that is news to a back end.
    Unchanged,
    /// What it asks for.
    Done,
    /// The file has this name.
    Listed(String),
    /// The file has replaced a shorter version of itself, under this name.
    Extended(String),
    /// The file was deleted on request meanwhile.
    Deleted,
}

/// What every node learns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordingEvent {
    /// A file waits for its upload by this node.
    UploadDue(NodeId),
    /// The bucket has gained a file.
    Uploaded,
}
