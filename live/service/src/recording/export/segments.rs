//! The playlists of an egress's segments in their bucket.

use std::io;

use live_core::record::SegmentPlaylist;
use platform_files::Bucket;
use proto::{egress::export::SegmentExport, id::EgressId};

const MEDIA_TYPE: &str = "application/vnd.apple.mpegurl";
/// The longest playlist that is read back.
const BYTES_MAX: u64 = 64 << 20;

/// Stores the playlists of an egress that runs.
pub(crate) async fn store_growing(
    bucket: &Bucket,
    export: &SegmentExport,
    egress: &EgressId,
    playlist: &SegmentPlaylist,
) -> io::Result<()> {
    store(bucket, export, playlist.growing(egress.as_str()), playlist.window(false)).await
}

/// Stores them with their end.
pub(super) async fn store_finished(
    bucket: &Bucket,
    export: &SegmentExport,
    playlist: &SegmentPlaylist,
) -> io::Result<()> {
    store(bucket, export, playlist.finished(), playlist.window(true)).await
}

/// What [`store_growing`] has stored for an egress. `None`: nothing, or it may not be read.
pub(crate) async fn read_growing(
    bucket: &Bucket,
    export: &SegmentExport,
    egress: &EgressId,
) -> io::Result<Option<SegmentPlaylist>> {
    let bytes = match bucket.len(&export.playlist).await {
        Ok(bytes @ 1..=BYTES_MAX) => bytes,
        Err(error) if !Bucket::is_refusal(&error) => return Err(error),
        Ok(_) | Err(_) => return Ok(None),
    };
    let text = bucket.read_range(&export.playlist, 0..bytes).await?;
    Ok(SegmentPlaylist::resume(&String::from_utf8_lossy(&text), egress.as_str()))
}

async fn store(
    bucket: &Bucket,
    export: &SegmentExport,
    whole: String,
    window: String,
) -> io::Result<()> {
    // The whole one comes first: the next holder must not take back what players have seen.
    bucket.put_bytes(&export.playlist, whole.into(), MEDIA_TYPE).await?;
    match &export.live_playlist {
        Some(key) => bucket.put_bytes(key, window.into(), MEDIA_TYPE).await,
        None => Ok(()),
    }
}
