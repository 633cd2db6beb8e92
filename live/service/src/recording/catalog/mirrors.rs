//! This node's copies of the files that other nodes are writing.

use std::{
    collections::HashMap,
    fs::{self, File, OpenOptions},
    io,
    os::unix::fs::FileExt as _,
    path::{Path, PathBuf},
    time::Duration,
};

use parking_lot::Mutex;
use platform_files::disk;
use platform_runtime::spawn;
use tokio::{
    sync::{RwLock, RwLockWriteGuard},
    time::Instant,
};

use super::peers::Append;

/// The folder of mirrors, within that of recordings.
const FOLDER: &str = "mirrors";
/// The extension of an empty file which says that a mirror has its file's last fragment.
const WHOLE: &str = "whole";

/// The mirrors. Each is called by the id of its part.
pub(super) struct Mirrors {
    folder: PathBuf,
    /// When each last grew, if it has since the start.
    appended_at: Mutex<HashMap<u64, Instant>>,
    /// Shared by appends.
    appending: RwLock<()>,
}

impl Mirrors {
    pub(super) fn new(recordings: &Path) -> Self {
        let folder = recordings.join(FOLDER);
        Self { folder, appended_at: Mutex::default(), appending: RwLock::default() }
    }

    /// Writes bytes unless that would leave a hole, and returns the mirror's length.
    pub(super) async fn append(&self, append: Append) -> io::Result<u64> {
        let _appending = self.appending.read().await;
        let path = self.path(append.id);
        if append.offset == 0 {
            disk::create_folder(&self.folder).await?;
        } else if !tokio::fs::try_exists(&path).await? {
            return Ok(0);
        }
        self.appended_at.lock().insert(append.id, Instant::now());

        let write = move || {
            let file = OpenOptions::new().write(true).create(true).truncate(false).open(&path)?;
            let len = file.metadata()?.len();
            if append.offset > len {
                return Ok(len);
            }
            file.write_all_at(&append.bytes, append.offset)?;
            if append.is_last {
                file.sync_data()?;
                File::create(path.with_extension(WHOLE))?;
            }
            Ok(file.metadata()?.len())
        };
        spawn::blocking(write).await?
    }

    /// The ids of all mirrors.
    pub(super) async fn ids(&self) -> io::Result<Vec<u64>> {
        let folder = self.folder.clone();
        let list = move || {
            let entries = match fs::read_dir(&folder) {
                Err(_) if !folder.is_dir() => return Ok(Vec::new()),
                entries => entries?,
            };
            let id =
                |entry: fs::DirEntry| u64::from_str_radix(entry.file_name().to_str()?, 16).ok();
            Ok(entries.flatten().filter_map(id).collect())
        };
        spawn::blocking(list).await?
    }

    /// Whether a mirror has not grown for so long.
    pub(super) fn is_idle(&self, id: u64, for_at_least: Duration) -> bool {
        self.appended_at.lock().get(&id).is_none_or(|at| at.elapsed() >= for_at_least)
    }

    /// Whether a mirror has its file's last fragment.
    pub(super) fn is_whole(&self, id: u64) -> bool {
        self.path(id).with_extension(WHOLE).exists()
    }

    /// Keeps appends out, while a mirror is moved.
    pub(super) async fn pause(&self) -> RwLockWriteGuard<'_, ()> {
        self.appending.write().await
    }

    /// Deletes what is left of a mirror.
    pub(super) async fn remove(&self, id: u64) -> io::Result<()> {
        self.appended_at.lock().remove(&id);
        disk::remove(&self.path(id).with_extension(WHOLE)).await?;
        disk::remove(&self.path(id)).await
    }

    pub(super) fn path(&self, id: u64) -> PathBuf {
        self.folder.join(format!("{id:016x}"))
    }
}

#[cfg(test)]
mod tests {
    use super::{Append, Mirrors};

    #[tokio::test]
    async fn a_mirror_takes_repetitions_and_leaves_no_hole() {
        let folder = tempfile::tempdir().unwrap();
        let mirrors = Mirrors::new(folder.path());
        let append = async |offset, text: &'static str, is_last| {
            mirrors.append(Append { id: 7, offset, bytes: text.into(), is_last }).await.unwrap()
        };
        assert_eq!(append(3, "def", false).await, 0);
        assert!(mirrors.ids().await.unwrap().is_empty());
        assert_eq!(append(0, "abcd", false).await, 4);
        assert_eq!(append(0, "ab", false).await, 4);
        assert_eq!(append(6, "g", true).await, 4);
        assert!(!mirrors.is_whole(7));
        assert_eq!(append(4, "efg", true).await, 7);

        assert!(mirrors.is_whole(7));
        assert_eq!(std::fs::read(mirrors.path(7)).unwrap(), b"abcdefg");
        assert_eq!(mirrors.ids().await.unwrap(), [7]);
        mirrors.remove(7).await.unwrap();
        assert_eq!(std::fs::read_dir(folder.path().join("mirrors")).unwrap().count(), 0);
    }
}
