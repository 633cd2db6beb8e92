//! Rows in sled.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io,
    ops::Bound,
    panic::{AssertUnwindSafe, catch_unwind},
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering},
    thread,
    time::Duration,
};

use platform_runtime::background;
use proto::store::{Direction, ScanControl};

use super::{Change, as_changes};
use crate::store::{
    StoreError,
    block::{self, Reader},
    fence,
    totals::{POSITION_KEY, RowTotals},
};

/// First byte of the keys of blocks; the block of this alone holds what lies before every other.
pub(super) const BLOCK: u8 = 1;
/// The tree that lists the blocks which are a [`fence`].
const FENCES: &str = "fences";
/// The tree that has [`LAST_FLUSH`]. That is no row, because it must stay out of snapshots.
const SEGMENTS: &str = "segments";
const LAST_FLUSH: &str = "last-flush";
/// A copy of the position's row, written together with [`LAST_FLUSH`].
const FLUSHED_POSITION: &str = "flushed-position";
/// A random number that the segments of these rows are stamped with.
const STORE_ID: &str = "store-id";
/// A copy is written in pieces of so many rows.
const COPY_ROWS: usize = 4096;
/// Blocks in one sled batch; larger ones hold its readers up for longer and are no faster.
const BATCH_BLOCKS: usize = 64;
/// A scan tells sled of one access for so many bytes; see [`count_accesses`].
const ACCESS_BYTES: usize = 4096;
/// A scan of up to this size, such as a page of history, is spared those lookups.
const SHORT_SCAN_BYTES: usize = 32 << 10;

/// Waiting for a file that was closed just now.
const LOCK_TRIES: u32 = 100;
const LOCK_TRY_AFTER: Duration = Duration::from_millis(20);

/// Rows in sled, packed into blocks.
pub(in crate::store) struct SledRows {
    db: sled::Db,
    /// The names of the blocks that stay when they are empty.
    fences: sled::Tree,
    segments: sled::Tree,
    /// The last field, so that sled is closed before its files are removed.
    dir: Folder,
}

/// The folder of sled's files.
struct Folder {
    path: PathBuf,
    is_discarded: AtomicBool,
}

impl Drop for Folder {
    fn drop(&mut self) {
        if *self.is_discarded.get_mut() {
            // What stays is removed when the store is next opened.
            let _stays = background::remove_dir_all(&self.path);
        }
    }
}

impl SledRows {
    /// Opens or makes the rows in `dir`. sled may panic over a damaged file; that is an error here.
    pub(in crate::store) fn open(dir: &Path, cache_bytes: u64) -> Result<Self, StoreError> {
        remove_unfinished(dir)?;
        let config = sled::Config::new()
            .path(dir)
            .cache_capacity(cache_bytes)
            .mode(sled::Mode::HighThroughput)
            // We flush and sync ourselves: sled's flush does not fsync.
            .flush_every_ms(None);
        let mut tries = 0;
        loop {
            match guarded(|| config.open()) {
                Ok(db) => return Self::with(db, dir),
                // sled's own threads may hold the file for a moment after it is closed.
                Err(error) if error.is_lock() && tries < LOCK_TRIES => {
                    tries += 1;
                    thread::park_timeout(LOCK_TRY_AFTER);
                }
                Err(error) => return Err(error),
            }
        }
    }

    fn with(db: sled::Db, dir: &Path) -> Result<Self, StoreError> {
        let fences = guarded(|| db.open_tree(FENCES))?;
        let segments = guarded(|| db.open_tree(SEGMENTS))?;
        let dir = Folder { path: dir.to_owned(), is_discarded: AtomicBool::new(false) };
        Ok(Self { db, fences, segments, dir })
    }

    pub(in crate::store) fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        let Some((_, block)) = self.block_of(key)? else { return Ok(None) };
        Ok(block::find(&block, key)?.map(<[u8]>::to_vec))
    }

    /// Shows every row. Nothing may be written meanwhile.
    pub(super) fn scan_all(&self, visit: &mut dyn FnMut(&[u8], &[u8])) -> Result<(), StoreError> {
        self.for_each_block(|block| {
            for row in Reader::new(block) {
                let (key, value) = row?;
                visit(key, value);
            }
            Ok(())
        })
    }

    /// Writes everything into an empty sled, and returns the totals of the rows.
    pub(super) fn copy_into(&self, new: &Self) -> Result<RowTotals, StoreError> {
        let mut totals = RowTotals::default();
        let mut rows = Vec::new();
        self.for_each_block(|block| {
            for row in Reader::new(block) {
                let (key, value) = row?;
                totals.add(key, value);
                rows.push((key.to_vec(), Some(value.to_vec())));
            }
            if rows.len() >= COPY_ROWS {
                new.write(&as_changes(&std::mem::take(&mut rows))).map_err(StoreError::of_copy)?;
            }
            Ok(())
        })?;
        new.write(&as_changes(&rows)).map_err(StoreError::of_copy)?;

        let store_id = self.store_id()?;
        guarded(|| new.segments.insert(STORE_ID, &store_id.to_be_bytes()))
            .map_err(StoreError::of_copy)?;
        Ok(totals)
    }

    fn for_each_block(
        &self,
        mut visit: impl FnMut(&[u8]) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let mut blocks = self.db.iter();
        while let Some((name, block)) = guarded(|| blocks.next().transpose())? {
            count_accesses(&self.db, &name, &block)?;
            visit(&block)?;
        }
        Ok(())
    }

    /// The number that tells the segments of these rows from all others. It is drawn if there is
    /// none yet.
    pub(super) fn store_id(&self) -> Result<u64, StoreError> {
        if let Some(id) = guarded(|| self.segments.get(STORE_ID))? {
            return Ok(u64::from_be_bytes(id.as_ref().try_into().map_err(|_| StoreError::Format)?));
        }

        let id: u64 = rand::random();
        guarded(|| self.segments.insert(STORE_ID, &id.to_be_bytes()))?;
        self.sync()?;
        Ok(id)
    }

    /// The totals that the rows had when [`Self::last_flush`] was stored.
    pub(super) fn totals_of_last_flush(&self) -> Result<Option<RowTotals>, StoreError> {
        let position = guarded(|| self.segments.get(FLUSHED_POSITION))?;
        Ok(position.and_then(|position| RowTotals::detach(&position).1))
    }

    /// The number of the last flush whose segment belongs to these rows.
    pub(super) fn last_flush(&self) -> Result<u64, StoreError> {
        let Some(number) = guarded(|| self.segments.get(LAST_FLUSH))? else { return Ok(0) };
        let number = number.as_ref().try_into().map_err(|_| StoreError::Format)?;
        Ok(u64::from_be_bytes(number))
    }

    pub(in crate::store) fn set_last_flush(&self, number: u64) -> Result<(), StoreError> {
        let mut batch = sled::Batch::default();
        batch.insert(LAST_FLUSH, &number.to_be_bytes());
        batch.insert(FLUSHED_POSITION, self.get(POSITION_KEY)?.unwrap_or_default());
        guarded(|| self.segments.apply_batch(batch))
    }

    /// Leaves what a lost [`Self::set_last_flush`] would.
    #[cfg(test)]
    pub(in crate::store) fn forget_last_flush(&self) {
        self.segments.remove(LAST_FLUSH).unwrap();
        self.segments.remove(FLUSHED_POSITION).unwrap();
    }

    pub(super) fn dir(&self) -> &Path {
        &self.dir.path
    }

    pub(in crate::store) fn scan(
        &self,
        (from, to): (&[u8], &[u8]),
        direction: Direction,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) -> Result<(), StoreError> {
        if from >= to {
            return Ok(());
        }
        let first = self.block_of(from)?.map_or_else(|| vec![BLOCK], |(name, _)| name.to_vec());
        let range = (Bound::Included(first.as_slice()), Bound::Excluded(&block_key(to)[..]));
        let (mut upwards, mut end) = (self.db.range::<&[u8], _>(range), block_key(to));
        // Blocks may be cut while this reads: a row that was seen already is not shown again.
        let mut last: Option<Vec<u8>> = None;
        let mut scanned_bytes = 0;
        // Only sled is guarded: what `visit` throws is the machine's.
        while let Some((name, block)) = match direction {
            Direction::Up => guarded(|| upwards.next().transpose())?,
            Direction::Down if end <= first => None,
            Direction::Down => self.block_before(&end)?,
        } {
            if direction == Direction::Down {
                end = name.to_vec();
            }
            scanned_bytes += block.len();
            if scanned_bytes > SHORT_SCAN_BYTES {
                count_accesses(&self.db, &name, &block)?;
            }

            let mut rows = Reader::new(&block).collect::<Result<Vec<_>, _>>()?;
            rows.retain(|(key, _)| {
                let is_new = last.as_deref().is_none_or(|last| match direction {
                    Direction::Up => *key > last,
                    Direction::Down => *key < last,
                });
                from <= *key && *key < to && is_new
            });
            if direction == Direction::Down {
                rows.reverse();
            }
            for (key, value) in &rows {
                if visit(key, value) == ScanControl::Stop {
                    return Ok(());
                }
            }
            last = rows.last().map(|(key, _)| key.to_vec()).or(last);
        }
        Ok(())
    }

    pub(in crate::store) fn write(&self, changes: &[Change<'_>]) -> Result<(), StoreError> {
        if changes.is_sorted_by(|(one, _), (next, _)| one < next) {
            return self.write_ordered(changes);
        }
        let ordered: BTreeMap<_, _> = changes.iter().copied().collect();
        self.write_ordered(&ordered.into_iter().collect::<Vec<_>>())
    }

    pub(in crate::store) fn sync(&self) -> Result<(), StoreError> {
        guarded(|| self.db.flush())?;
        File::open(self.dir.path.join("db"))?.sync_data()?;
        Ok(File::open(&self.dir.path)?.sync_all()?)
    }

    pub(in crate::store) fn disk_bytes(&self) -> u64 {
        self.db.size_on_disk().unwrap_or_default()
    }

    pub(super) fn discard(&self) {
        self.dir.is_discarded.store(true, Ordering::Release);
    }

    /// The block that a key is in, if it is anywhere.
    fn block_of(&self, key: &[u8]) -> Result<Option<(sled::IVec, sled::IVec)>, StoreError> {
        let key = block_key(key);
        guarded(|| self.db.range(..=key).next_back().transpose())
    }

    /// The last block whose name is before `end`.
    fn block_before(&self, end: &[u8]) -> Result<Option<(sled::IVec, sled::IVec)>, StoreError> {
        let near = fence::shortly_before(end);
        let between = (Bound::Excluded(near.as_slice()), Bound::Excluded(end));
        let mut between = self.db.range::<&[u8], _>(between);
        guarded(|| match between.try_fold(None, |_, block| block.map(Some))? {
            Some(last) => Ok(Some(last)),
            None => self.db.range(..=near.as_slice()).next_back().transpose(),
        })
    }

    /// The key at which the next block begins.
    fn next_block(&self, block: &[u8]) -> Result<Option<sled::IVec>, StoreError> {
        let behind = (Bound::Excluded(block), Bound::Unbounded);
        let next = guarded(|| self.db.range::<&[u8], _>(behind).next().transpose())?;
        Ok(next.map(|(key, _)| key))
    }

    /// Writes changes in key order, each key once.
    fn write_ordered(&self, mut changes: &[Change<'_>]) -> Result<(), StoreError> {
        let mut batch = sled::Batch::default();
        let mut blocks = 0;
        while let Some((first, _)) = changes.first() {
            let (name, block) = self
                .block_of(first)?
                .unwrap_or_else(|| (vec![BLOCK].into(), sled::IVec::default()));
            let next = self.next_block(&name)?;
            let is_here = |key: &[u8]| {
                let next = next.as_ref().and_then(|next| next.get(1..));
                next.is_none_or(|next| key < next)
            };
            let (here, rest) = changes.split_at(changes.partition_point(|(key, _)| is_here(key)));
            let rows = block::changed(&block, here)?;
            let pieces = block::pack(&rows);
            // The first piece keeps the name, so that the block still begins where it did.
            let mut names = vec![name.to_vec()];
            names.extend(pieces.iter().skip(1).map(|(first, _)| block_key(first)));
            if let Some(fence) = self.missing_fence(&names, next.as_deref())? {
                let earlier = std::mem::take(&mut batch);
                guarded(|| self.db.apply_batch(earlier))?;
                self.put_fence(&fence)?;
                continue;
            }
            match pieces.len() {
                0 if self.is_fence(&name)? => batch.insert(name, Vec::new()),
                0 => batch.remove(name),
                count => blocks += count - 1,
            }
            for (name, (_, piece)) in names.into_iter().zip(pieces) {
                batch.insert(name, piece);
            }
            blocks += 1;
            if blocks >= BATCH_BLOCKS {
                let full = std::mem::take(&mut batch);
                guarded(|| self.db.apply_batch(full))?;
                blocks = 0;
            }
            changes = rest;
        }
        guarded(|| self.db.apply_batch(batch))
    }

    /// A fence that is needed before these blocks may stand in a row.
    fn missing_fence(
        &self,
        names: &[Vec<u8>],
        next: Option<&[u8]>,
    ) -> Result<Option<Vec<u8>>, StoreError> {
        let following = names.iter().skip(1).map(Vec::as_slice).chain(next);
        for fence in names.iter().zip(following).flat_map(|(one, next)| fence::needed(one, next)) {
            if !(self.is_fence(&fence)? && guarded(|| self.db.contains_key(&fence))?) {
                return Ok(Some(fence));
            }
        }
        Ok(None)
    }

    pub(super) fn is_fence(&self, name: &[u8]) -> Result<bool, StoreError> {
        guarded(|| self.fences.contains_key(name))
    }

    /// Cuts the block that has this name's place in two.
    fn put_fence(&self, fence: &[u8]) -> Result<(), StoreError> {
        guarded(|| self.fences.insert(fence, Vec::new()))?;
        if guarded(|| self.db.contains_key(fence))? {
            return Ok(());
        }
        let mut batch = sled::Batch::default();
        match self.block_before(fence)? {
            Some((name, block)) => {
                let (before, behind) = block::split_at(&block, fence.get(1..).unwrap_or_default())?;
                batch.insert(name, before);
                batch.insert(fence, behind);
            }
            None => batch.insert(fence, Vec::new()),
        }
        guarded(|| self.db.apply_batch(batch))
    }
}

/// Keeps a long scan from filling the memory. sled evicts from each of the 256 shards of its cache
/// only at every 64th access, and its iterator accesses a leaf once. So a scan would hold up to
/// 16 384 leaves beyond the cache's capacity; with these lookups, it holds about 64 MiB.
fn count_accesses(db: &sled::Db, name: &[u8], block: &[u8]) -> Result<(), StoreError> {
    for _ in 0..block.len().div_ceil(ACCESS_BYTES) {
        guarded(|| db.contains_key(name))?;
    }
    Ok(())
}

fn block_key(key: &[u8]) -> Vec<u8> {
    let mut block = Vec::with_capacity(key.len().saturating_add(1));
    block.push(BLOCK);
    block.extend_from_slice(key);
    block
}

/// Leftovers of a snapshot that sled was writing when it died keep it from opening.
fn remove_unfinished(dir: &Path) -> io::Result<()> {
    let Ok(files) = fs::read_dir(dir) else { return Ok(()) };
    for file in files {
        let path = file?.path();
        if path.extension().is_some_and(|end| end == "generating" || end == "in___motion") {
            fs::remove_file(path)?;
        }
    }
    Ok(())
}

fn guarded<T>(call: impl FnOnce() -> sled::Result<T>) -> Result<T, StoreError> {
    match catch_unwind(AssertUnwindSafe(call)) {
        Ok(outcome) => outcome.map_err(StoreError::Sled),
        Err(_) => Err(StoreError::Panicked),
    }
}
