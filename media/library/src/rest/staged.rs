//! Covers and tracks that a caller uploads, between storing their bytes and changing their asset.

use axum::http::HeaderMap;
use media_model::{Fault, asset::AssetFile};
use proto::error::NodeError;

use super::assets::change;
use crate::{AssetRecord, Change, Library, api::Error};

/// A file whose bytes are stored. They are removed again unless its changes are committed.
pub struct StagedFile {
    /// Its id.
    pub id: String,
    /// They add it to its asset, and remove what it replaces.
    pub changes: Vec<Change>,
    /// The text of the upload that viewers do not get.
    pub warnings: Vec<String>,
}

impl StagedFile {
    /// Stores `content` for a file of the asset. `changes` follow its addition.
    pub(super) async fn store(
        library: &Library,
        record: &AssetRecord,
        file: AssetFile,
        content: Vec<u8>,
        mut changes: Vec<Change>,
    ) -> Result<Self, Error> {
        library.blobs.require_room(content.len() as u64)?;
        let id = file.id.clone();
        let path = library.incoming.join(&id);
        let stored: Result<_, Fault> = async {
            tokio::fs::create_dir_all(&*library.incoming).await?;
            tokio::fs::write(&path, content).await?;
            library.blobs.store(&path).await
        }
        .await;
        // What stays is removed at the next start.
        let _ = tokio::fs::remove_file(&path).await;

        let blob = stored.map_err(NodeError::from)?;
        changes.insert(0, Change::AddFile { asset: record.asset.id.clone(), file, blob });
        Ok(Self { id, changes, warnings: Vec::new() })
    }

    /// Commits its changes under the request's `If-Match`. Returns the file and the warnings.
    pub(super) async fn commit(
        self,
        library: &Library,
        headers: &HeaderMap,
        record: &AssetRecord,
    ) -> Result<(AssetFile, Vec<String>), Error> {
        change(library, headers, &record.asset, self.changes).await?;
        Ok((library.find_file(&record.scope, &self.id).await?.file, self.warnings))
    }
}
