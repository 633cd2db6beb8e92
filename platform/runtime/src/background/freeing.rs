//! Removing large files in steps.
//!
//! A file's blocks are freed when its last name and its last descriptor are gone, by the thread
//! that takes the last of them. Here the name goes at once, and a thread of its own keeps a
//! descriptor, by which it shortens the file step by step.
//!
//! That would cut the file under its readers, so they hold a shared lock on it, for which the
//! thread waits. A file that still has another name is left as it is.

use std::{
    collections::VecDeque,
    fs::{self, File, TryLockError},
    io,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    sync::Arc,
    thread,
    time::Duration,
};

use parking_lot::{Condvar, Mutex, MutexGuard};

use crate::background::{count_as_temporary, is_local};

/// A file is shortened by so much at a time, which takes a disk a few milliseconds.
pub const FREE_STEP_BYTES: u64 = 8 << 20;
/// Files that wait, each with a descriptor. Further ones are freed at once.
const WAITING_FILES_MAX: usize = 1024;
/// How often it is looked whether a file's readers are gone.
const LOOK_EVERY: Duration = Duration::from_millis(50);

static QUEUE: Mutex<FreeingQueue> =
    Mutex::new(FreeingQueue { files: VecDeque::new(), has_thread: false });
/// The thread has freed all files, and ends.
static EMPTIED: Condvar = Condvar::new();

struct FreeingQueue {
    files: VecDeque<RemovedFile>,
    has_thread: bool,
}

struct RemovedFile {
    /// Open for writing.
    file: Arc<File>,
    /// The name that was removed: the file's, or that of a folder above it. `None` if it had none.
    name: Option<PathBuf>,
}

/// A file without a name, which is freed in steps when this is dropped.
#[derive(Debug)]
pub struct ScratchFile(Arc<File>);

impl ScratchFile {
    /// Takes a file that has no name.
    #[must_use]
    pub fn new(file: File) -> Self {
        Self(count_as_temporary(file))
    }

    /// The open file.
    #[must_use]
    pub fn file(&self) -> &File {
        &self.0
    }
}

impl Drop for ScratchFile {
    fn drop(&mut self) {
        if self.0.metadata().is_ok_and(|file| file.len() > FREE_STEP_BYTES) {
            enqueue(RemovedFile { file: Arc::clone(&self.0), name: None });
        }
    }
}

/// Opens a file for reading, and [keeps it whole](keep_whole).
///
/// # Errors
/// As [`File::open`].
pub fn open(path: &Path) -> io::Result<File> {
    File::open(path).inspect(keep_whole)
}

/// Keeps a file readable for as long as it is open, even if it is removed meanwhile. Every reader
/// of a file that this module may remove must call it.
pub fn keep_whole(file: &File) {
    // A file that cannot be locked is not shortened either.
    let _has_no_locks = file.lock_shared();
}

/// As [`fs::remove_file`], but the space comes back a little later.
///
/// # Errors
/// As that function.
pub fn remove_file(path: &Path) -> io::Result<()> {
    let file = open_to_free(path);
    fs::remove_file(path)?;
    free_later(file, path);
    Ok(())
}

/// As [`fs::rename`], but the space of the file that is replaced comes back a little later.
///
/// # Errors
/// As that function.
pub fn rename(from: &Path, to: &Path) -> io::Result<()> {
    let replaced = open_to_free(to);
    fs::rename(from, to)?;
    free_later(replaced, to);
    Ok(())
}

/// As [`fs::remove_dir_all`], but the space of large files comes back a little later.
///
/// # Errors
/// As that function.
pub fn remove_dir_all(dir: &Path) -> io::Result<()> {
    let mut files = Vec::new();
    open_large_files(dir, &mut files);
    fs::remove_dir_all(dir)?;
    free_later(files, dir);
    Ok(())
}

/// Blocks until the space of all removed files is back, but no longer than `patience`.
pub fn wait_until_freed(patience: Duration) {
    EMPTIED.wait_while_for(&mut QUEUE.lock(), |queue| queue.has_thread, patience);
}

/// `None` leaves the file to be freed with its name.
fn open_to_free(path: &Path) -> Option<File> {
    fs::symlink_metadata(path).ok().filter(fs::Metadata::is_file)?;
    File::options().write(true).open(path).ok().filter(is_local)
}

fn open_large_files(path: &Path, files: &mut Vec<File>) {
    let Ok(metadata) = fs::symlink_metadata(path) else { return };
    if metadata.is_dir() {
        for entry in fs::read_dir(path).into_iter().flatten().flatten() {
            open_large_files(&entry.path(), files);
        }
    } else if metadata.len() > FREE_STEP_BYTES {
        files.extend(open_to_free(path));
    }
}

fn free_later(files: impl IntoIterator<Item = File>, name: &Path) {
    for file in files {
        enqueue(RemovedFile { file: count_as_temporary(file), name: Some(name.to_owned()) });
    }
}

fn enqueue(removed: RemovedFile) {
    let mut queue = QUEUE.lock();
    if !queue.has_thread {
        let thread = thread::Builder::new().name("freeing".into());
        queue.has_thread = thread.spawn(free_until_empty).is_ok();
    }

    if queue.has_thread && queue.files.len() < WAITING_FILES_MAX {
        queue.files.push_back(removed);
    }
}

fn free_until_empty() {
    let mut queue = QUEUE.lock();
    let mut passed_over = 0;
    while let Some(removed) = queue.files.pop_front() {
        match MutexGuard::unlocked(&mut queue, || removed.free()) {
            Some(in_use) => {
                queue.files.push_back(in_use);
                passed_over += 1;
            }
            None => passed_over = 0,
        }

        if passed_over > 0 && passed_over >= queue.files.len() {
            passed_over = 0;
            MutexGuard::unlocked(&mut queue, || thread::park_timeout(LOOK_EVERY));
        }
    }

    queue.has_thread = false;
    EMPTIED.notify_all();
}

impl RemovedFile {
    /// Returns the file if it still has readers.
    fn free(self) -> Option<Self> {
        let nameless = self.file.metadata().ok().filter(|file| file.nlink() == 0)?;
        match self.file.try_lock() {
            Err(TryLockError::WouldBlock) => return Some(self),
            Err(TryLockError::Error(_)) => {}
            // What is left after an error is freed at once, when the file is closed.
            Ok(()) => _ = self.shorten(nameless.len()),
        }
        None
    }

    fn shorten(&self, mut bytes: u64) -> io::Result<()> {
        if bytes <= FREE_STEP_BYTES {
            return Ok(());
        }
        // A power cut must not bring the name back with a part of the file. Its folder may have
        // been removed since, and then that removal is what must last.
        let mut folders = self.name.iter().flat_map(|name| name.ancestors().skip(1));
        if let Some(folder) = folders.find(|folder| folder.try_exists().unwrap_or(true)) {
            File::open(folder)?.sync_all()?;
        }

        while bytes > FREE_STEP_BYTES {
            bytes -= FREE_STEP_BYTES;
            self.file.set_len(bytes)?;
            // A journal would otherwise gather the steps, and leave them to the log's next sync.
            self.file.sync_data()?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::{
        fs::{self, File},
        path::Path,
        time::Duration,
    };

    use super::{
        FREE_STEP_BYTES, RemovedFile, ScratchFile, open, open_to_free, remove_dir_all, remove_file,
        rename, wait_until_freed,
    };

    const LARGE_BYTES: u64 = 3 * FREE_STEP_BYTES + 7;

    /// Makes a large file, and returns a descriptor that does not keep it whole.
    fn large_file(path: &Path) -> File {
        let file = File::create(path).unwrap();
        file.set_len(LARGE_BYTES).unwrap();
        file
    }

    fn length(file: &File) -> u64 {
        file.metadata().unwrap().len()
    }

    #[test]
    fn a_file_loses_its_name_at_once_and_is_shortened_afterwards_however_it_is_removed() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name);
        fs::create_dir_all(path("folder/below")).unwrap();
        fs::write(path("new"), "new").unwrap();
        let files = ["removed", "replaced", "folder/below/file", "scratch"]
            .map(|name| large_file(&path(name)));

        remove_file(&path("removed")).unwrap();
        rename(&path("new"), &path("replaced")).unwrap();
        remove_dir_all(&path("folder")).unwrap();
        fs::remove_file(path("scratch")).unwrap();
        drop(ScratchFile::new(files[3].try_clone().unwrap()));
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);

        wait_until_freed(Duration::from_secs(60));
        assert_eq!(files.each_ref().map(length), [7; 4]);
        assert_eq!(fs::read_to_string(path("replaced")).unwrap(), "new");
    }

    #[test]
    fn a_file_stays_whole_while_it_has_another_name_or_a_reader() {
        let dir = tempfile::tempdir().unwrap();
        let [path, link] = ["file", "link"].map(|name| dir.path().join(name));
        let file = large_file(&path);
        fs::hard_link(&path, &link).unwrap();
        let remove = |path: &Path| {
            let file = open_to_free(path).unwrap();
            fs::remove_file(path).unwrap();
            RemovedFile { file: file.into(), name: Some(path.to_owned()) }
        };

        assert!(remove(&path).free().is_none());
        assert_eq!(length(&file), LARGE_BYTES);

        let reader = open(&link).unwrap();
        let in_use = remove(&link).free().unwrap();
        assert_eq!(length(&file), LARGE_BYTES);

        drop(reader);
        assert!(in_use.free().is_none());
        assert_eq!(length(&file), 7);
    }
}
