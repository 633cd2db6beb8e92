//! Checking the private keys on this node's disk, which are otherwise read only at a start.

use std::{fmt, io, path::PathBuf};

use anyhow::Result;
use state_cluster::certificates::{self, KeyId};
use tokio::fs;

use super::peers::Peers;

/// What a check of the private keys has found.
#[derive(Debug, Default)]
pub struct KeyScrub {
    /// The size of their files.
    pub bytes: u64,
    /// The damaged files that were replaced by another node's.
    pub mended: Vec<PathBuf>,
    /// The damaged files whose keys no node in reach has.
    pub damaged: Vec<PathBuf>,
}

#[derive(Clone)]
pub(crate) struct KeyScrubber(pub(super) Peers);

impl KeyScrubber {
    /// Checks the keys of all stored certificates and of their accounts.
    pub(crate) async fn scrub(&self) -> Result<KeyScrub> {
        let stored = self.0.log.read(certificates::all).await?;
        let mut ids: Vec<KeyId> = stored.iter().flat_map(|one| [one.key, one.account]).collect();
        ids.sort_by_key(|id| id.0);
        ids.dedup();
        self.scrub_keys(ids).await
    }

    pub(super) async fn scrub_keys(&self, ids: Vec<KeyId>) -> Result<KeyScrub> {
        let Self(peers) = self;
        let mut found = KeyScrub::default();
        for id in ids {
            let path = peers.files.path(id);
            match fs::metadata(&path).await {
                // A node has only the keys that it has needed, and fetches or orders others.
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                file => found.bytes += file?.len(),
            }
            if peers.files.read(id).await.is_some() {
                continue;
            }

            let Some(key) = peers.fetch(id).await else {
                found.damaged.push(path);
                continue;
            };
            fs::remove_file(&path).await?;
            peers.files.write(&key).await?;
            found.mended.push(path);
        }
        Ok(found)
    }
}

impl fmt::Debug for KeyScrubber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("KeyScrubber").field(&self.0.files.folder).finish()
    }
}
