//! Writing a large file in steps.

use std::{
    borrow::Borrow,
    fs::File,
    io::{self, Write},
    path::Path,
};

use crate::background::is_local;

/// A sync of the log waits for at most so much of each other file: 8 ms on a disk of 125 MB/s.
const STEP_BYTES: usize = 1 << 20;

/// A file that is synced after each megabyte. It has no buffer.
#[derive(Debug)]
pub struct PacedWriter<F = File> {
    file: F,
    unsynced_bytes: usize,
}

impl PacedWriter {
    /// Makes a file, or empties it.
    ///
    /// # Errors
    /// As [`File::create`].
    pub fn create(path: &Path) -> io::Result<Self> {
        File::create(path).map(Self::new)
    }
}

impl<F: Borrow<File>> PacedWriter<F> {
    /// Writes at a file's position.
    pub const fn new(file: F) -> Self {
        Self { file, unsynced_bytes: 0 }
    }

    /// Makes the whole file durable, but not its name.
    ///
    /// # Errors
    /// The disk failed.
    pub fn finish(self) -> io::Result<()> {
        let file: &File = self.file.borrow();
        file.sync_all()
    }
}

impl<F: Borrow<File>> Write for PacedWriter<F> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let mut file: &File = self.file.borrow();
        if self.unsynced_bytes >= STEP_BYTES {
            if is_local(file) {
                file.sync_data()?;
            }
            self.unsynced_bytes = 0;
        }

        let step = bytes.get(..STEP_BYTES - self.unsynced_bytes).unwrap_or(bytes);
        let written = file.write(step)?;
        self.unsynced_bytes += written;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(target_os = "linux")]
#[cfg(test)]
mod tests {
    use std::{fs, io::Write as _};

    use super::{PacedWriter, STEP_BYTES};

    /// What this thread has thrown away before it reached a disk.
    fn cancelled_bytes() -> usize {
        let counters = fs::read_to_string("/proc/thread-self/io").unwrap();
        counters.split_once("cancelled_write_bytes:").unwrap().1.trim().parse().unwrap()
    }

    #[test]
    fn all_but_the_last_step_is_on_the_disk_however_much_is_written_at_once() {
        // Beside the test's program, because the folder for temporary files may be memory.
        let program = std::env::current_exe().unwrap();
        let file = tempfile::NamedTempFile::new_in(program.parent().unwrap()).unwrap();
        let content: Vec<u8> = (0..=250).cycle().take(5 * STEP_BYTES + STEP_BYTES / 2).collect();

        PacedWriter::new(file.as_file()).write_all(&content).unwrap();
        assert!(fs::read(file.path()).unwrap() == content);

        let before = cancelled_bytes();
        file.as_file().set_len(0).unwrap();
        assert!(cancelled_bytes() - before <= STEP_BYTES);
    }
}
