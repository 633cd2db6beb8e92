//! Writing a copy of the rows, which gives up before it takes the room that the log needs.

use std::{
    fs::File,
    io::{self, Write},
    path::{Path, PathBuf},
    sync::Arc,
};

use platform_runtime::{background, background::PacedWriter};

use crate::file::disk_space;

/// What stays free for the log, and for the flushes of deletions. On a small disk it is a tenth.
const SPARE_BYTES_MAX: u64 = 256 << 20;
/// The disk is measured whenever so much has been written.
const UNCHECKED_BYTES_MAX: usize = 1 << 20;

/// What new data leaves free on a disk of this size, beside the room for a copy.
pub(crate) fn spare_bytes(disk_bytes: u64) -> u64 {
    SPARE_BYTES_MAX.min(disk_bytes / 10)
}

/// What a copy leaves of those bytes. On a large disk that is more than a file of the log.
pub(crate) const fn left_by_copy(spare_bytes: u64) -> u64 {
    spare_bytes / 3
}

/// How much a copy in this folder may write.
pub(crate) fn room_for_copy(dir: &Path) -> io::Result<u64> {
    let (free_bytes, disk_bytes) = disk_space(dir)?;
    Ok(free_bytes.saturating_sub(left_by_copy(spare_bytes(disk_bytes))))
}

/// A snapshot, a merged segment or a kept backup. Even if there was room when it began, an upload
/// or another program may take that meanwhile.
pub(crate) struct CopyWriter {
    file: PacedWriter<Arc<File>>,
    /// A folder on the disk that is watched.
    dir: Option<PathBuf>,
    unchecked_bytes: usize,
}

impl CopyWriter {
    /// Writes a file in `dir` that will replace others of its size.
    pub(crate) fn new(file: File, dir: &Path) -> Self {
        let file = PacedWriter::new(background::count_as_temporary(file));
        Self { file, dir: Some(dir.to_owned()), unchecked_bytes: 0 }
    }

    /// Writes a file without which the node cannot go on, up to the disk's last byte.
    pub(crate) fn without_reserve(file: File) -> Self {
        Self { file: PacedWriter::new(Arc::new(file)), dir: None, unchecked_bytes: 0 }
    }

    /// Makes the whole file durable, but not its name.
    pub(crate) fn finish(self) -> io::Result<()> {
        self.file.finish()
    }
}

impl Write for CopyWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if let Some(dir) = &self.dir
            && self.unchecked_bytes >= UNCHECKED_BYTES_MAX
        {
            if room_for_copy(dir)? == 0 {
                let message = "the rest of the disk is kept for the log";
                return Err(io::Error::new(io::ErrorKind::StorageFull, message));
            }
            self.unchecked_bytes = 0;
        }

        let written = self.file.write(bytes)?;
        self.unchecked_bytes += written;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}
