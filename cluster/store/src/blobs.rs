//! Blobs: the objects of the library and of recordings, with their rows in `state_machine::blobs`.

use std::{io, ops::Range, path::Path, sync::Arc, time::Duration};

use bytes::Bytes;
use futures_util::TryStreamExt as _;
use platform_files::disk;
use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
};
use state_cluster::objects::{Object, ObjectId, Part, Record};
use state_machine::{
    blobs::{BlobCommand, Blobs, Place},
    chat_files::Variant,
};
use tokio::{
    fs::{self, File},
    time::timeout,
};

use crate::{
    Operation, Placement, Redundancy, Volume, local_copy::LocalCopy, peer_protocol::Pieces,
    volume::LOCAL_PIECE_WITHIN,
};

/// How long a new blob waits for a row that retains it.
const UNUSED_FOR: Duration = Duration::from_hours(24);
/// The longest range that is read into memory.
const READ_BYTES_MAX: u64 = 256 << 20;

/// Bytes that are stored durably.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Blob {
    /// Begins with `BL_` in the library, and with `RC_` among recordings.
    pub id: String,
    /// Its size.
    pub bytes: u64,
    /// In hexadecimal.
    pub sha256: String,
}

/// The blobs of one collection. Cheap to clone.
#[derive(Clone)]
pub struct BlobStore(Arc<Volume>);

impl BlobStore {
    pub(crate) const fn new(volume: Arc<Volume>) -> Self {
        Self(volume)
    }

    /// Their folder and its room.
    #[must_use]
    pub fn volume(&self) -> &Volume {
        &self.0
    }

    /// Stores a file durably, by a hard link where it can; the file must not change afterwards. A
    /// blob that no row retains within a day is deleted.
    ///
    /// # Errors
    /// A disk is full, or the log, S3 or too many nodes do not answer.
    pub async fn store(&self, file: &Path, redundancy: Redundancy) -> Result<Blob, NodeError> {
        let sha256 = disk::sha256(file).await.map_err(|error| unreadable(file, &error))?;
        self.store_hashed(file, sha256, redundancy).await
    }

    /// As [`Self::store`], for a file whose checksum is known.
    ///
    /// # Errors
    /// As [`Self::store`].
    pub async fn store_hashed(
        &self,
        file: &Path,
        sha256: [u8; 32],
        redundancy: Redundancy,
    ) -> Result<Blob, NodeError> {
        let volume = &self.0;
        let bytes = fs::metadata(file).await.map_err(|error| unreadable(file, &error))?.len();
        let object = ObjectId::new(volume.collection, rand::random());
        let id = object.to_string();

        let own_disk = Place::Disks(vec![volume.node.id]);
        let place = if volume.writable_bucket().is_some() { Place::Bucket } else { own_disk };
        let create =
            BlobCommand::Create { id: id.clone(), bytes, sha256, place, unused_for: UNUSED_FOR };
        volume.submit::<Blobs>(&create).await?;

        let part = Part { variant: Variant::Original, bytes, sha256 };
        let written = self.write(file, &object, part, redundancy).await;
        let placement = written.inspect_err(|_| self.abandon(&id))?;

        let nodes = placement.as_ref().map_or_else(Vec::new, |placement| placement.nodes.clone());
        volume.submit::<Blobs>(&BlobCommand::Store { id: id.clone(), nodes }).await?;
        Ok(Blob { id, bytes, sha256: hex::encode(sha256) })
    }

    /// Deletes a blob without waiting for the day to pass, unless a row retains it. If the command
    /// is lost, the blob expires.
    pub fn abandon(&self, id: &str) {
        drop(self.0.node.log.submit::<Blobs>(&BlobCommand::Abandon { id: id.into() }));
    }

    /// Reads a range of up to 256 MiB, from wherever the blob is. What lies beyond the blob's end
    /// is left out.
    ///
    /// # Errors
    /// The blob is deleted or lost, or no copy can be reached.
    pub async fn read(&self, id: &str, range: Range<u64>) -> Result<Bytes, NodeError> {
        let volume = &self.0;
        let name = parse(id)?.part(Variant::Original);

        if range.end.saturating_sub(range.start) <= READ_BYTES_MAX
            && let Some(part) = volume.known_parts.get(&name)
        {
            let mut copy = LocalCopy::stored(volume, name.clone(), part);
            if let Ok(Ok(bytes)) = timeout(LOCAL_PIECE_WITHIN, copy.read(range.clone())).await {
                return Ok(bytes);
            }
        }

        let (object, part) = self.existing(id).await?;
        volume.known_parts.insert(&name, part);
        if range.end.min(part.bytes).saturating_sub(range.start) > READ_BYTES_MAX {
            let message = "the range is too long to be read at once";
            return Err(NodeError::new(ErrorCode::FileTooLarge, message));
        }

        let pieces = volume.read(&object, &part, range).await?;
        match pieces.try_collect::<Vec<Bytes>>().await.as_deref() {
            Ok([only]) => Ok(only.clone()),
            Ok(pieces) => Ok(pieces.concat().into()),
            Err(error) => Err(volume.explain(&object.id, error).await),
        }
    }

    /// As [`Self::read`], in pieces, for ranges of any length. If no copy can be reached, that
    /// shows here and not in the middle of a response.
    ///
    /// # Errors
    /// As [`Self::read`].
    pub async fn stream(&self, id: &str, range: Range<u64>) -> Result<Pieces, NodeError> {
        let (object, part) = self.existing(id).await?;
        self.0.read(&object, &part, range).await
    }

    /// Makes the blob a local file at `to`, verified, and whole or not at all: a hard link to this
    /// node's copy, or a download. The file must not be written to.
    ///
    /// # Errors
    /// As [`Self::read`], or the disk is full.
    pub async fn materialise(&self, id: &str, to: &Path) -> Result<(), NodeError> {
        let (object, part) = self.existing(id).await?;

        // A file at `to` may be a link to a blob, and must not be written through.
        let partial = to.with_file_name(format!(".{:016x}.part", rand::random::<u64>()));
        let mut made = self.link_or_fetch(&object, &part, &partial).await;
        if made.is_ok() {
            made = fs::rename(&partial, to).await;
        }

        let removed = disk::remove(&partial).await;
        match made.and(removed) {
            Ok(()) => Ok(()),
            Err(error) => Err(self.0.explain(&object.id, &error).await),
        }
    }

    /// The nodes that have it on their disks; none on S3.
    ///
    /// # Errors
    /// The blob is deleted.
    pub async fn holders(&self, id: &str) -> Result<Vec<NodeId>, NodeError> {
        let (object, _) = self.existing(id).await?;
        Ok(object.nodes().to_vec())
    }

    async fn existing(&self, id: &str) -> Result<(Object, Part), NodeError> {
        let gone = || NodeError::new(ErrorCode::FileNotFound, "the file has been deleted");
        let Record::Stored(object) = self.0.find(&parse(id)?).await? else { return Err(gone()) };
        let part = object.parts.first().copied().ok_or_else(gone)?;
        Ok((object, part))
    }

    /// `None`: it is in the bucket.
    async fn write(
        &self,
        file: &Path,
        id: &ObjectId,
        part: Part,
        redundancy: Redundancy,
    ) -> Result<Option<Placement>, NodeError> {
        let volume = &self.0;
        let failed = |error| volume.fail(id, Operation::Copy, &error);

        if let Some(bucket) = volume.writable_bucket() {
            let put = async { bucket.put(id.as_str(), File::open(file).await?).await };
            return put.await.map(|()| None).map_err(failed);
        }

        self.keep_own_copy(file, id, part.bytes).await.map_err(failed)?;
        volume.replicate(id, &[part], redundancy).await.map(Some)
    }

    async fn keep_own_copy(&self, file: &Path, id: &ObjectId, bytes: u64) -> io::Result<()> {
        let volume = &self.0;
        let path = volume.folder.temporary().await?;

        let kept = async {
            if fs::hard_link(file, &path).await.is_err() {
                let room = volume.reserve(bytes);
                let _room =
                    room.map_err(|full| io::Error::new(io::ErrorKind::StorageFull, full))?;
                fs::copy(file, &path).await?;
            }
            File::open(&path).await?.sync_data().await?;
            volume.folder.keep(&path, &id.part(Variant::Original)).await
        };
        let kept = kept.await;
        disk::remove(&path).await?;
        kept
    }

    async fn link_or_fetch(&self, object: &Object, part: &Part, to: &Path) -> io::Result<()> {
        let volume = &self.0;
        let name = object.id.part(part.variant);
        let is_sound = volume.check_copy(&name, part).await.is_ok();
        if is_sound && fs::hard_link(volume.folder.copy(&name), to).await.is_ok() {
            return Ok(());
        }

        // `to` may be on another disk than the volume.
        disk::check_space(to, part.bytes, volume.reserve_bytes()).await?;
        match volume.folder.open_copy(&name, part.bytes).await.filter(|_| is_sound) {
            Some(copy) => {
                let pieces = disk::read(copy, 0..part.bytes).await?;
                disk::write_verified(to, pieces, &part.sha256).await
            }
            None => volume.download(object, part, to).await.map(drop),
        }
    }
}

impl std::fmt::Debug for BlobStore {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "blobs of {}", self.0.collection.name())
    }
}

fn parse(id: &str) -> Result<ObjectId, NodeError> {
    id.parse().map_err(|_| NodeError::new(ErrorCode::FileNotFound, "there is no such file"))
}

fn unreadable(file: &Path, error: &io::Error) -> NodeError {
    tracing::warn!(?file, %error, "a file that is to be stored cannot be read");
    crate::failures::refusal(error)
}
