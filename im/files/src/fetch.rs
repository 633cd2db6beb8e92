//! A file's bytes from this node's copy, from its cache, or from the store.

use std::{io, ops::Range, path::PathBuf, sync::Arc};

use futures_util::StreamExt as _;
use proto::{error::NodeError, id::NodeId};
use state_machine::{
    blobs::Place,
    files::{Address, FileId, Part},
};
use storage_io::disk;
use storage_peers::Pieces;
use storage_store::{Object, ObjectId};
use tokio::fs::File;

use crate::service::Service;

/// A request waits until a file of up to this size is in the cache.
const AWAITED_BYTES_MAX: u64 = 1 << 20;

/// A part of a file, and where it is.
#[derive(Clone, Debug)]
pub(crate) struct Source {
    pub(crate) file: FileId,
    pub(crate) part: Part,
    /// Empty: S3.
    pub(crate) nodes: Vec<NodeId>,
}

impl Source {
    const fn address(&self) -> Address {
        Address { file: self.file, variant: self.part.variant }
    }

    fn object(&self) -> Object {
        let is_in_bucket = self.nodes.is_empty();
        Object {
            id: self.file.into(),
            parts: vec![(&self.part).into()],
            place: if is_in_bucket { Place::Bucket } else { Place::Disks(self.nodes.clone()) },
            is_in_use: true,
            is_lost: false,
        }
    }
}

impl Service {
    /// A range of a part. If nobody has it, that shows here and not in the middle of a response.
    pub(crate) async fn read(
        self: &Arc<Self>,
        source: &Source,
        range: Range<u64>,
    ) -> Result<Pieces, NodeError> {
        let mut local = self.open(source).await;
        if local.is_none() {
            let filled = tokio::spawn(Arc::clone(self).fill_cache(source.clone()));
            // Nobody waits for a large file: its range is passed through meanwhile.
            if source.part.bytes <= AWAITED_BYTES_MAX {
                if let Err(error) = filled.await.unwrap_or_else(|error| Err(error.into())) {
                    return Err(self.volume.explain(&source.file.into(), &error).await);
                }
                local = self.open(source).await;
            }
        }

        if let Some(file) = local
            && let Ok(pieces) = disk::read(file, range.clone()).await
        {
            return Ok(pieces.boxed());
        }
        self.volume.read(&source.object(), &(&source.part).into(), range).await
    }

    async fn open(&self, source: &Source) -> Option<File> {
        let name = ObjectId::from(source.file).part(source.part.variant);
        match self.volume.open_copy(&name, source.part.bytes).await {
            Some(file) => Some(file),
            None => self.cache.open(source.address()).await,
        }
    }

    /// A full disk is no error: the file is then passed through.
    async fn fill_cache(self: Arc<Self>, source: Source) -> io::Result<()> {
        self.volume.note_missing(&source.file.into()).await;

        let filled = self.cache.fill(source.address(), source.part.bytes, self.download(&source));
        match filled.await {
            Ok(()) if self.is_deleted(source.file).await => self.cache.remove(source.file).await,
            Err(error) if error.kind() != io::ErrorKind::StorageFull => Err(error),
            Ok(()) | Err(_) => Ok(()),
        }
    }

    /// Fetches a part into a temporary file.
    async fn download(&self, source: &Source) -> io::Result<PathBuf> {
        let path = self.volume.temporary().await?;
        self.volume.download(&source.object(), &(&source.part).into(), &path).await?;
        Ok(path)
    }
}
