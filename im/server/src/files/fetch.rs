//! A file's bytes from this node's copy, from its cache, or from the store.

use std::{io, ops::Range, path::PathBuf, sync::Arc, time::Duration};

use cluster_store::{CachedCopy, Object, ObjectId, peer_protocol::Pieces};
use platform_files::checked::BlockSums;
use platform_runtime::spawn;
use proto::{error::NodeError, id::NodeId};
use state_chat::files::{Address, FileId, Part};
use state_machine::blobs::Place;
use tokio::time::timeout;

use crate::files::service::Service;

/// A request waits until a file of up to this size is in the cache.
const AWAITED_BYTES_MAX: u64 = 1 << 20;
/// It waits no longer than this, because the disk may hang.
const AWAITED_FOR_MAX: Duration = Duration::from_secs(3);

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
        let name = ObjectId::from(source.file).part(source.part.variant);
        let mut cached = None;
        if self.volume.has_copy(&name).await == Some(false) {
            cached = self.cached(source).await?;
        }
        self.volume.read_with_cache(&source.object(), &(&source.part).into(), range, cached).await
    }

    /// The copy in the cache, which is filled if need be. Nobody waits for a large file or a slow
    /// disk: the range is passed through meanwhile.
    async fn cached(
        self: &Arc<Self>,
        source: &Source,
    ) -> Result<Option<Arc<CachedCopy>>, NodeError> {
        let cached = self.cache.get(source.address());
        if cached.is_some() || self.volume.reason_to_stand_aside().is_some() {
            return Ok(cached);
        }

        let filled = spawn::task(Arc::clone(self).fill_cache(source.clone()));
        if source.part.bytes <= AWAITED_BYTES_MAX
            && let Ok(Ok(Err(error))) = timeout(AWAITED_FOR_MAX, filled).await
        {
            return Err(self.volume.explain(&source.file.into(), &error).await);
        }
        Ok(self.cache.get(source.address()))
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
    async fn download(&self, source: &Source) -> io::Result<(PathBuf, BlockSums)> {
        let path = self.volume.temporary().await?;
        let sums = self.volume.download(&source.object(), &(&source.part).into(), &path).await?;
        Ok((path, sums))
    }
}
