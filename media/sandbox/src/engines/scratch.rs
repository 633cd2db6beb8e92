//! The lock of a folder of models, and the place for what is not finished.

use std::{
    fs::{self, File, TryLockError},
    io,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    time::Duration,
};

use crate::engines::{Error, Event, Report, error::AtPath as _, files};

const FOLDER: &str = ".install";
const LOCK: &str = "lock";
const LOCK_INTERVAL: Duration = Duration::from_millis(250);

/// The right to change a folder of models. The kernel takes it from a process that dies.
#[derive(Debug)]
pub(crate) struct Scratch {
    folder: PathBuf,
    _lock: File,
}

impl Scratch {
    /// Waits for other installations, and for nodes that download a model.
    pub(crate) async fn acquire(models: &Path, report: Report<'_>) -> Result<Self, Error> {
        let folder = models.join(FOLDER);
        let mut has_waited = false;
        loop {
            if let Some(lock) = try_lock(&folder).at(models)? {
                let scratch = Self { folder, _lock: lock };
                files::remove(&scratch.work())?;
                fs::create_dir(scratch.work()).at(models)?;
                return Ok(scratch);
            }
            if !std::mem::replace(&mut has_waited, true) {
                report(Event::Waiting);
            }
            tokio::time::sleep(LOCK_INTERVAL).await;
        }
    }

    /// Downloads outlive a failure, so that the next attempt goes on with them.
    pub(crate) fn downloads(&self) -> PathBuf {
        self.folder.join("downloads")
    }

    /// An empty folder at first, on the disk of the models.
    pub(crate) fn work(&self) -> PathBuf {
        self.folder.join("work")
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = files::remove(&self.work());
        // These fail while downloads are left.
        let _ = fs::remove_dir(self.downloads());
        let _ = fs::remove_file(self.folder.join(LOCK));
        let _ = fs::remove_dir(&self.folder);
    }
}

/// `None`: somebody else has the lock, or had it a moment ago.
fn try_lock(folder: &Path) -> io::Result<Option<File>> {
    let path = folder.join(LOCK);
    fs::create_dir_all(folder)?;
    let file = match File::options().create(true).append(true).open(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened?,
    };
    match file.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => return Ok(None),
        Err(TryLockError::Error(error)) => return Err(error),
    }

    // The last holder deletes the file, and the lock of a deleted file excludes nobody.
    let inode = file.metadata()?.ino();
    let is_current = fs::metadata(&path).is_ok_and(|named| named.ino() == inode);
    Ok(is_current.then_some(file))
}
