//! One backup at a time in a location: the pruning of one would delete the new files of another.

use std::{
    fs::{File, TryLockError},
    path::Path,
    time::Duration,
};

use anyhow::{Context as _, bail};
use axum::body::Bytes;
use proto::time::LogTime;
use storage_io::{Bucket, disk};
use tokio::task::JoinHandle;

use super::location::{Location, PARTIAL};

/// In a bucket, the folder in which each running backup keeps a file.
const LEASES: &str = "locks";
const RENEW_EVERY: Duration = Duration::from_secs(20);
/// A lease that was not renewed for so long is that of a killed command.
const EXPIRES_AFTER_MS: u64 = 120_000;

/// Keeps other backups out until it is released.
pub(super) enum Lock {
    File { _locked: File },
    Lease { bucket: Bucket, key: String, renewing: JoinHandle<()> },
}

impl Lock {
    pub(super) async fn take(location: &Location, now: LogTime) -> anyhow::Result<Self> {
        match location {
            Location::Folder(folder) => Self::of_folder(folder).await,
            Location::Bucket(bucket) => Self::of_bucket(bucket, now).await,
        }
    }

    pub(super) async fn release(self) {
        if let Self::Lease { bucket, key, renewing } = self {
            renewing.abort();
            let _expires_by_itself = bucket.delete(&key).await;
        }
    }

    /// Also makes the folder, and removes the halves of files that an interrupted backup has left.
    async fn of_folder(folder: &Path) -> anyhow::Result<Self> {
        let making = || format!("making the folder {}", folder.display());
        disk::create_folder(folder).await.with_context(making)?;

        let file = File::create(folder.join("lock")).with_context(making)?;
        if let Err(TryLockError::WouldBlock) = file.try_lock() {
            bail!("another backup is writing to {}", folder.display());
        }

        disk::remove(&folder.join(PARTIAL)).await?;
        disk::create_folder(&folder.join(PARTIAL)).await?;
        Ok(Self::File { _locked: file })
    }

    /// Not every store has conditional writes. Of two that write first and list then, at least one
    /// sees the other.
    async fn of_bucket(bucket: &Bucket, now: LogTime) -> anyhow::Result<Self> {
        let key = format!("{LEASES}/{}-{}", now.0, std::process::id());
        let writing = || format!("writing to {}", bucket.location(""));
        renew(bucket, &key).await.with_context(writing)?;
        let rival = find_rival(bucket, &key).await.with_context(writing);

        let renewing = tokio::spawn(keep_renewing(bucket.clone(), key.clone()));
        let lock = Self::Lease { bucket: bucket.clone(), key, renewing };
        if matches!(rival, Ok(None)) {
            return Ok(lock);
        }

        lock.release().await;
        bail!(
            "another backup is writing to {}. If it was killed, wait two minutes, or delete {}",
            bucket.location(""),
            bucket.location(&rival?.unwrap_or_default())
        )
    }
}

/// The key of another lease that has not expired. Only the store's clock is compared.
async fn find_rival(bucket: &Bucket, own: &str) -> std::io::Result<Option<String>> {
    let now_ms = bucket.describe(own).await?.modified_ms;
    for lease in bucket.list(LEASES, "", usize::MAX).await? {
        if lease.modified_ms + EXPIRES_AFTER_MS < now_ms {
            bucket.delete(&lease.name).await?;
        } else if lease.name != own {
            return Ok(Some(lease.name));
        }
    }
    Ok(None)
}

async fn keep_renewing(bucket: Bucket, key: String) {
    loop {
        tokio::time::sleep(RENEW_EVERY).await;
        // A store that stays away fails the backup itself.
        let _is_tried_again = renew(&bucket, &key).await;
    }
}

async fn renew(bucket: &Bucket, key: &str) -> std::io::Result<()> {
    bucket.put_bytes(key, Bytes::from_static(b"a backup is running\n"), "text/plain").await
}
