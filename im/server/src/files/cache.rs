//! Files that other nodes or S3 keep, on this node's disk. The least recently used make room.

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    path::{Path, PathBuf},
    sync::Arc,
};

use cluster_store::{CachedCopy, ObjectId};
use parking_lot::Mutex;
use platform_files::{checked::BlockSums, disk};
use state_chat::files::{Address, FileId, Variant};
use tokio::fs;

/// Files that are being fetched at once; others are passed through uncached.
const FILLS_MAX: usize = 8;
/// What a file takes at least. This bounds the index too.
const BLOCK_BYTES: u64 = 4_096;
/// A file may take this fraction of the cache.
const SHARES: u64 = 4;

/// The cache.
pub(crate) struct Cache {
    folder: PathBuf,
    index: Mutex<Index>,
}

impl Cache {
    pub(crate) fn new(folder: PathBuf, bytes_max: u64) -> Self {
        Self { folder, index: Mutex::new(Index { bytes_max, ..Index::default() }) }
    }

    pub(crate) fn folder(&self) -> &Path {
        &self.folder
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.index.lock().bytes
    }

    /// A file that has failed a read is forgotten, so that the next fill replaces it.
    pub(crate) fn get(&self, address: Address) -> Option<Arc<CachedCopy>> {
        let mut index = self.index.lock();
        if !index.touch(address) {
            return None;
        }

        let copy = index.entries.get(&address)?.copy.clone().filter(|copy| !copy.has_failed());
        if copy.is_none() {
            index.remove(address);
        }
        copy
    }

    /// Makes room for a file and lets `download` provide it, unless it is too large, is there
    /// already, or too many are on their way. Not cancel-safe.
    pub(crate) async fn fill(
        &self,
        address: Address,
        bytes: u64,
        download: impl Future<Output = io::Result<(PathBuf, BlockSums)>>,
    ) -> io::Result<()> {
        let Some(evicted) = self.index.lock().begin(address, bytes) else { return Ok(()) };
        let filled = async {
            for old in evicted {
                disk::remove(&self.path(old)).await?;
            }
            disk::create_folder(&self.folder).await?;
            let (downloaded, sums) = download.await?;
            fs::rename(downloaded, self.path(address)).await?;

            if let Some(entry) = self.index.lock().entries.get_mut(&address) {
                entry.copy = Some(Arc::new(CachedCopy::new(self.path(address), sums)));
            }
            io::Result::Ok(())
        };
        let filled = filled.await;
        self.index.lock().end(address, filled.is_ok());
        filled
    }

    pub(crate) async fn remove(&self, file: FileId) -> io::Result<()> {
        for address in Variant::ALL.map(|variant| Address { file, variant }) {
            self.index.lock().remove(address);
            disk::remove(&self.path(address)).await?;
        }
        Ok(())
    }

    fn path(&self, address: Address) -> PathBuf {
        self.folder.join(ObjectId::from(address.file).part(address.variant).to_string())
    }
}

/// What the cache has, or is getting. Pure.
#[derive(Default)]
struct Index {
    bytes_max: u64,
    bytes: u64,
    /// Counts uses.
    clock: u64,
    entries: BTreeMap<Address, Entry>,
    by_use: BTreeMap<u64, Address>,
    filling: BTreeSet<Address>,
}

struct Entry {
    bytes: u64,
    used: u64,
    /// `None` while it is on its way.
    copy: Option<Arc<CachedCopy>>,
}

impl Index {
    /// Notes a use; says whether the file is there.
    fn touch(&mut self, address: Address) -> bool {
        let Some(entry) = self.entries.get_mut(&address) else { return false };
        self.clock += 1;
        self.by_use.remove(&entry.used);
        self.by_use.insert(self.clock, address);
        entry.used = self.clock;
        !self.filling.contains(&address)
    }

    /// Reserves room, and returns the files that must go for it.
    fn begin(&mut self, address: Address, bytes: u64) -> Option<Vec<Address>> {
        let bytes = bytes.max(BLOCK_BYTES);
        let is_known = self.entries.contains_key(&address) || self.filling.contains(&address);
        if is_known || bytes > self.bytes_max / SHARES || self.filling.len() >= FILLS_MAX {
            return None;
        }
        let evicted = self.oldest_with((self.bytes + bytes).saturating_sub(self.bytes_max))?;
        evicted.iter().for_each(|old| self.remove(*old));
        self.bytes += bytes;
        self.entries.insert(address, Entry { bytes, used: 0, copy: None });
        self.filling.insert(address);
        self.touch(address);
        Some(evicted)
    }

    fn end(&mut self, address: Address, is_filled: bool) {
        self.filling.remove(&address);
        if !is_filled {
            self.remove(address);
        }
    }

    /// The least recently used files that together have `bytes`, if there are enough.
    fn oldest_with(&self, mut bytes: u64) -> Option<Vec<Address>> {
        let mut settled = self.by_use.values().filter(|address| !self.filling.contains(address));
        let mut oldest = Vec::new();
        while bytes > 0 {
            let address = *settled.next()?;
            bytes = bytes.saturating_sub(self.entries.get(&address)?.bytes);
            oldest.push(address);
        }
        Some(oldest)
    }

    fn remove(&mut self, address: Address) {
        if let Some(entry) = self.entries.remove(&address) {
            self.by_use.remove(&entry.used);
            self.bytes -= entry.bytes;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Address, FileId, Index};

    const fn file(number: u8) -> Address {
        Address::original(FileId([number; 16]))
    }

    #[test]
    fn the_least_recently_used_file_makes_room() {
        let mut index = Index { bytes_max: 40_000, ..Index::default() };
        for number in 0..4 {
            assert_eq!(index.begin(file(number), 10_000), Some(Vec::new()));
            index.end(file(number), true);
        }
        assert!(index.touch(file(0)));
        assert_eq!(index.begin(file(4), 10_000), Some(vec![file(1)]));
        assert_eq!(index.begin(file(5), 10_001), None);
        assert_eq!(index.bytes, 40_000);
    }

    #[test]
    fn a_file_on_its_way_is_neither_served_nor_evicted_nor_fetched_twice() {
        let mut index = Index { bytes_max: 40_000, ..Index::default() };
        (0..4).for_each(|number| drop(index.begin(file(number), 10_000)));
        assert!(!index.touch(file(0)));
        assert_eq!((index.begin(file(0), 1), index.begin(file(4), 1)), (None, None));
        index.end(file(0), false);
        assert_eq!(index.bytes, 30_000);
    }
}
