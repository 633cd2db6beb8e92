//! An object's bytes from wherever they are sound: this node's copy, other nodes, or S3.

use std::{io, iter, ops::Range, path::Path, pin::pin, sync::Arc, time::Duration};

use bytes::Bytes;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use platform_files::{
    checked::{BlockSummer, BlockSums, UNSUMMED_BYTES_MAX},
    disk,
};
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
};
use state_cluster::objects::{Object, ObjectId, Part, PartName, Record};
use state_machine::blobs::Place;
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;

use crate::{
    CachedCopy, Operation, Volume, local_copy::LocalCopy, peer_protocol::Pieces, peers,
    volume::LOCAL_PIECE_WITHIN,
};

/// Pieces of one range that are asked for at once.
const PIECES_AHEAD_MAX: usize = 3;
/// What is read from this node's disk at once. A copy without sums is so read only once.
const LOCAL_PIECE_BYTES: u64 = UNSUMMED_BYTES_MAX;
/// The further time for it if there is no other. Its copy may have to be read whole first.
const LAST_COPY_WITHIN: Duration = Duration::from_mins(1);

/// Where the pieces of a part are asked for.
#[derive(Clone)]
enum Source {
    Bucket,
    /// The first of these nodes that has a copy.
    Nodes(Arc<[NodeId]>),
}

/// A read that takes its pieces from this node's disk for as long as they are sound and come soon.
struct RangeRead {
    volume: Arc<Volume>,
    object: Object,
    part: Part,
    copy: LocalCopy,
    left: Range<u64>,
}

impl RangeRead {
    /// The next piece from the disk, or else all the rest from elsewhere.
    async fn advance(mut self) -> io::Result<Option<(Pieces, Self)>> {
        if self.left.is_empty() {
            return Ok(None);
        }
        let (pieces, end) = self.next_pieces().await?;
        self.left.start = end;
        Ok(Some((pieces, self)))
    }

    /// Also returns where they end.
    async fn next_pieces(&mut self) -> io::Result<(Pieces, u64)> {
        let Self { volume, object, part, copy, left } = self;
        let end = left.end.min((left.start + 1).next_multiple_of(LOCAL_PIECE_BYTES));
        let only = |piece: Bytes| (stream::iter([Ok(piece)]).boxed(), end);

        let mut local = pin!(copy.read(left.start..end));
        let has_failed = match timeout(LOCAL_PIECE_WITHIN, &mut local).await {
            Ok(Ok(piece)) => return Ok(only(piece)),
            Ok(Err(error)) => {
                let is_missing = error.kind() == io::ErrorKind::NotFound;
                if is_missing && object.nodes().contains(&volume.node.id) {
                    volume.note_missing(&object.id).await;
                }
                true
            }
            Err(_) => false,
        };

        match volume.read_elsewhere(object, part, left.clone()).await {
            Ok(pieces) => Ok((pieces, left.end)),
            Err(error) if has_failed => Err(error),
            Err(_) => Ok(only(timeout(LAST_COPY_WITHIN, local).await??)),
        }
    }
}

impl Volume {
    /// A verified range of a part. If nobody has it, that shows here and not in the middle of a
    /// response.
    ///
    /// # Errors
    /// `FileLost`, `FileNotFound` if it was deleted meanwhile, or `StorageUnavailable`.
    pub async fn read(
        self: &Arc<Self>,
        object: &Object,
        part: &Part,
        range: Range<u64>,
    ) -> Result<Pieces, NodeError> {
        self.read_with_cache(object, part, range, None).await
    }

    /// As [`Self::read`]. A `cached` copy takes the place of this node's own.
    ///
    /// # Errors
    /// As [`Self::read`].
    pub async fn read_with_cache(
        self: &Arc<Self>,
        object: &Object,
        part: &Part,
        range: Range<u64>,
        cached: Option<Arc<CachedCopy>>,
    ) -> Result<Pieces, NodeError> {
        let mut copy = LocalCopy::stored(self, object.id.part(part.variant), *part);
        if let Some(cached) = cached {
            copy = copy.in_cache(cached);
        }
        let left = range.start..range.end.min(part.bytes);
        let volume = Arc::clone(self);
        let read = RangeRead { volume, object: object.clone(), part: *part, copy, left };

        let pieces = stream::try_unfold(read, RangeRead::advance).try_flatten().boxed();
        match with_first_piece(pieces).await {
            Ok(pieces) => Ok(pieces),
            Err(error) => Err(self.explain(&object.id, &error).await),
        }
    }

    /// Writes a part from elsewhere to a new file, verified and synced, within the disk's reserve.
    /// Returns the sums of its blocks.
    ///
    /// # Errors
    /// No node has a sound copy, or the disk is full. Nothing is left at `to`.
    pub async fn download(
        self: &Arc<Self>,
        object: &Object,
        part: &Part,
        to: &Path,
    ) -> io::Result<BlockSums> {
        let name = object.id.part(part.variant);
        let source = self.source(object);
        let mut written = self.download_from(source.clone(), &name, part, to).await;

        if matches!(source, Source::Bucket) && written.as_ref().is_err_and(is_damage) {
            self.note_damage_in_bucket(&object.id);
        }

        // One copy is damaged, and the pieces may have come from several: each is tried alone.
        if let Source::Nodes(nodes) = source
            && written.as_ref().is_err_and(is_damage)
        {
            for node in nodes.iter().copied() {
                written = self.download_from(Source::Nodes([node].into()), &name, part, to).await;
                match &written {
                    Ok(_) => break,
                    Err(error) if is_damage(error) => peers::suspect(self, node, &object.id).await,
                    Err(_) => {}
                }
            }
        }

        if written.is_err() {
            disk::remove(to).await?;
        }
        written
    }

    /// Notes that this node has no copy of an object. If its row says otherwise, that is mended.
    pub async fn note_missing(&self, id: &ObjectId) {
        if let Ok(Record::Stored(object)) = self.record(id).await
            && !object.is_lost
            && object.nodes().contains(&self.node.id)
        {
            self.agenda.suspect(id);
        }
    }

    /// Why an object could not be read, in the terms of clients.
    pub async fn explain(&self, id: &ObjectId, error: &io::Error) -> NodeError {
        match self.record(id).await {
            Ok(Record::Deleted) => ErrorCode::FileNotFound.into(),
            Ok(Record::Stored(object)) if object.is_lost => ErrorCode::FileLost.into(),
            Ok(Record::Stored(Object { place: Place::Bucket, .. }))
                if error.kind() == io::ErrorKind::NotFound =>
            {
                self.record_failure(id, Operation::Read, error);
                self.agenda.set_in_bucket(id, false);
                NodeError::new(ErrorCode::FileLost, "the file is not in its S3 bucket")
            }
            _ => self.fail(id, Operation::Read, error),
        }
    }

    /// Whether another node in reach has a file of the size of an object's first part.
    pub(crate) async fn is_elsewhere(&self, object: &Object) -> bool {
        let Some(part) = object.parts.first() else { return false };
        let nodes = self.view().sources(object);
        let its_end = part.bytes..part.bytes;
        peers::read(self, nodes, &object.id.part(part.variant), part.bytes, its_end).await.is_ok()
    }

    /// Reads from another node or from S3. Nodes verify what they send but S3 does not, so a whole
    /// part is verified here too.
    async fn read_elsewhere(
        self: &Arc<Self>,
        object: &Object,
        part: &Part,
        range: Range<u64>,
    ) -> io::Result<Pieces> {
        let name = object.id.part(part.variant);
        let is_whole = range == (0..part.bytes);
        let pieces = self.read_from(self.source(object), &name, part.bytes, range);
        if !is_whole {
            return with_first_piece(pieces).await;
        }

        let volume = Arc::clone(self);
        let suspect = object.clone();
        let pieces = disk::verified(pieces, part.bytes, part.sha256).inspect_err(move |error| {
            if is_damage(error) && matches!(suspect.place, Place::Bucket) {
                volume.note_damage_in_bucket(&suspect.id);
            } else if is_damage(error) {
                spawn::task(Arc::clone(&volume).suspect_holders(suspect.clone()));
            }
        });
        with_first_piece(pieces.boxed()).await
    }

    /// No other copy can replace it, so the status warns until it is restored or deleted.
    fn note_damage_in_bucket(&self, id: &ObjectId) {
        self.record_failure(id, Operation::Verify, &"it has a wrong size or checksum in S3");
        self.agenda.set_damaged_in_bucket(id, true);
    }

    /// Reads an object whole from its bucket. False also if that fails.
    pub(crate) async fn is_sound_in_bucket(self: &Arc<Self>, object: &Object) -> bool {
        for part in &object.parts {
            let name = object.id.part(part.variant);
            let pieces = self.read_from(Source::Bucket, &name, part.bytes, 0..part.bytes);
            match disk::digest(pieces).await {
                Ok(sha256) if sha256 == part.sha256 => continue,
                Ok(_) => self.note_damage_in_bucket(&object.id),
                Err(error) => self.record_failure(&object.id, Operation::Verify, &error),
            }
            return false;
        }
        true
    }

    async fn suspect_holders(self: Arc<Self>, object: Object) {
        self.record_failure(&object.id, Operation::Verify, &"its bytes have a wrong checksum");
        for node in object.nodes().iter().filter(|node| **node != self.node.id) {
            peers::suspect(&self, *node, &object.id).await;
        }
    }

    fn source(&self, object: &Object) -> Source {
        match object.place {
            Place::Bucket => Source::Bucket,
            Place::Disks(_) => Source::Nodes(self.view().sources(object).into()),
        }
    }

    async fn download_from(
        self: &Arc<Self>,
        source: Source,
        name: &PartName,
        part: &Part,
        to: &Path,
    ) -> io::Result<BlockSums> {
        let room = self.space.reserve(part.bytes);
        let mut room = room.map_err(|full| io::Error::new(io::ErrorKind::StorageFull, full))?;

        let pieces = self.read_from(source, name, part.bytes, 0..part.bytes);
        let mut summer = BlockSummer::new(&part.sha256);
        let pieces = pieces.inspect_ok(|piece| {
            room.spend(piece.len() as u64);
            summer.update(piece);
        });
        disk::write_verified(to, pieces, &part.sha256).await?;
        Ok(summer.finish())
    }

    /// Each piece is a request and a task of its own. A slow reader so holds no stream between
    /// nodes, and a download outlives the node that began it.
    fn read_from(
        self: &Arc<Self>,
        source: Source,
        name: &PartName,
        bytes: u64,
        range: Range<u64>,
    ) -> Pieces {
        let pieces = pieces_of(range, peers::piece_bytes(self.collection));
        let volume = Arc::clone(self);
        let name = name.clone();

        let ask = move |piece| {
            let read = Arc::clone(&volume).read_piece(source.clone(), name.clone(), bytes, piece);
            let task = AbortOnDropHandle::new(spawn::task(read));
            async { task.await? }
        };
        stream::iter(pieces).map(ask).buffered(PIECES_AHEAD_MAX).boxed()
    }

    async fn read_piece(
        self: Arc<Self>,
        source: Source,
        name: PartName,
        bytes: u64,
        range: Range<u64>,
    ) -> io::Result<Bytes> {
        if let Source::Nodes(nodes) = source {
            return peers::read(&self, nodes.to_vec(), &name, bytes, range).await;
        }

        let wanted = range.end - range.start;
        let piece = self.require_bucket()?.read_range(&name.to_string(), range).await?;
        if piece.len() as u64 != wanted {
            self.note_damage_in_bucket(&name.object);
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(piece)
    }
}

/// The same pieces, once the first has come.
async fn with_first_piece(mut pieces: Pieces) -> io::Result<Pieces> {
    let Some(first) = pieces.try_next().await? else { return Ok(stream::empty().boxed()) };
    Ok(stream::iter([Ok(first)]).chain(pieces.fuse()).boxed())
}

fn is_damage(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::InvalidData
}

fn pieces_of(mut left: Range<u64>, piece_bytes: u64) -> impl Iterator<Item = Range<u64>> {
    iter::from_fn(move || {
        let piece = left.start..left.end.min(left.start.saturating_add(piece_bytes));
        left.start = piece.end;
        (!piece.is_empty()).then_some(piece)
    })
}

#[cfg(test)]
mod tests {
    use super::pieces_of;

    #[test]
    fn the_pieces_of_a_range_cover_it_once() {
        assert_eq!(pieces_of(5..26, 10).collect::<Vec<_>>(), [5..15, 15..25, 25..26]);
        assert_eq!(pieces_of(5..5, 10).count(), 0);
    }
}
