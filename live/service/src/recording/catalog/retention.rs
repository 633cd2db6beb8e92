//! Retention of the files in the catalog and in the bucket. Every node applies its own settings to
//! the catalog, and the leader applies its own to the bucket.

use std::{io, time::Duration};

use live_origin::record::{FileRetention, Recordings};
use platform_files::{Bucket, Presence};
use proto::time::LogTime;
use state_streams::recordings::{self, FileKind, RecordingCommand};
use tokio::time::sleep;

use super::ClusterCatalog;

/// The pause between checks. A check reads one row of each index.
const CHECK_EVERY: Duration = Duration::from_secs(10);

/// Ends at once if files are kept for good.
pub(super) async fn run(catalog: &ClusterCatalog, recordings: &Recordings) {
    let retention = recordings.config().retention;
    if retention == FileRetention::default() {
        return;
    }
    loop {
        for kind in FileKind::ALL {
            if let Some(kept_for) = period(retention, kind)
                && catalog.log.has_leader()
                && let Err(error) = expire(catalog, recordings.bucket(), kind, kept_for).await
            {
                tracing::warn!(%error, "old recordings cannot be deleted; will retry");
                live_origin::failures::RECORDINGS_STUCK
                    .occurred("expiry", format_args!("Old recordings cannot be deleted: {error}"));
            }
        }
        sleep(CHECK_EVERY).await;
    }
}

/// How long the files of a kind are kept; `None`: for good.
pub(super) fn period(retention: FileRetention, kind: FileKind) -> Option<Duration> {
    let kept_for = match kind {
        FileKind::Recording => retention.recordings,
        FileKind::Screenshot => retention.screenshots,
    };
    (!kept_for.is_zero()).then_some(kept_for)
}

async fn expire(
    catalog: &ClusterCatalog,
    bucket: Option<&Bucket>,
    kind: FileKind,
    kept_for: Duration,
) -> io::Result<()> {
    let kept_ms = u64::try_from(kept_for.as_millis()).unwrap_or(u64::MAX);
    let before = LogTime(catalog.log.now().0.saturating_sub(kept_ms));
    // With a bucket, a file that is not there yet is nowhere else.
    let only_uploaded = catalog.has_bucket;

    let oldest =
        || catalog.rows(move |rows| recordings::expired(rows, kind, before, only_uploaded, 1));
    while !oldest().await?.is_empty() {
        catalog.submit(&RecordingCommand::Expire { kind, before, only_uploaded }).await?;
    }

    match bucket {
        Some(bucket) => expire_in_bucket(catalog, bucket, kind, before).await,
        None => Ok(()),
    }
}

/// Only the leader deletes, so that no node with older rows deletes a later file of the same name.
async fn expire_in_bucket(
    catalog: &ClusterCatalog,
    bucket: &Bucket,
    kind: FileKind,
    before: LogTime,
) -> io::Result<()> {
    let oldest = || catalog.rows(move |rows| recordings::expired_in_bucket(rows, kind, before, 1));
    while catalog.log.is_leader()
        && let Some(file) = oldest().await?.pop()
    {
        match bucket.presence(&file.name).await? {
            Presence::Present(bytes) if bytes == file.bytes => bucket.delete(&file.name).await?,
            Presence::Present(_) | Presence::Absent => {}
            Presence::Hidden => {
                let cause = format!("the keys may not read {}", bucket.location(&file.name));
                return Err(io::Error::new(io::ErrorKind::PermissionDenied, cause));
            }
        }
        catalog.submit(&RecordingCommand::LeftBucket(file)).await?;
    }
    Ok(())
}
