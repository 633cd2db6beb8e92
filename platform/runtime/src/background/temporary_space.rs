//! Disk space that will come back by itself, so that it is not taken for a disk that has filled.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io,
    os::unix::fs::MetadataExt as _,
    path::Path,
    sync::{Arc, Weak},
};

use parking_lot::Mutex;

static FILES: Mutex<Vec<Weak<File>>> = Mutex::new(Vec::new());

/// Counts a file among the [`temporary_bytes`] for as long as the result lives. The file must be
/// about to go, or to replace one of its size.
#[must_use]
pub fn count_as_temporary(file: File) -> Arc<File> {
    let file = Arc::new(file);
    let mut files = FILES.lock();
    files.retain(|earlier| earlier.strong_count() > 0);
    files.push(Arc::downgrade(&file));
    file
}

/// The size of this process's temporary files on the file system of a folder.
///
/// # Errors
/// The folder cannot be read.
pub fn temporary_bytes(dir: &Path) -> io::Result<u64> {
    let device = fs::metadata(dir)?.dev();
    let files = FILES.lock().clone();
    let open = files.iter().filter_map(|file| file.upgrade()?.metadata().ok());
    // A file may be open twice while it is handed over to be freed.
    let by_inode: BTreeMap<u64, u64> =
        open.filter(|file| file.dev() == device).map(|file| (file.ino(), file.len())).collect();
    Ok(by_inode.values().sum())
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::{count_as_temporary, temporary_bytes};

    /// Far more than the other tests of this process have.
    const SPARSE_BYTES: u64 = 1 << 36;

    #[test]
    fn a_file_counts_once_on_its_own_file_system_and_only_while_it_is_open() {
        let dir = tempfile::tempdir().unwrap();
        let count = |dir: &Path| temporary_bytes(dir).unwrap() / SPARSE_BYTES;
        let file = tempfile::tempfile_in(&dir).unwrap();
        file.set_len(SPARSE_BYTES).unwrap();

        let twice = [file.try_clone().unwrap(), file].map(count_as_temporary);
        assert_eq!((count(dir.path()), count(Path::new("/dev"))), (1, 0));
        drop(twice);
        assert_eq!(count(dir.path()), 0);
    }
}
