//! A checksum for `meta.json`, tantivy's list of segments, which has none of its own.
//!
//! It is a key of that file, which tantivy ignores. In a file of its own, a crash between the two
//! writes would look like damage.

use std::{fs, io, path::Path, sync::Arc};

use tantivy::directory::{
    Directory, DirectoryLock, FileHandle, Lock, MmapDirectory, WatchCallback, WatchHandle,
    WritePtr,
    error::{DeleteError, LockError, OpenReadError, OpenWriteError},
};
use xxhash_rust::xxh3::xxh3_64;

pub(crate) const META_FILE: &str = "meta.json";

/// A folder that adds the checksum whenever tantivy writes `meta.json`.
#[derive(Clone, Debug)]
pub(crate) struct ChecksumDirectory(MmapDirectory);

impl ChecksumDirectory {
    pub(crate) fn open(dir: &Path) -> tantivy::Result<Self> {
        Ok(Self(MmapDirectory::open(dir)?))
    }
}

/// Fails unless `meta.json` is as a [`ChecksumDirectory`] wrote it.
pub(crate) fn check(dir: &Path) -> io::Result<()> {
    let bytes = fs::read(dir.join(META_FILE))?;
    let after_checksum = bytes.splitn(2, |byte| *byte == b',').nth(1);
    if after_checksum.is_some_and(|members| with_checksum(members) == bytes) {
        Ok(())
    } else {
        Err(damaged())
    }
}

pub(crate) fn damaged() -> io::Error {
    io::Error::other(format!("{META_FILE} is damaged"))
}

/// `members` is a JSON object without its opening brace.
fn with_checksum(members: &[u8]) -> Vec<u8> {
    let checksum = format!("{{\"checksum\": \"{:016x}\",", xxh3_64(members));
    [checksum.as_bytes(), members].concat()
}

impl Directory for ChecksumDirectory {
    fn atomic_write(&self, path: &Path, data: &[u8]) -> io::Result<()> {
        match data.strip_prefix(b"{").filter(|_| path == Path::new(META_FILE)) {
            Some(members) => self.0.atomic_write(path, &with_checksum(members)),
            None => self.0.atomic_write(path, data),
        }
    }

    fn atomic_read(&self, path: &Path) -> Result<Vec<u8>, OpenReadError> {
        self.0.atomic_read(path)
    }

    fn get_file_handle(&self, path: &Path) -> Result<Arc<dyn FileHandle>, OpenReadError> {
        self.0.get_file_handle(path)
    }

    fn delete(&self, path: &Path) -> Result<(), DeleteError> {
        self.0.delete(path)
    }

    fn exists(&self, path: &Path) -> Result<bool, OpenReadError> {
        self.0.exists(path)
    }

    fn open_write(&self, path: &Path) -> Result<WritePtr, OpenWriteError> {
        self.0.open_write(path)
    }

    fn sync_directory(&self) -> io::Result<()> {
        self.0.sync_directory()
    }

    fn acquire_lock(&self, lock: &Lock) -> Result<DirectoryLock, LockError> {
        self.0.acquire_lock(lock)
    }

    fn watch(&self, callback: WatchCallback) -> tantivy::Result<WatchHandle> {
        self.0.watch(callback)
    }
}
