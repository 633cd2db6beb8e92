//! The library's view of the store: its section of the configuration, and its blobs with errors as
//! the faults of media work.

mod config;

use std::{
    io,
    ops::Range,
    path::{Path, PathBuf},
};

use bytes::Bytes;
pub use cluster_store::Blob;
pub(crate) use cluster_store::Reservation;
use cluster_store::{BlobStore, Collection, Redundancy, Store, peer_protocol::Pieces};
use media_model::Fault;
use proto::{error::NodeError, id::NodeId};

pub use self::config::Config;

/// The library's blobs on one node. Cheap to clone.
#[derive(Clone)]
pub struct Blobs(BlobStore);

impl Blobs {
    /// Those of a store.
    #[must_use]
    pub fn new(store: &Store) -> Self {
        count_refusals("space", 0);
        count_refusals("busy", 0);
        Self(store.blobs(Collection::Library))
    }

    /// Stores a file durably, by a hard link where it can; the file must not change afterwards. A
    /// blob that no row retains within a day is deleted.
    ///
    /// # Errors
    /// A disk is full, or the log, S3 or too many nodes do not answer.
    pub async fn store(&self, file: &Path) -> Result<Blob, Fault> {
        Ok(self.0.store(file, Redundancy::Required).await?)
    }

    /// As [`Self::store`], for a file whose checksum is known.
    ///
    /// # Errors
    /// As [`Self::store`].
    pub(crate) async fn store_hashed(&self, file: &Path, sha256: [u8; 32]) -> Result<Blob, Fault> {
        Ok(self.0.store_hashed(file, sha256, Redundancy::Required).await?)
    }

    /// Deletes a blob without waiting for the day to pass, unless a row retains it.
    pub fn abandon(&self, id: &str) {
        self.0.abandon(id);
    }

    /// Reads a range of up to 256 MiB, from wherever the blob is. What lies beyond the blob's end
    /// is left out.
    ///
    /// # Errors
    /// The blob is deleted or lost, or no copy can be reached.
    pub async fn read(&self, id: &str, range: Range<u64>) -> Result<Bytes, Fault> {
        Ok(self.0.read(id, range).await?)
    }

    /// As [`Self::read`], in pieces, for ranges of any length. If no copy can be reached, that
    /// shows here and not in the middle of a response.
    ///
    /// # Errors
    /// As [`Self::read`].
    pub async fn stream(&self, id: &str, range: Range<u64>) -> Result<Pieces, Fault> {
        Ok(self.0.stream(id, range).await?)
    }

    /// Makes the blob a local file at `to`, whole or not at all: a hard link to this node's copy,
    /// or a verified download. The file must not be written to.
    ///
    /// # Errors
    /// As [`Self::read`], or the disk is full.
    pub async fn materialise(&self, id: &str, to: &Path) -> Result<(), Fault> {
        Ok(self.0.materialise(id, to).await?)
    }

    /// The nodes that have it on their disks; none on S3.
    ///
    /// # Errors
    /// The blob is deleted.
    pub async fn holders(&self, id: &str) -> Result<Vec<NodeId>, NodeError> {
        self.0.holders(id).await
    }

    /// Checks that so many more bytes leave the disk's reserve and all reservations free.
    ///
    /// # Errors
    /// `StorageFull`.
    pub fn require_room(&self, bytes: u64) -> Result<(), NodeError> {
        self.reserve(bytes).map(drop)
    }

    /// As [`Self::require_room`], and keeps the room from others.
    ///
    /// # Errors
    /// `StorageFull`.
    pub fn reserve(&self, bytes: u64) -> Result<Reservation, NodeError> {
        self.0.volume().reserve(bytes).inspect_err(|_| count_refusals("space", 1))
    }

    /// The bytes of the disk that stay free.
    #[must_use]
    pub fn reserve_bytes(&self) -> u64 {
        self.0.volume().reserve_bytes()
    }

    /// A fresh path for a file that is to be stored. A restart removes what is left there.
    ///
    /// # Errors
    /// The folder cannot be created.
    pub async fn temporary(&self) -> io::Result<PathBuf> {
        self.0.volume().temporary().await
    }

    /// The folder that [`Self::temporary`] uses.
    #[must_use]
    pub(crate) fn scratch_folder(&self) -> PathBuf {
        self.0.volume().scratch_folder()
    }

    /// The folder for incomplete uploads, on the same file system as the blobs.
    #[must_use]
    pub(crate) fn uploads_folder(&self) -> PathBuf {
        self.0.volume().uploads_folder()
    }

    /// Whether this cluster may delete what its rows do not know in the folder.
    ///
    /// # Errors
    /// The disk fails, or the log does not answer.
    pub(crate) async fn stamp_folder(&self) -> io::Result<bool> {
        self.0.volume().stamp_folder().await
    }

    /// Whether the incomplete uploads at another node are to begin again elsewhere.
    #[must_use]
    pub(crate) fn has_lost_uploads(&self, node: NodeId) -> bool {
        self.0.volume().has_lost_uploads(node)
    }
}

fn count_refusals(reason: &'static str, refusals: u64) {
    metrics::counter!("stoa_library_refused_total", "reason" => reason).increment(refusals);
}
