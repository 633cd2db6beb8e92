//! A folder of backups.
//!
//! `rows/TIME.backup` has the rows of one backup, and gets that name after its objects are on disk.
//! All backups share the objects in `COLLECTION/stored/`, which is laid out as on a node.

use std::{
    collections::BTreeSet,
    fs::{self, File},
    io,
    num::NonZeroUsize,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, anyhow};
use proto::time::LogTime;
use storage_io::disk;
use storage_store::{Collection, PartName, copy_path};

use super::{
    rows::Inventory,
    uploaded::{self, UploadedRecordings},
};
use crate::output::{Progress, quantity, say};

const ROWS: &str = "rows";
const ROWS_EXTENSION: &str = "backup";

/// The paths of a folder of backups.
pub(super) struct Folder(PathBuf);

/// A backup that is to be read.
pub(super) struct Source {
    /// Its file of rows.
    pub(super) rows: PathBuf,
    /// Where its objects are; `None`: it has rows only.
    pub(super) folder: Option<Folder>,
}

impl Source {
    /// The newest backup of a folder, or the one whose rows are at `path`.
    pub(super) fn find(path: &Path) -> anyhow::Result<Self> {
        let whole = path.canonicalize().with_context(|| format!("opening {}", path.display()))?;
        if whole.is_dir() {
            let folder = Folder::new(path);
            let newest = folder.backups().ok().and_then(|mut backups| backups.pop());
            let rows =
                newest.ok_or_else(|| anyhow!("{} has no backup in {ROWS}/", path.display()))?;
            return Ok(Self { rows, folder: Some(folder) });
        }

        let rows_folder = whole.parent().filter(|parent| parent.ends_with(ROWS));
        let folder = rows_folder.and_then(Path::parent).map(Folder::new);
        Ok(Self { rows: path.into(), folder })
    }
}

impl Folder {
    pub(super) fn new(path: &Path) -> Self {
        Self(path.into())
    }

    /// Keeps other backups out until the result is dropped, and removes what an interrupted one has
    /// left.
    pub(super) async fn create_and_lock(&self) -> anyhow::Result<File> {
        let creating = || format!("making the folder {}", self.0.display());
        disk::create_folder(&self.0.join(ROWS)).await.with_context(creating)?;

        let lock = File::create(self.0.join("lock")).with_context(creating)?;
        if let Err(fs::TryLockError::WouldBlock) = lock.try_lock() {
            anyhow::bail!("another backup is writing to {}", self.0.display());
        }

        disk::remove(&self.partial()).await?;
        disk::create_folder(&self.partial()).await?;
        Ok(lock)
    }

    pub(super) fn object(&self, name: &PartName) -> PathBuf {
        copy_path(&self.0.join(name.object.collection().name()), name)
    }

    pub(super) fn partial_object(&self, name: &PartName) -> PathBuf {
        self.partial().join(name.to_string())
    }

    pub(super) fn partial_rows(&self) -> PathBuf {
        self.partial().join(ROWS)
    }

    pub(super) fn uploaded(&self) -> PathBuf {
        self.0.join("uploaded")
    }

    pub(super) fn partial_upload(&self) -> PathBuf {
        self.partial().join("uploaded")
    }

    /// Refuses rows that end before those of the newest backup. They would take its place in a
    /// restore, and push the real backups out.
    pub(super) fn check_successor(&self, index: Option<u64>) -> anyhow::Result<()> {
        let Some(newest) = self.backups()?.pop() else { return Ok(()) };
        // A damaged backup must not prevent the next.
        let Ok(Some(newest_index)) = cluster_raft::verify(&newest) else { return Ok(()) };

        let index = index.unwrap_or(0);
        anyhow::ensure!(
            index >= newest_index,
            "the cluster is at entry {index}, but {} goes up to entry {newest_index}. Did the node start without its data? For another cluster, or after restoring an older backup, use a new folder",
            newest.display()
        );
        Ok(())
    }

    /// Makes the rows that were received last a backup of that time, and returns their path.
    pub(super) async fn keep_rows(
        &self,
        at: LogTime,
        uploaded: &UploadedRecordings,
    ) -> anyhow::Result<PathBuf> {
        let time = state_machine::library::rfc3339(LogTime(at.as_secs() * 1_000)).replace(':', "");
        let file = self.0.join(ROWS).join(format!("{time}.{ROWS_EXTENSION}"));

        uploaded.write(&file).await?;
        fs::rename(self.partial_rows(), &file)?;
        disk::sync_parent(&file).await?;
        disk::remove(&self.partial()).await?;
        Ok(file)
    }

    /// A line for each part that is missing or has a wrong checksum.
    pub(super) async fn verify(&self, inventory: &Inventory) -> Vec<String> {
        let progress = Progress::default();
        let mut faults = Vec::new();

        for (checked, (_, part, name)) in inventory.parts().enumerate() {
            progress.update(&format!("{} checked", quantity(checked, "file")));
            let path = self.object(&name);
            match disk::sha256(&path).await {
                Ok(sha256) if sha256 == part.sha256 => {}
                Ok(_) => faults.push(format!("{}: it has a wrong checksum", path.display())),
                Err(error) => faults.push(format!("{}: {error}", path.display())),
            }
        }
        faults
    }

    /// Deletes all but the newest backups, and the objects that only the deleted ones needed.
    pub(super) async fn prune(&self, keep: NonZeroUsize, newest: PathBuf) -> anyhow::Result<()> {
        // A wrong clock may have given an older backup a later name.
        let mut old = self.backups()?;
        old.retain(|rows| *rows != newest);
        old.push(newest);
        let kept = old.split_off(old.len().saturating_sub(keep.get()));

        let mut needed = BTreeSet::new();
        for rows in &kept {
            needed.extend(Inventory::read(rows)?.parts().map(|(_, _, name)| name));
        }

        // The rows go first, so that no backup is left that lacks its objects.
        for rows in &old {
            disk::remove(rows).await?;
            disk::remove(&uploaded::list_path(rows)).await?;
            disk::sync_parent(rows).await?;
        }
        let unneeded: Vec<PartName> = self.objects()?.difference(&needed).cloned().collect();
        for name in &unneeded {
            disk::remove(&self.object(name)).await?;
        }

        let files = unneeded.len() + uploaded::prune(self, &kept).await?;
        let backups = quantity(old.len(), "older backup");
        say(&format!("{backups} and {} were deleted", quantity(files, "file")))
    }

    fn partial(&self) -> PathBuf {
        self.0.join(".partial")
    }

    /// The files of rows, the oldest first.
    fn backups(&self) -> io::Result<Vec<PathBuf>> {
        let mut files = entries(&self.0.join(ROWS))?;
        files.retain(|file| file.extension().is_some_and(|extension| extension == ROWS_EXTENSION));
        files.sort();
        Ok(files)
    }

    fn objects(&self) -> io::Result<BTreeSet<PartName>> {
        let mut names = BTreeSet::new();
        for collection in Collection::ALL {
            let shards = entries(&self.0.join(collection.name()).join("stored"))?;
            for shard in shards.iter().filter(|shard| shard.is_dir()) {
                let name = |file: PathBuf| file.file_name()?.to_str()?.parse::<PartName>().ok();
                names.extend(entries(shard)?.into_iter().filter_map(name));
            }
        }
        Ok(names)
    }
}

/// Makes a synced file an object's copy at `to`, durably.
pub(super) async fn move_into_place(from: &Path, to: &Path) -> io::Result<()> {
    disk::create_folder(to.parent().unwrap_or(to)).await?;
    tokio::fs::rename(from, to).await?;
    disk::sync_parent(to).await
}

/// The paths in a folder; none if there is no such folder.
pub(super) fn entries(folder: &Path) -> io::Result<Vec<PathBuf>> {
    match fs::read_dir(folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        entries => entries?.map(|entry| Ok(entry?.path())).collect(),
    }
}
