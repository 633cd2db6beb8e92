//! A time line as a file of an asset.

use std::io;

use media_library::{Change, Library, StoredFile, api::id, blobs::Blob};
use media_model::{
    Fault,
    asset::{AssetFile, FileRole},
    audience::AudienceTimeline,
};

/// Stores a time line, and returns the change that adds it to an asset as a report of this name.
pub(crate) async fn add(
    library: &Library,
    asset: &str,
    name: &str,
    timeline: &AudienceTimeline,
) -> Result<Change, Fault> {
    let blob = store(library, &serde_json::to_vec(timeline).map_err(io::Error::from)?).await?;
    let file = AssetFile {
        id: id::derived("FI", &[asset.as_bytes(), name.as_bytes(), blob.sha256.as_bytes()]),
        role: FileRole::Report,
        name: name.into(),
        media_type: "application/json".into(),
        ..AssetFile::default()
    };
    Ok(Change::AddFile { asset: asset.into(), file, blob })
}

pub(crate) async fn read(
    library: &Library,
    stored: &StoredFile,
) -> Result<AudienceTimeline, Fault> {
    let json = library.blobs().read(&stored.blob, 0..stored.file.bytes).await?;
    Ok(serde_json::from_slice(&json).map_err(io::Error::from)?)
}

/// Makes a blob of a few bytes.
pub(crate) async fn store(library: &Library, bytes: &[u8]) -> Result<Blob, Fault> {
    let path = library.blobs().temporary().await?;
    tokio::fs::write(&path, bytes).await?;
    let blob = library.blobs().store(&path).await;
    // What stays is removed at the next start.
    let _ = tokio::fs::remove_file(path).await;
    blob
}
