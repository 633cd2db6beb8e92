//! Crash-safe file operations: fsync and atomic rename.

use std::{
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
};

use platform_runtime::background;

/// The name of a file that is being made. The file is removed unless it was renamed or kept.
pub(crate) struct Unfinished {
    pub(crate) path: PathBuf,
    is_kept: bool,
}

impl Unfinished {
    pub(crate) const fn new(path: PathBuf) -> Self {
        Self { path, is_kept: false }
    }

    pub(crate) const fn keep(&mut self) {
        self.is_kept = true;
    }
}

impl Drop for Unfinished {
    fn drop(&mut self) {
        if !self.is_kept {
            let _is_gone_or_stays = background::remove_file(&self.path);
        }
    }
}

/// Makes names in a folder durable.
pub(crate) fn sync_dir(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}

/// Bytes that are free where a folder is.
///
/// # Errors
/// The folder is not there.
pub fn free_bytes(dir: &Path) -> io::Result<u64> {
    Ok(disk_space(dir)?.0)
}

/// The free bytes where a folder is, and the size of that disk.
pub(crate) fn disk_space(dir: &Path) -> io::Result<(u64, u64)> {
    let disk = rustix::fs::statvfs(dir)?;
    Ok((disk.f_bavail.saturating_mul(disk.f_frsize), disk.f_blocks.saturating_mul(disk.f_frsize)))
}

/// Drops a file's clean pages from the kernel's cache, which would hide damage on the disk.
pub(crate) fn uncache(file: &File) {
    // Without it, a check only proves less.
    #[cfg(target_os = "linux")]
    let _refused = rustix::fs::fadvise(file, 0, None, rustix::fs::Advice::DontNeed);
    #[cfg(not(target_os = "linux"))]
    let _unused = file;
}

pub(crate) fn remove_dir_if_there(dir: &Path) -> io::Result<()> {
    unless_missing(background::remove_dir_all(dir))
}

pub(crate) fn remove_file_if_there(path: &Path) -> io::Result<()> {
    unless_missing(fs::remove_file(path))
}

fn unless_missing(removed: io::Result<()>) -> io::Result<()> {
    removed
        .or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })
}

/// Gives a whole, synced file its final name, durably.
pub(crate) fn rename_durably(from: &Path, to: &Path) -> io::Result<()> {
    background::rename(from, to)?;
    to.parent().map_or(Ok(()), sync_dir)
}

/// Writes a whole file durably under its final name.
pub(crate) fn write_durably(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let temporary = path.with_extension("tmp");
    let mut file = File::create(&temporary)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    rename_durably(&temporary, path)
}
