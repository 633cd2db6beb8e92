//! The lock that keeps a second process out of a log's folder.

use std::{
    fs::{self, File, OpenOptions, TryLockError},
    path::Path,
    sync::Arc,
};

use super::LogError;

/// Holds a folder until the last of its clones is dropped.
#[derive(Clone, Debug)]
pub(crate) struct LogLock {
    _file: Arc<LockedFile>,
}

#[derive(Debug)]
struct LockedFile(File);

impl LogLock {
    /// Makes the folder if it is missing.
    pub(crate) fn acquire(dir: &Path) -> Result<Self, LogError> {
        fs::create_dir_all(dir).map_err(|source| LogError::Io { path: dir.to_owned(), source })?;
        let path = dir.join("LOCK");
        let at = |source| LogError::Io { path: path.clone(), source };
        let file = OpenOptions::new().create(true).append(true).open(&path).map_err(at)?;
        match file.try_lock() {
            Ok(()) => Ok(Self { _file: Arc::new(LockedFile(file)) }),
            Err(TryLockError::WouldBlock) => Err(LogError::InUse { path }),
            Err(TryLockError::Error(source)) => Err(at(source)),
        }
    }
}

impl Drop for LockedFile {
    /// Closing is not enough. A child process that another thread is starting has a copy of every
    /// descriptor until it runs its program, and a copy keeps the lock.
    fn drop(&mut self) {
        let _closing_is_the_fallback = self.0.unlock();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_clone_frees_the_folder_even_while_a_child_has_the_descriptor() {
        let dir = tempfile::tempdir().unwrap();
        let lock = LogLock::acquire(dir.path()).unwrap();
        let LogLock { _file: file } = lock.clone();
        let _as_in_a_child = file.0.try_clone().unwrap();

        drop(lock);
        assert!(matches!(LogLock::acquire(dir.path()), Err(LogError::InUse { .. })));
        drop(file);
        LogLock::acquire(dir.path()).unwrap();
    }
}
