//! Private keys on this node's disk, each in a PEM file named by its id.

use std::{
    io,
    path::PathBuf,
    time::{Duration, UNIX_EPOCH},
};

use anyhow::{Context as _, Result};
use aws_lc_rs::digest::{SHA256, digest};
use proto::time::LogTime;
use rcgen::KeyPair;
use state_cluster::certificates::KeyId;
use tokio::{fs, io::AsyncWriteExt as _};

/// A new key is on disk before a row names it, so young files stay.
const PRUNE_AFTER: Duration = Duration::from_hours(24);

#[derive(Clone)]
pub(super) struct KeyFiles {
    pub(super) folder: PathBuf,
}

impl KeyFiles {
    /// A key; a damaged file counts as missing.
    pub(super) async fn read(&self, id: KeyId) -> Option<KeyPair> {
        parse(&fs::read_to_string(self.path(id)).await.ok()?, id)
    }

    /// Stores a key durably, for this user alone.
    pub(super) async fn write(&self, key: &KeyPair) -> Result<()> {
        let (path, pem) = (self.path(id_of(key)), key.serialize_pem());
        let write = async {
            fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.folder).await?;
            // Concurrent writers have the same bytes, so without truncation a whole file stays so.
            let mut options = fs::OpenOptions::new();
            options.write(true).create(true).truncate(false).mode(0o600);
            let mut file = options.open(&path).await?;
            file.write_all(pem.as_bytes()).await?;
            file.flush().await?;
            file.sync_all().await?;
            fs::File::open(&self.folder).await?.sync_all().await
        };
        write.await.with_context(|| format!("writing {}", path.display()))
    }

    /// Deletes old keys that are not `used`, and no other file.
    pub(super) async fn prune(&self, used: &[KeyId], now: LogTime) -> io::Result<()> {
        let old = UNIX_EPOCH + Duration::from_millis(now.0).saturating_sub(PRUNE_AFTER);
        let mut entries = fs::read_dir(&self.folder).await?;
        while let Some(entry) = entries.next_entry().await? {
            let pem = fs::read_to_string(entry.path()).await.unwrap_or_default();
            let id = KeyPair::from_pem(&pem).map(|key| id_of(&key));
            if id.is_ok_and(|id| !used.contains(&id) && self.path(id) == entry.path())
                && entry.metadata().await?.modified()? < old
            {
                fs::remove_file(entry.path()).await?;
            }
        }
        Ok(())
    }

    pub(super) fn path(&self, id: KeyId) -> PathBuf {
        self.folder.join(hex::encode(id.0)).with_extension("key")
    }
}

/// The key in a PEM text, if it has this id.
pub(super) fn parse(pem: &str, id: KeyId) -> Option<KeyPair> {
    KeyPair::from_pem(pem).ok().filter(|key| id_of(key) == id)
}

pub(super) fn id_of(key: &KeyPair) -> KeyId {
    KeyId(sha256(key.public_key_raw()))
}

pub(super) fn sha256(bytes: &[u8]) -> [u8; 32] {
    let mut hash = [0; 32];
    hash.copy_from_slice(digest(&SHA256, bytes).as_ref());
    hash
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_our_own_old_and_unused_keys_are_deleted() {
        let folder = tempfile::tempdir().unwrap();
        let files = KeyFiles { folder: folder.path().join("tls") };
        let [used, unused] = [(); 2].map(|()| KeyPair::generate().unwrap());
        files.write(&used).await.and(files.write(&unused).await).unwrap();
        let operators = files.folder.join("site.key");
        fs::write(&operators, unused.serialize_pem()).await.unwrap();
        for (now, stays) in [(LogTime(0), true), (LogTime(1 << 50), false)] {
            files.prune(&[id_of(&used)], now).await.unwrap();
            assert_eq!(files.read(id_of(&unused)).await.is_some(), stays);
            assert!(files.read(id_of(&used)).await.is_some() && operators.exists());
        }
    }
}
