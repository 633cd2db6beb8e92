//! The slides of whiteboards, which are kept with the library's files.

use std::{io, ops::Range, sync::Arc};

use bytes::Bytes;
use cluster_store::{BlobStore, Collection, Redundancy, Store};
use futures_util::future::BoxFuture;
use proto::error::{ErrorCode, NodeError};
use rooms_routes::SlideStore;
use tokio::fs;

struct SlideBlobs(BlobStore);

pub(crate) fn kept_in(store: &Store) -> Arc<dyn SlideStore> {
    Arc::new(SlideBlobs(store.blobs(Collection::Library)))
}

impl SlideStore for SlideBlobs {
    fn store(&self, image: Bytes) -> BoxFuture<'static, Result<String, NodeError>> {
        Box::pin(store(self.0.clone(), image))
    }

    fn read<'a>(
        &'a self,
        id: &'a str,
        range: Range<u64>,
    ) -> BoxFuture<'a, Result<Bytes, NodeError>> {
        Box::pin(self.0.read(id, range))
    }

    fn abandon(&self, id: &str) {
        self.0.abandon(id);
    }
}

/// Returns the id of the new blob.
async fn store(blobs: BlobStore, image: Bytes) -> Result<String, NodeError> {
    let _space = blobs.volume().reserve(image.len() as u64)?;
    let path = blobs.volume().temporary().await.map_err(|error| unwritable(&error))?;

    let stored = match fs::write(&path, &image).await {
        Ok(()) => blobs.store(&path, Redundancy::Required).await,
        Err(error) => Err(unwritable(&error)),
    };
    // What stays is removed when the node starts again.
    let _ = fs::remove_file(&path).await;
    Ok(stored?.id)
}

fn unwritable(error: &io::Error) -> NodeError {
    // No finding: the client gets the error.
    tracing::warn!(%error, "a slide cannot be written");
    ErrorCode::StorageUnavailable.into()
}
