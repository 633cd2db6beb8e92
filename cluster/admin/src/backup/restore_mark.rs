//! The mark of a data folder that a restore has begun and not finished.

use std::{
    fs::{File, TryLockError},
    io::Write as _,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, bail, ensure};
use platform_files::disk;

const FILE: &str = "restore-unfinished";

/// A running restore. The mark stays unless [`Self::finish`] is called.
pub(super) struct RestoreMark {
    path: PathBuf,
    _locked: File,
}

impl RestoreMark {
    pub(super) fn is_in(data: &Path) -> bool {
        data.join(FILE).exists()
    }

    /// Marks a folder durably, and keeps other restores out.
    pub(super) async fn set(data: &Path) -> anyhow::Result<Self> {
        let path = data.join(FILE);
        let writing = || format!("writing {}", path.display());
        disk::create_folder(data).await.with_context(writing)?;

        let mut file = File::create(&path).with_context(writing)?;
        if let Err(TryLockError::WouldBlock) = file.try_lock() {
            bail!("another restore is writing to {}", data.display());
        }
        file.write_all(b"No node starts from this folder until `stoa restore` has finished.\n")?;
        file.sync_all()?;
        disk::sync_parent(&path).await?;
        Ok(Self { path, _locked: file })
    }

    pub(super) async fn finish(self) -> anyhow::Result<()> {
        disk::remove(&self.path).await?;
        Ok(disk::sync_parent(&self.path).await?)
    }
}

/// Keeps a node from starting empty in a folder that has half of a backup.
///
/// # Errors
/// A restore into `data` is running, or has failed or was interrupted.
pub fn refuse_unfinished_restore(data: &Path) -> anyhow::Result<()> {
    ensure!(
        !RestoreMark::is_in(data),
        "{} shows that a restore into this folder has not finished. Run `stoa restore` again, or empty the folder to start without the backup",
        data.join(FILE).display()
    );
    Ok(())
}
