//! The free space of this node's disks, less the reserve and what is promised to uploads.

use std::{
    collections::BTreeMap,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use parking_lot::Mutex;
use platform_files::disk;
use platform_runtime::spawn;
use proto::error::{ErrorCode, NodeError, Retry};
use tokio::{sync::Semaphore, time::timeout};

use crate::failures::count_refusal;

const RETRY_AFTER: Duration = Duration::from_mins(1);
/// The time for a disk to tell its free space for a report.
const MEASURED_WITHIN: Duration = Duration::from_secs(1);

/// The sum of all reservations by file system, so that collections on one disk do not promise the
/// same room twice.
#[derive(Default)]
pub(crate) struct Disks(BTreeMap<Option<u64>, Arc<Mutex<u64>>>);

/// The room for new bytes of one collection.
pub(crate) struct Space {
    folder: PathBuf,
    reserve_bytes: AtomicU64,
    /// The key that sets the reserve.
    reserve_key: &'static str,
    /// The sum of all reservations on its disk.
    promised: Arc<Mutex<u64>>,
    /// Held while a report asks the disk, so that one that hangs takes only one thread.
    measuring: Arc<Semaphore>,
}

/// Room for bytes that are not written yet, until it is dropped.
#[derive(Debug)]
pub struct Reservation {
    promised: Arc<Mutex<u64>>,
    bytes: u64,
}

impl Disks {
    pub(crate) fn space(&mut self, folder: &Path, reserve: u64, key: &'static str) -> Space {
        let existing = folder.ancestors().find_map(|path| path.metadata().ok());
        let promised = self.0.entry(existing.map(|metadata| metadata.dev())).or_default();
        Space {
            folder: folder.into(),
            reserve_bytes: reserve.into(),
            reserve_key: key,
            promised: Arc::clone(promised),
            measuring: Arc::new(Semaphore::new(1)),
        }
    }
}

impl Space {
    pub(crate) fn reserve_bytes(&self) -> u64 {
        self.reserve_bytes.load(Ordering::Relaxed)
    }

    pub(crate) fn set_reserve_bytes(&self, bytes: u64) {
        self.reserve_bytes.store(bytes, Ordering::Relaxed);
    }

    /// The bytes that may still be written. `None`: the disk hangs.
    pub(crate) async fn room(&self) -> Option<u64> {
        let measure = async {
            let turn = Arc::clone(&self.measuring).acquire_owned().await.ok()?;
            let folder = self.folder.clone();
            let free = spawn::blocking(move || {
                let _turn = turn;
                free_bytes(&folder)
            });
            free.await.ok()
        };
        let free = timeout(MEASURED_WITHIN, measure).await.ok()??;
        Some(free.saturating_sub(self.reserve_bytes()).saturating_sub(*self.promised.lock()))
    }

    pub(crate) fn reserve(&self, bytes: u64) -> Result<Reservation, NodeError> {
        self.reserve_of(free_bytes(&self.folder), bytes).inspect_err(|_| count_refusal("space", 1))
    }

    fn reserve_of(&self, free: u64, bytes: u64) -> Result<Reservation, NodeError> {
        let mut promised = self.promised.lock();
        let left = free.checked_sub(self.reserve_bytes().saturating_add(*promised));
        if left.is_none_or(|left| left < bytes) {
            let hint = if free == 0 { "; it may be short of inodes" } else { "" };
            let message = format!(
                "the node's disk has room for {} more bytes beside {}, and {} are needed{hint}",
                left.unwrap_or(0),
                self.reserve_key,
                bytes.max(1),
            );
            let retry = Retry::After(RETRY_AFTER);
            return Err(NodeError { retry, ..NodeError::new(ErrorCode::StorageFull, message) });
        }
        *promised += bytes;
        Ok(Reservation { promised: Arc::clone(&self.promised), bytes })
    }
}

/// A disk that does not tell fails at the write, with the real cause.
fn free_bytes(folder: &Path) -> u64 {
    disk::space(folder).map_or(u64::MAX, |space| space.free)
}

impl Reservation {
    /// Gives back the room for bytes that have been written.
    pub fn spend(&mut self, bytes: u64) {
        let bytes = bytes.min(self.bytes);
        self.bytes -= bytes;
        *self.promised.lock() -= bytes;
    }

    /// The room that it still holds.
    #[must_use]
    pub const fn bytes(&self) -> u64 {
        self.bytes
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.spend(u64::MAX);
    }
}

#[cfg(test)]
mod tests {
    use super::{Disks, Path};

    #[test]
    fn room_is_promised_once_and_comes_back_as_it_is_written_or_given_up() {
        let space = Disks::default().space(Path::new("."), 10, "a key");
        assert!(space.reserve_of(9, 0).is_err());
        let mut first = space.reserve_of(100, 60).unwrap();
        assert!(space.reserve_of(100, 31).is_err());
        first.spend(40);
        assert!(space.reserve_of(60, 30).is_ok() && space.reserve_of(60, 31).is_err());
        drop(first);
        assert!(space.reserve_of(60, 50).is_ok());
    }

    #[test]
    fn collections_on_one_disk_share_their_promises() {
        let mut disks = Disks::default();
        let files = disks.space(Path::new("./files"), 10, "a key");
        let library = disks.space(Path::new("./library"), 20, "another key");

        let _upload = files.reserve_of(100, 60).unwrap();
        assert!(library.reserve_of(100, 20).is_ok());
        assert!(library.reserve_of(100, 21).unwrap_err().message.contains("another key"));
    }
}
