//! Rows, commands and events of files. Their encodings are stored.

use alloc::{boxed::Box, string::String, vec::Vec};
use core::time::Duration;

use proto::{id::NodeId, im::UserId, time::LogTime};
use serde::{Deserialize, Serialize};

use super::{FileId, Variant};

/// A file, from the creation of its upload to its deletion.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct File {
    pub id: FileId,
    /// Who uploads it; `None`: a back end.
    pub owner: Option<UserId>,
    /// Its name, as the uploader gave it.
    pub name: String,
    /// When its upload was created.
    pub created_at: LogTime,
    /// What it takes of the quota: the upload's length, or the most that a deferred one may be.
    pub charged_bytes: u64,
    /// Messages and profiles that hold it.
    pub references: u32,
    /// When it is deleted; `None` while it is stored and held.
    pub expires_at: Option<LogTime>,
    /// The settings that it was created with.
    pub lifetimes: Lifetimes,
    /// Its bytes may be in S3, so its deletion is remembered until [`FileCommand::Purged`].
    pub uses_bucket: bool,
    /// Where its bytes are.
    pub stage: Stage,
}

impl File {
    /// What is stored, once the upload is complete.
    #[must_use]
    pub fn stored(&self) -> Option<&Stored> {
        match &self.stage {
            Stage::Uploading(_) => None,
            Stage::Stored(stored) => Some(stored),
        }
    }

    /// The part that was uploaded, once the upload is complete.
    #[must_use]
    pub fn original(&self) -> Option<&Part> {
        self.stored()?.part(Variant::Original)
    }

    /// The upload, until it is complete.
    #[must_use]
    pub const fn upload(&self) -> Option<&Upload> {
        match &self.stage {
            Stage::Uploading(upload) => Some(upload),
            Stage::Stored(_) => None,
        }
    }
}

/// How long a file lasts that no message holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lifetimes {
    /// To complete the upload, and again to send the file.
    pub unused: Duration,
    /// After its last message is gone.
    pub unreferenced: Duration,
}

/// How far a file is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stage {
    /// Its bytes are arriving.
    Uploading(Upload),
    /// It can be downloaded.
    Stored(Box<Stored>),
}

/// An upload that is not complete.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Upload {
    /// The node that has its beginning.
    pub node: NodeId,
    /// `None`: the client tells it later.
    pub length: Option<u64>,
    /// The header `Upload-Metadata`, which tus has the server repeat.
    pub metadata: String,
}

/// A complete file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stored {
    /// The length of its upload.
    pub uploaded_bytes: u64,
    /// The original, and its thumbnails if it has any.
    pub parts: Vec<Part>,
    /// What its content shows.
    pub media: Media,
    /// The nodes that have every part; empty: they are in S3.
    pub nodes: Vec<NodeId>,
}

impl Stored {
    /// The part of a variant. An image that is small anyway has no large thumbnail.
    #[must_use]
    pub fn part(&self, variant: Variant) -> Option<&Part> {
        let find = |variant| self.parts.iter().find(|part| part.variant == variant);
        find(variant).or_else(|| find(Variant::Small).filter(|_| variant == Variant::Large))
    }
}

/// The bytes of one variant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    pub variant: Variant,
    /// Its media type.
    pub mime: String,
    /// Its size.
    pub bytes: u64,
    /// Its digest.
    pub sha256: [u8; 32],
}

/// The measures of an image, a video or audio; zero or empty where it has none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Media {
    /// In pixels, upright.
    pub width: u32,
    /// In pixels, upright.
    pub height: u32,
    /// How long it plays.
    pub duration_ms: u32,
    /// It is an image of several frames.
    pub is_animated: bool,
    /// A placeholder.
    pub blurhash: String,
}

/// What became of a file that is gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Tombstone {
    /// It was deleted, or nothing held it.
    Deleted,
    /// Its upload was not completed in time.
    UploadExpired,
}

/// What one account, or all together, keep.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Usage {
    /// The sum of [`File::charged_bytes`].
    pub bytes: u64,
    /// Files, complete or not.
    pub files: u64,
    /// Those that are not complete.
    pub uploads: u64,
}

/// What [`FileCommand::Create`] needs. The limits are those of the submitting node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewFile {
    /// A fresh id.
    pub id: FileId,
    /// As [`File::owner`]. Back ends have no quota.
    pub owner: Option<UserId>,
    /// As [`File::name`].
    pub name: String,
    pub upload: Upload,
    /// As [`File::lifetimes`].
    pub lifetimes: Lifetimes,
    /// As [`File::uses_bucket`].
    pub uses_bucket: bool,
    /// The largest file.
    pub file_bytes_max: u64,
    /// The most that the owner may keep.
    pub quota_bytes: u64,
}

/// A change of files. Each may be repeated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FileCommand {
    /// Begins an upload, and charges it to the quota.
    Create(Box<NewFile>),
    /// Tells the length that was deferred.
    SetLength {
        /// The upload.
        file: FileId,
        length: u64,
    },
    /// Restarts an upload at another node, unless it has left `from` already.
    Move {
        /// The upload.
        file: FileId,
        /// The node that is lost.
        from: NodeId,
        /// The node that takes over.
        to: NodeId,
    },
    /// Completes an upload.
    Store {
        /// The upload.
        file: FileId,
        /// The node that has received it.
        by: NodeId,
        /// Its name, which the back end may have changed.
        name: String,
        /// What is on disk or in S3 now.
        stored: Box<Stored>,
    },
    /// Records a further copy.
    Copied {
        file: FileId,
        /// The node that has it now.
        to: NodeId,
        /// Nodes that count as having it no longer.
        lost: Vec<NodeId>,
    },
    /// Deletes a file or an upload, whether or not messages hold it.
    Delete { file: FileId },
    /// These deleted files have left S3.
    Purged { files: Vec<FileId> },
    /// Housekeeping: releases the files of messages that are gone, and deletes what has expired.
    Expire,
}

/// What nodes must act on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileEvent {
    /// An upload is complete.
    Stored(FileId),
    /// A file has other holders.
    Copied,
    /// A file or an upload is gone, and its bytes are to follow.
    Gone(FileId, Tombstone),
}
