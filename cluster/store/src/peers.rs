//! Requests between nodes, and their answers.
//!
//! Bytes travel on the channel of chat's files or on that of blobs, in the forms that released
//! versions know. All variants are append-only.

use std::{collections::BTreeSet, io, ops::Range, sync::Arc, time::Duration};

use bytes::Bytes;
use cluster_mesh::{Channel, LinkError};
use platform_files::tus::Chunk;
use proto::id::NodeId;
use serde::{Deserialize, Serialize};
use state_cluster::objects::{Collection, Object, ObjectId, Part, PartName, Record};
use state_machine::{
    blobs::Place,
    chat_files,
    chat_files::{Address, FileId, Variant},
};
use tokio::time::timeout;

use crate::{
    NodeReport, Store, Volume,
    failures::count_refusal,
    local_copy::LocalCopy,
    peer_protocol::{Exchange, Patience, Peers},
};

/// The time to catch up with the log, for a piece of an object that this node has no row of.
const ROW_WITHIN: Duration = Duration::from_secs(2);

/// A request on the channel of chat's files. Their service listens there, and passes `Read` and
/// `Copy` on to [`Volume::answer_read`] and [`Volume::answer_copy`].
#[derive(Debug, Serialize, Deserialize)]
pub enum FilesRequest {
    /// A request of tus.
    Advance { file: FileId, chunk: Option<Chunk> },
    /// A piece of a copy that has `bytes`.
    Read { address: Address, bytes: u64, range: Range<u64> },
    /// Asks the node to fetch a copy from this one.
    Copy { file: FileId, parts: Vec<chat_files::Part> },
    /// Answered by the `Option<Part>` that the back end is reviewing.
    InReview { file: FileId },
    /// Answered by the node's free space and failures.
    Status,
}

/// A request on the channel of blobs.
#[derive(Debug, Serialize, Deserialize)]
enum BlobRequest {
    /// A piece of the node's copy.
    Read { id: String, range: Range<u64> },
    /// Asks the node to fetch a copy from this one.
    Copy { id: String, bytes: u64, sha256: [u8; 32] },
}

/// A request on the store's own channel. Each is answered by a [`NodeReport`] as JSON text, which
/// can gain fields.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum StoreRequest {
    /// Nothing but the report.
    Report,
    /// A node is being removed. This must be repeated until it is.
    Leaving(NodeId),
    /// The node's copy of an object gave a wrong checksum.
    Suspect(ObjectId),
    /// Asks the node to check all its copies against their checksums now.
    Scrub,
    /// The node itself is removed in a moment; `false`: that was refused.
    Removing(bool),
    /// Asks the node to stamp its folders with this cluster's id, whatever they had.
    TakeOver,
    /// The sender is new, and does not reach these members. Their copies count as gone at once.
    Replacing(BTreeSet<NodeId>),
}

/// Who waits for a copy.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Urgency {
    /// A client, which can try again.
    Upload,
    /// Nobody.
    Repair,
}

impl Urgency {
    /// How long the last node that is left may fetch nothing. It syncs or verifies meanwhile, which
    /// takes longer for more `bytes`.
    fn silence_max(self, bytes: u64) -> Duration {
        let (at_least, bytes_per_s) = match self {
            Self::Upload => (Duration::from_secs(15), 4 << 20),
            Self::Repair => (Duration::from_mins(10), 1 << 20),
        };
        at_least + Duration::from_secs(bytes / bytes_per_s)
    }
}

/// The most that one request reads.
pub(crate) const fn piece_bytes(collection: Collection) -> u64 {
    match collection {
        Collection::Files => 1 << 20,
        Collection::Library | Collection::Recordings => 2 << 20,
    }
}

/// A piece of a part of so many `bytes`, from the first of `nodes` that has it.
pub(crate) async fn read(
    volume: &Volume,
    nodes: Vec<NodeId>,
    name: &PartName,
    bytes: u64,
    range: Range<u64>,
) -> io::Result<Bytes> {
    let wanted = range.end - range.start;
    match name.object.file() {
        Some(file) => {
            let address = Address { file, variant: name.variant };
            volume.peers.read(nodes, &FilesRequest::Read { address, bytes, range }, wanted).await
        }
        None => {
            let request = BlobRequest::Read { id: name.to_string(), range };
            volume.peers.read(nodes, &request, wanted).await
        }
    }
}

/// Has one of `nodes` make sure that it has a sound copy, and says which. Those that have answered
/// leave the list.
pub(crate) async fn copy(
    volume: &Volume,
    nodes: &mut Vec<NodeId>,
    id: &ObjectId,
    parts: &[Part],
    urgency: Urgency,
) -> io::Result<NodeId> {
    let bytes = parts.iter().map(|part| part.bytes).sum();
    let fetches = volume.transfers.follow(id);
    let heard_at = |node: NodeId| fetches.lock().get(&node).copied();
    let patience = Patience { silence_max: urgency.silence_max(bytes), heard_at: &heard_at };

    if let Some(file) = id.file() {
        // A copy needs no media type.
        let with_type = |&Part { variant, bytes, sha256 }: &Part| chat_files::Part {
            variant,
            mime: String::new(),
            bytes,
            sha256,
        };
        let request = FilesRequest::Copy { file, parts: parts.iter().map(with_type).collect() };
        return volume.peers.copy(nodes, &request, patience).await;
    }

    let Part { sha256, .. } = parts.first().ok_or(io::ErrorKind::InvalidInput)?;
    let request = BlobRequest::Copy { id: id.to_string(), bytes, sha256: *sha256 };
    volume.peers.copy(nodes, &request, patience).await
}

/// Has a node check its copy of an object. If it does not hear this, its scrub finds the damage.
pub(crate) async fn suspect(volume: &Volume, node: NodeId, id: &ObjectId) {
    let _unanswered = ask(&volume.node.peers, node, &StoreRequest::Suspect(id.clone())).await;
}

/// Another node's report after a request.
pub(crate) async fn ask(
    peers: &Peers,
    node: NodeId,
    request: &StoreRequest,
) -> io::Result<NodeReport> {
    let json: String = peers.ask(node, request).await?;
    // From bytes, as the commands read it, so that the report has one reader.
    Ok(serde_json::from_slice(json.as_bytes())?)
}

/// Answers other nodes until the mesh ends.
pub(crate) fn serve(store: &Store) {
    let mesh = &store.0.node.mesh;

    let shared = store.clone();
    let answer = move |request, exchange| answer_blob_request(shared.clone(), request, exchange);
    crate::peer_protocol::serve(mesh, Channel::Blobs, |_| count_refusal("busy", 1), answer);

    let shared = store.clone();
    let answer = move |request: StoreRequest, exchange: Exchange| {
        shared.0.node.regions.on_request(exchange.from);
        let store = shared.clone();
        async move {
            let report = store.handle(&request).await;
            let Ok(report) = serde_json::to_string(&report) else { return Ok(()) };
            exchange.reply(&report).await
        }
    };
    crate::peer_protocol::serve(mesh, Channel::Storage, |_| count_refusal("busy", 1), answer);
}

async fn answer_blob_request(
    store: Store,
    request: BlobRequest,
    exchange: Exchange,
) -> Result<(), LinkError> {
    let (BlobRequest::Read { id, .. } | BlobRequest::Copy { id, .. }) = &request;
    let Ok(id) = id.parse::<ObjectId>() else { return Ok(()) };
    let volume = store.volume(id.collection());

    match request {
        BlobRequest::Read { range, .. } => {
            volume.answer_read(&id.part(Variant::Original), None, range, exchange).await
        }
        BlobRequest::Copy { bytes, sha256, .. } => {
            let parts = vec![Part { variant: Variant::Original, bytes, sha256 }];
            volume.answer_copy(id, parts, exchange).await
        }
    }
}

impl Volume {
    /// Answers another node's request for a piece. With `bytes`, the copy must have that size.
    ///
    /// # Errors
    /// The link fails.
    pub async fn answer_read(
        self: &Arc<Self>,
        name: &PartName,
        bytes: Option<u64>,
        range: Range<u64>,
        exchange: Exchange,
    ) -> Result<(), LinkError> {
        let end = range.end.min(range.start.saturating_add(piece_bytes(self.collection)));
        let piece = self.read_for(exchange.from, name, bytes, range.start..end).await.ok();

        if piece.is_none() {
            self.note_missing(&name.object).await;
        }
        exchange.reply_piece(piece.as_deref()).await
    }

    async fn read_for(
        self: &Arc<Self>,
        node: NodeId,
        name: &PartName,
        bytes: Option<u64>,
        range: Range<u64>,
    ) -> io::Result<Bytes> {
        let is_being_copied = self.transfers.on_fetch(&name.object, node);
        // This asks only whether there is a copy, and must not wait until one without sums is read.
        if range.is_empty() {
            return Ok(self.folder.read_unverified(name, bytes, range).await?.into());
        }
        if let Some(part) = self.known_parts.get(name) {
            return LocalCopy::stored(self, name.clone(), part).read(range).await;
        }

        let mut record = self.record(&name.object).await;
        if !is_being_copied && !matches!(record, Ok(Record::Stored(_))) {
            // Without a copy, this node need not catch up to say so.
            self.folder.read_unverified(name, bytes, 0..0).await?;
            record = timeout(ROW_WITHIN, self.find(&name.object)).await?;
        }

        match record.map_err(io::Error::other)? {
            Record::Stored(object) => {
                let part = object.parts.iter().find(|part| part.variant == name.variant);
                let part = *part.ok_or(io::ErrorKind::NotFound)?;
                self.known_parts.insert(name, part);
                LocalCopy::stored(self, name.clone(), part).read(range).await
            }
            // It has just been written, and a node that takes a copy verifies the whole of it.
            Record::Writing => Ok(self.folder.read_unverified(name, bytes, range).await?.into()),
            Record::Deleted | Record::Unknown => Err(io::ErrorKind::NotFound.into()),
        }
    }

    /// Answers another node's request to take a copy from it.
    ///
    /// # Errors
    /// The link fails.
    pub async fn answer_copy(
        self: &Arc<Self>,
        id: ObjectId,
        parts: Vec<Part>,
        exchange: Exchange,
    ) -> Result<(), LinkError> {
        let place = Place::Disks(vec![exchange.from]);
        let object = Object { id, parts, place, is_in_use: true, is_lost: false };
        let taken = self.take_copy(&object).await;
        exchange.reply_copied(taken).await
    }
}
