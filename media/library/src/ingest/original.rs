//! From a complete file to the original of an asset.

use std::path::Path;

use media_model::{
    Fault,
    asset::{AssetFile, AssetState, FileRole},
};
use proto::error::{ErrorCode, NodeError, Retry};
use tokio::{fs::File, io::AsyncReadExt as _};

use crate::{
    Change,
    api::id,
    ingest::{service::Service, sniff},
};

/// The longest name of a file, as in most file systems.
const NAME_BYTES_MAX: usize = 255;

/// A complete file.
pub(crate) struct Original<'a> {
    pub(crate) path: &'a Path,
    pub(crate) sha256: [u8; 32],
    /// What its sender calls it; may be empty.
    pub(crate) name: &'a str,
    /// A warning that it lacks tracks of its source.
    pub(crate) omission: Option<String>,
}

impl Service {
    /// Stores the original, and hands the asset on to be prepared. Refuses with `AssetNotReady` if
    /// the asset has got one meanwhile.
    pub(crate) async fn add_original(
        &self,
        asset: &str,
        original: Original<'_>,
    ) -> Result<(), NodeError> {
        let file = describe(&original).await.map_err(refusal)?;
        let file = AssetFile { created_at: self.context.now(), ..file };
        let size =
            tokio::fs::metadata(original.path).await.map_err(|error| refusal(error.into()))?;
        self.reserve_quota(asset, size.len()).await?;

        let blob =
            self.blobs.store_hashed(original.path, original.sha256).await.map_err(refusal)?;
        let changes = vec![
            Change::RequireState { asset: asset.into(), state: AssetState::Uploading },
            Change::AddFile { asset: asset.into(), file, blob: blob.clone() },
            Change::Uploaded { asset: asset.into() },
        ];
        self.library.commit(changes).await.inspect_err(|_| self.blobs.abandon(&blob.id))
    }

    /// Deletes an asset, unless it has its original.
    pub(crate) async fn delete_incomplete(&self, asset: &str) -> Result<(), NodeError> {
        let require = Change::RequireState { asset: asset.into(), state: AssetState::Uploading };
        match self.library.commit(vec![require, Change::Delete { asset: asset.into() }]).await {
            Err(error) if is_settled(&error) => Ok(()),
            deleted => deleted,
        }
    }
}

/// Whether an error means that an asset does not wait for an original any more.
pub(crate) const fn is_settled(error: &NodeError) -> bool {
    matches!(error.code, ErrorCode::AssetNotReady | ErrorCode::AssetNotFound)
}

async fn describe(original: &Original<'_>) -> Result<AssetFile, Fault> {
    let mut head = Vec::new();
    File::open(original.path).await?.take(sniff::HEAD_BYTES).read_to_end(&mut head).await?;
    let (media_type, extension) = sniff::format_of(&head);
    let name = match original.name {
        "" => format!("original.{extension}"),
        name => match name.strip_suffix(".m3u8").or_else(|| name.strip_suffix(".mpd")) {
            Some(stem) => format!("{stem}.{extension}"),
            None => name.to_owned(),
        },
    };
    let (id, role, media_type) = (id::random("FI"), FileRole::Original, media_type.to_owned());
    let omission = original.omission.clone();
    Ok(AssetFile { id, role, name, media_type, omission, ..AssetFile::default() })
}

/// Every fault of storing may pass, and the bytes need not be sent again to find out.
fn refusal(fault: Fault) -> NodeError {
    let is_full = fault.kind == media_model::FaultKind::DiskFull;
    let code = if is_full { ErrorCode::StorageFull } else { ErrorCode::StorageUnavailable };
    NodeError {
        retry: Retry::After(cluster_store::peer_protocol::RETRY_AFTER),
        ..NodeError::new(code, fault.message)
    }
}

/// The last part of a path, without control characters and within the limit. May be empty.
pub(crate) fn file_name(path: &str) -> String {
    let name = path.rsplit(['/', '\\']).next().unwrap_or_default().replace(char::is_control, "");
    let name = name.trim();
    // The end has the extension.
    name.split_at(name.ceil_char_boundary(name.len().saturating_sub(NAME_BYTES_MAX))).1.to_owned()
}
