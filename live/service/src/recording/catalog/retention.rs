//! Retention of the files in the catalog. Every node applies its own settings to all of them.

use std::{io, time::Duration};

use live_origin::record::FileRetention;
use proto::time::LogTime;
use state_streams::recordings::{self, FileKind, RecordingCommand};
use tokio::time::sleep;

use super::ClusterCatalog;

/// The pause between checks. A check reads one row of an index.
const CHECK_EVERY: Duration = Duration::from_secs(10);

/// Ends at once if files are kept for good.
pub(super) async fn run(catalog: &ClusterCatalog, retention: FileRetention) {
    if retention == FileRetention::default() {
        return;
    }
    let periods = [
        (FileKind::Recording, retention.recordings),
        (FileKind::Screenshot, retention.screenshots),
    ];
    loop {
        for (kind, kept_for) in periods {
            if !kept_for.is_zero()
                && catalog.log.has_leader()
                && let Err(error) = expire(catalog, kind, kept_for).await
            {
                tracing::warn!(%error, "old recordings cannot be deleted; will retry");
                live_origin::failures::RECORDINGS_STUCK
                    .occurred("expiry", format_args!("Old recordings cannot be deleted: {error}"));
            }
        }
        sleep(CHECK_EVERY).await;
    }
}

async fn expire(catalog: &ClusterCatalog, kind: FileKind, kept_for: Duration) -> io::Result<()> {
    let kept_ms = u64::try_from(kept_for.as_millis()).unwrap_or(u64::MAX);
    let before = LogTime(catalog.log.now().0.saturating_sub(kept_ms));
    // With a bucket, a file that is not there yet is nowhere else.
    let only_uploaded = catalog.has_bucket;

    let oldest =
        || catalog.rows(move |rows| recordings::expired(rows, kind, before, only_uploaded, 1));
    while !oldest().await?.is_empty() {
        catalog.submit(&RecordingCommand::Expire { kind, before, only_uploaded }).await?;
    }
    Ok(())
}
