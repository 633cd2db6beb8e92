//! Requests between nodes about growing files.

use std::{io, ops::Range, sync::Arc};

use bytes::Bytes;
use cluster_mesh::{Channel, LinkError, Mesh};
use cluster_store::peer_protocol::Exchange;
use futures_util::{StreamExt as _, stream};
use live_origin::record::{Outline, Pieces, RemoteFile};
use platform_runtime::spawn;
use proto::error::ErrorCode;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use state_streams::recordings;

use super::{ClusterCatalog, io_error};

/// Most bytes of media in one request or answer.
pub(super) const PIECE_BYTES: u64 = 1 << 20;

/// A request, about the part with the id. Variants are append-only.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Request {
    /// To a mirror, which answers how many bytes it has, or why it takes none.
    Append(Append),
    /// To the writer: how long the file is.
    Len { id: u64 },
    /// To the writer: at most [`PIECE_BYTES`] of the file.
    Read { id: u64, range: Range<u64> },
    /// To the writer: the boxes behind the first `whole` bytes.
    Outline { id: u64, whole: u64 },
}

/// The next bytes of a growing file.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Append {
    pub(super) id: u64,
    pub(super) offset: u64,
    pub(super) bytes: Bytes,
    /// The file's last fragment ends with them.
    pub(super) is_last: bool,
}

/// Answers other nodes until the mesh ends.
pub(super) fn serve(catalog: &Arc<ClusterCatalog>, mesh: &Mesh) {
    let catalog = Arc::downgrade(catalog);
    let count_refusal =
        |_: &_| metrics::counter!("stoa_recording_mirror_failures_total").increment(1);
    cluster_store::peer_protocol::serve(
        mesh,
        Channel::Recordings,
        count_refusal,
        move |request, exchange| {
            let catalog = catalog.upgrade();
            async move {
                let Some(catalog) = catalog else { return Ok(()) };
                catalog.answer(request, exchange).await
            }
        },
    );
}

impl ClusterCatalog {
    async fn answer(&self, request: Request, exchange: Exchange) -> Result<(), LinkError> {
        match request {
            Request::Append(append) => {
                // A removed node cannot deliver its file, so its mirror must come to rest.
                let taken = if self.log.members().contains(&exchange.from) {
                    self.take_fragments(append).await.map_err(|error| error.to_string())
                } else {
                    Err("the writer is no member".to_owned())
                };
                exchange.reply(&taken).await
            }
            Request::Len { id } => exchange.reply(&self.growing.get(id).map(|(_, len)| len)).await,
            Request::Read { id, range } => {
                let piece = self.growing.read(id, range).await.ok();
                exchange.reply_piece(piece.as_deref()).await
            }
            Request::Outline { id, whole } => {
                let file = self.growing.get(id);
                let read =
                    move || file.and_then(|(file, len)| Outline::read(&file, whole, len).ok());
                exchange.reply(&spawn::blocking(read).await.ok().flatten()).await
            }
        }
    }

    async fn take_fragments(&self, append: Append) -> io::Result<u64> {
        let volume = self.blobs.volume();
        let _room = volume.reserve(append.bytes.len() as u64).map_err(io_error)?;
        self.mirrors.append(append).await
    }

    /// Asks the writer of a file. `NotFound`: the file has moved into the catalog.
    pub(super) async fn ask_writer<T: DeserializeOwned + Send>(
        &self,
        file: &RemoteFile,
        request: Request,
    ) -> io::Result<T> {
        let unavailable = || io_error(ErrorCode::StorageUnavailable.into());
        if !self.log.reachable().contains(&file.writer) {
            return Err(unavailable());
        }
        let answer: io::Result<Option<T>> = self.readers.ask(file.writer, &request).await;
        answer.map_err(|_| unavailable())?.ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    /// A range of another node's growing file, a request for each piece.
    pub(super) fn read_from_writer(
        self: Arc<Self>,
        file: &RemoteFile,
        range: Range<u64>,
    ) -> Pieces {
        let RemoteFile { id, writer, .. } = *file;
        let pieces = stream::try_unfold((self, range), move |(catalog, left)| async move {
            if left.is_empty() {
                return Ok(None);
            }
            let end = left.end.min(left.start.saturating_add(PIECE_BYTES));
            let request = Request::Read { id, range: left.start..end };
            let piece = match catalog.readers.read(vec![writer], &request, end - left.start).await {
                Ok(piece) => piece,
                Err(error) => catalog.read_delivered(id, left.start..end).await.ok_or(error)?,
            };
            Ok::<_, io::Error>(Some((piece, (catalog, end..left.end))))
        });
        pieces.boxed()
    }

    /// A piece of a part that has moved into the catalog while it was being read.
    async fn read_delivered(&self, id: u64, range: Range<u64>) -> Option<Bytes> {
        let entry = self.latest_rows(move |rows| {
            let name = recordings::part(rows, id)?.saved?.name;
            recordings::get(rows, &name).filter(|entry| entry.id == id)
        });
        let entry = entry.await.ok()?.filter(|entry| entry.file.bytes >= range.end)?;
        self.blobs.read(&entry.blob, range).await.ok()
    }
}
