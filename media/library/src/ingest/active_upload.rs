//! An upload as it arrives: its checksum, its room on the disk and its progress. The checksum is
//! made on the way, so that a complete upload need not be read again.

use std::{collections::BTreeMap, io, path::Path, pin::pin};

use aws_lc_rs::digest::{Context, SHA256};
use cluster_store::peer_protocol::Pieces;
use futures_util::{StreamExt as _, TryStreamExt as _};
use parking_lot::Mutex;
use platform_files::{
    disk,
    tus::{self, Bounds, Chunk, Writer},
};
use platform_runtime::conditions::Condition;
use proto::error::NodeError;
use tokio::{fs::File, sync::watch};

use crate::{
    api::Error,
    blobs::{Blobs, Reservation},
};

const UPLOADS_FAILING: Condition = Condition::new(
    "uploadsFailing",
    "Check the library's disk and its owner.",
    "/docs/library/uploads.html#if-it-does-not-work",
);

/// The uploads at this node, by asset. Whoever has an upload's writer may take its entry out.
pub(crate) type ActiveUploads = Mutex<BTreeMap<String, ActiveUpload>>;

/// What a restart forgets of an upload, and can be made again from its file.
pub(crate) struct ActiveUpload {
    digest: Digest,
    room: Option<Reservation>,
    progress: watch::Sender<f64>,
}

/// The SHA-256 of the first so many bytes of a file.
#[derive(Clone)]
struct Digest {
    context: Context,
    bytes: u64,
}

impl ActiveUpload {
    pub(crate) fn new(progress: watch::Sender<f64>) -> Self {
        Self { digest: Digest::new(), room: None, progress }
    }

    /// Holds the room for the rest of an upload that is at `offset`.
    pub(crate) fn reserve(
        &mut self,
        blobs: &Blobs,
        offset: u64,
        length: Option<u64>,
    ) -> Result<(), NodeError> {
        self.progress.send_replace(share(offset, length));
        let rest = length.map_or(0, |length| length.saturating_sub(offset));
        if self.room.as_ref().map_or(0, Reservation::bytes) != rest {
            self.room = None;
            self.room = (rest > 0).then(|| blobs.reserve(rest)).transpose()?;
        }
        Ok(())
    }

    /// As [`Writer::append`], for a chunk that begins at the end of the file.
    pub(crate) async fn append(
        &mut self,
        writer: &Writer,
        (chunk, body): (&Chunk, &mut Pieces),
        length: Option<u64>,
        bounds: Bounds,
    ) -> Result<u64, Error> {
        self.digest.advance_to(writer.path(), chunk.offset).await.map_err(from_tus)?;
        let before = self.digest.clone();
        let body = body.by_ref().inspect_ok(|piece| {
            self.digest.update(piece);
            self.room.iter_mut().for_each(|room| room.spend(piece.len() as u64));
            self.progress.send_replace(share(self.digest.bytes, length));
        });
        let appended = writer.append(chunk, bounds, body).await;
        // Some of what passed may not have been kept.
        if appended.is_err() && writer.offset().await.ok() != Some(self.digest.bytes) {
            self.digest = before;
        }
        appended.map_err(from_tus)
    }

    /// The checksum of a file that has so many bytes.
    pub(crate) async fn sha256(&mut self, path: &Path, bytes: u64) -> io::Result<[u8; 32]> {
        self.digest.advance_to(path, bytes).await?;
        self.digest.context.clone().finish().as_ref().try_into().map_err(io::Error::other)
    }
}

impl Digest {
    fn new() -> Self {
        Self { context: Context::new(&SHA256), bytes: 0 }
    }

    fn update(&mut self, piece: &[u8]) {
        self.context.update(piece);
        self.bytes += piece.len() as u64;
    }

    /// Reads what it has not seen.
    async fn advance_to(&mut self, path: &Path, offset: u64) -> io::Result<()> {
        if self.bytes > offset {
            *self = Self::new();
        }
        if self.bytes < offset {
            let mut pieces = pin!(disk::read(File::open(path).await?, self.bytes..offset).await?);
            while let Some(piece) = pieces.try_next().await? {
                self.update(&piece);
            }
        }
        if self.bytes == offset { Ok(()) } else { Err(io::ErrorKind::UnexpectedEof.into()) }
    }
}

fn share(offset: u64, length: Option<u64>) -> f64 {
    length.map_or(0.0, |length| (offset as f64 / length.max(1) as f64).min(1.0))
}

/// What a client may know of an error; that of a disk goes to the log.
pub(crate) fn from_tus(error: impl Into<tus::Error>) -> Error {
    let error = error.into();
    if let tus::Error::Disk(error) = &error {
        tracing::warn!(%error, "an upload of the library cannot be written");
        UPLOADS_FAILING
            .occurred("", format_args!("An upload of the library was not written: {error}"));
    }
    NodeError::from(error).into()
}
