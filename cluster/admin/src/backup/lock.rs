//! One backup at a time in a location: the pruning of one would delete the new files of another.
//!
//! Not every store has conditional writes. So in a bucket, each backup writes a *lease* and then
//! lists the leases, and runs only once it sees no other. Of two, at least one sees the other. So
//! that they do not all give up, the first in the order of the keys waits while the others leave.

use std::{
    fs::{File, TryLockError},
    hash::{BuildHasher as _, RandomState},
    path::Path,
    sync::Arc,
    time::Duration,
};

use anyhow::{Context as _, bail, ensure};
use axum::body::Bytes;
use parking_lot::Mutex;
use platform_files::{Bucket, Listed, disk};
use platform_runtime::spawn;
use proto::time::LogTime;
use tokio::task::JoinHandle;

use super::location::{Location, PARTIAL};

/// In a bucket, the folder in which each running backup keeps a file.
pub(super) const LEASES: &str = "locks";
const RENEW_EVERY: Duration = Duration::from_secs(20);
/// A lease that was not renewed for so long is that of a killed command.
const EXPIRES_AFTER_MS: u64 = 120_000;
/// The texts of a lease, which a listing tells apart by their sizes. Released programs write only
/// the first.
const RUNNING: &str = "a backup is running\n";
const WAITING: &str = "a backup is waiting for its turn\n";
/// How often the first of several looks whether the others have left, and the pause between.
const LOOKS_MAX: usize = 120;
const LOOK_EVERY: Duration = Duration::from_millis(250);

/// Keeps other backups out until it is released.
pub(super) enum Lock {
    File { _locked: File },
    Lease { lease: Arc<Lease>, renewing: JoinHandle<()> },
}

/// Another backup has the lock. The text names the location.
#[derive(Debug, thiserror::Error)]
#[error("another backup is writing to {0}")]
pub(super) struct Locked(String);

/// The file of a running backup in a bucket.
pub(super) struct Lease {
    bucket: Bucket,
    key: String,
    renewals: Mutex<Renewals>,
}

/// When a lease was written, by the store's clock, which goes on while this machine is suspended.
#[derive(Default)]
struct Renewals {
    last_ms: Option<u64>,
    has_lapsed: bool,
}

impl Renewals {
    fn record(&mut self, at_ms: u64) {
        self.has_lapsed |= self.last_ms.is_some_and(|last_ms| last_ms + EXPIRES_AFTER_MS < at_ms);
        self.last_ms = self.last_ms.max(Some(at_ms));
    }
}

/// What a backup does about the other leases, with the key of the one that decides it.
#[derive(Debug, PartialEq, Eq)]
enum Turn {
    Run,
    Wait(String),
    Leave(String),
}

impl Turn {
    fn of(own: &str, rivals: &[Listed]) -> Self {
        let runs = |rival: &&Listed| rival.bytes != WAITING.len() as u64;
        let is_earlier = |rival: &&Listed| rival.name.as_str() < own;
        match rivals.iter().find(runs).or_else(|| rivals.iter().find(is_earlier)) {
            Some(winner) => Self::Leave(winner.name.clone()),
            None => rivals.first().map_or(Self::Run, |rival| Self::Wait(rival.name.clone())),
        }
    }
}

impl Lease {
    /// Returns the store's time.
    async fn write(&self, text: &'static str) -> std::io::Result<u64> {
        self.bucket.put_bytes(&self.key, Bytes::from_static(text.as_bytes()), "text/plain").await?;
        let now_ms = self.bucket.describe(&self.key).await?.modified_ms;
        self.renewals.lock().record(now_ms);
        Ok(now_ms)
    }

    /// Makes this the lease of the running backup, or returns the key of the one that prevents it.
    async fn contend(&self) -> std::io::Result<Option<String>> {
        let now_ms = self.write(WAITING).await?;
        let mut looks = 0;
        loop {
            looks += 1;
            match Turn::of(&self.key, &self.rivals(now_ms).await?) {
                Turn::Run => return self.write(RUNNING).await.map(|_| None),
                Turn::Wait(_) if looks < LOOKS_MAX => tokio::time::sleep(LOOK_EVERY).await,
                Turn::Wait(rival) | Turn::Leave(rival) => return Ok(Some(rival)),
            }
        }
    }

    /// The other leases that have not expired. Only the store's clock is compared.
    async fn rivals(&self, now_ms: u64) -> std::io::Result<Vec<Listed>> {
        let mut rivals = Vec::new();
        let listed = self.bucket.list(LEASES, "", usize::MAX).await?;
        for lease in listed.into_iter().filter(|file| is_lease(&file.name)) {
            if lease.modified_ms + EXPIRES_AFTER_MS < now_ms {
                self.bucket.delete(&lease.name).await?;
            } else if lease.name != self.key {
                rivals.push(lease);
            }
        }
        Ok(rivals)
    }
}

impl Lock {
    pub(super) async fn take(location: &Location, now: LogTime) -> anyhow::Result<Self> {
        match location {
            Location::Folder(folder) => Self::of_folder(folder).await,
            Location::Bucket(bucket) => Self::of_bucket(bucket, now).await,
        }
    }

    /// Fails if another backup may have run since the lock was taken, and deleted this one's files.
    pub(super) async fn confirm(&self) -> anyhow::Result<()> {
        let Self::Lease { lease, .. } = self else { return Ok(()) };
        let shown = lease.bucket.location(&lease.key);
        lease.write(RUNNING).await.with_context(|| format!("renewing {shown}"))?;
        ensure!(
            !lease.renewals.lock().has_lapsed,
            "{shown} was not renewed for two minutes, so another backup may have run meanwhile. Run the command again"
        );
        Ok(())
    }

    pub(super) async fn release(self) {
        if let Self::Lease { lease, renewing } = self {
            renewing.abort();
            let _expires_by_itself = lease.bucket.delete(&lease.key).await;
        }
    }

    /// Also makes the folder, and removes the halves of files that an interrupted backup has left.
    async fn of_folder(folder: &Path) -> anyhow::Result<Self> {
        let making = || format!("making the folder {}", folder.display());
        disk::create_folder(folder).await.with_context(making)?;

        let file = File::create(folder.join("lock")).with_context(making)?;
        if let Err(TryLockError::WouldBlock) = file.try_lock() {
            bail!(Locked(folder.display().to_string()));
        }

        disk::remove(&folder.join(PARTIAL)).await?;
        disk::create_folder(&folder.join(PARTIAL)).await?;
        Ok(Self::File { _locked: file })
    }

    async fn of_bucket(bucket: &Bucket, now: LogTime) -> anyhow::Result<Self> {
        // Containers that one schedule starts have the same time and the same process id.
        let key = format!("{LEASES}/{}-{:016x}", now.0, RandomState::new().hash_one(now.0));
        let lease = Arc::new(Lease { bucket: bucket.clone(), key, renewals: Mutex::default() });
        let rival = match lease.contend().await {
            Ok(None) => {
                let renewing = spawn::task(keep_renewing(Arc::clone(&lease)));
                return Ok(Self::Lease { lease, renewing });
            }
            Ok(Some(rival)) => Ok(rival),
            Err(error) => Err(error),
        };

        // A store that has not taken the lease is not waited for a second time.
        let is_written = lease.renewals.lock().last_ms.is_some();
        if is_written {
            let _expires_by_itself = bucket.delete(&lease.key).await;
        }
        let rival = rival.with_context(|| format!("writing to {}", bucket.location("")))?;
        bail!(Locked(format!(
            "{}. If it was killed, wait two minutes, or delete {}",
            bucket.location(""),
            bucket.location(&rival)
        )))
    }
}

/// Other programs keep their locks in a folder of the same name.
pub(super) fn is_lease(key: &str) -> bool {
    let name = key.strip_prefix(LEASES).and_then(|rest| rest.strip_prefix('/'));
    name.and_then(|name| name.split_once('-')).is_some_and(|(at_ms, random)| {
        at_ms.parse::<u64>().is_ok()
            && random.len() == 16
            && u64::from_str_radix(random, 16).is_ok()
    })
}

async fn keep_renewing(lease: Arc<Lease>) {
    loop {
        tokio::time::sleep(RENEW_EVERY).await;
        // A store that stays away fails the backup itself.
        let _is_tried_again = lease.write(RUNNING).await;
    }
}

#[cfg(test)]
mod tests {
    use super::{EXPIRES_AFTER_MS, Listed, RUNNING, Renewals, Turn, WAITING, is_lease};

    #[test]
    fn of_several_that_see_each_other_the_first_stays_and_none_waits_for_a_running_one() {
        let lease = |name: &str, text: &str| Listed {
            name: name.into(),
            bytes: text.len() as u64,
            tag: String::new(),
            modified_ms: 0,
        };
        let [a, b, c] = ["a", "b", "c"].map(|name| lease(name, WAITING));

        assert_eq!(Turn::of("a", &[b.clone(), c.clone()]), Turn::Wait("b".into()));
        assert_eq!(Turn::of("b", &[a.clone(), c]), Turn::Leave("a".into()));
        assert_eq!(Turn::of("c", &[a, b.clone()]), Turn::Leave("a".into()));
        assert_eq!(Turn::of("a", &[]), Turn::Run);
        assert_eq!(Turn::of("a", &[b, lease("c", RUNNING)]), Turn::Leave("c".into()));
    }

    #[test]
    fn the_files_of_other_programs_are_no_leases() {
        assert!(is_lease("locks/1798430400000-00c0ffee00c0ffee"));
        assert!(!is_lease("locks/00c0ffee00c0ffee") && !is_lease("locks/doors/2027-plan.pdf"));
    }

    #[test]
    fn a_lease_that_has_expired_once_stays_lapsed() {
        let mut renewals = Renewals::default();
        let lapses = [5, 6, 8, 8].map(|periods| {
            renewals.record(periods * EXPIRES_AFTER_MS);
            renewals.has_lapsed
        });
        assert_eq!(lapses, [false, false, true, true]);
    }
}
