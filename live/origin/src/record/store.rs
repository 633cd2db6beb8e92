//! What the recordings in S3 contain.

use std::io;

use futures_util::{StreamExt as _, stream};
use live_core::{
    mp4::read::{BoxWalker, FileSection},
    record::is_name,
};
use platform_files::Bucket;

use super::RecordedFile;

/// The head of a recording is within so many bytes.
pub(super) const HEAD_BYTES: u64 = 16 * 1024;
/// Heads that are read at the same time.
const HEADS_MAX: usize = 16;

/// Up to `limit` recordings whose names begin with `prefix` and come after `after`, in order.
///
/// # Errors
/// The store does not answer.
pub(super) async fn list(
    bucket: &Bucket,
    prefix: &str,
    after: &str,
    limit: usize,
) -> io::Result<Vec<RecordedFile>> {
    let found = bucket.names(prefix, after, limit, is_name).await?;
    let looks = found.into_iter().map(|(name, bytes)| look(bucket, name, bytes));
    Ok(stream::iter(looks).buffered(HEADS_MAX).collect().await)
}

/// A recording's metadata, if its header can be read.
async fn look(bucket: &Bucket, name: String, bytes: u64) -> RecordedFile {
    let (mut began_s, mut lasts_ms) = (0, 0);
    let range = 0..bytes.min(HEAD_BYTES);
    if let Ok(front) = bucket.read_range(&name, range).await
        && let Some(FileSection::Head(head)) = BoxWalker::new(bytes).first_section(&front)
    {
        (began_s, lasts_ms) = (head.made_s, head.lasts_ms);
    }
    RecordedFile::new(name, bytes, began_s, lasts_ms)
}
