//! Export and import of all rows, for snapshots and backups.

use std::{
    fs,
    io::{Read, Write},
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use proto::store::{Direction, ScanControl, View};
use serde::{Serialize, de::DeserializeOwned};

use super::{
    FORMAT, FORMAT_KEY, Store, StoreError, caught,
    generation::{create_empty_generation, generation_path, redo_path, set_current},
    memtable::{Memtables, RowsView},
    row_file::{FrameReader, FrameWriter},
    rows::{Change, MemoryRows, Rows, import_rows},
};
use crate::level::LevelRow;

/// A snapshot that is written looks this often whether too much gathers behind it.
const CHECK_ROWS: usize = 256;
/// Above every key.
const KEY_END: &[u8] = &[0xff];

impl Store {
    /// Writes every row behind a header made of the durable state, which the writing of rows does
    /// not change meanwhile.
    ///
    /// Flushing stops until it is done, new changes gather in memory; so the disk itself is the
    /// frozen state and nothing is copied.
    pub(crate) fn export<H: Serialize, W: Write>(
        &self,
        into: W,
        header: impl FnOnce(&dyn View) -> H,
    ) -> Result<(W, H), StoreError> {
        let disk = self.disk();
        if let Err(error) = self.flush_held(&disk, Duration::ZERO) {
            // What was not flushed is set aside in memory, and the next flush would put other
            // changes in its place.
            self.inner.failed.store(true, Ordering::Release);
            return Err(error);
        }
        let written = self.write_rows(into, header);
        drop(disk);
        if matches!(written, Err(StoreError::Sled(_) | StoreError::Panicked)) {
            // No later snapshot would get past these rows either: they are rebuilt at the next
            // start.
            self.suspect();
        }
        written
    }

    /// Writes what is on disk; nothing may be flushed meanwhile.
    fn write_rows<H: Serialize, W: Write>(
        &self,
        into: W,
        header: impl FnOnce(&dyn View) -> H,
    ) -> Result<(W, H), StoreError> {
        let rows = Arc::clone(&self.inner.tables.read().rows);
        let header = caught(|| header(&RowsView(&*rows)))?;
        let level = caught(|| LevelRow::read(&RowsView(&*rows)))?.level;
        let mut writer = FrameWriter::begin(into, level, &header)?;
        let mut failed = None;
        let mut until_check = CHECK_ROWS;
        rows.scan((&[], KEY_END), Direction::Up, &mut |key, value| {
            until_check = until_check.saturating_sub(1);
            if until_check == 0 {
                until_check = CHECK_ROWS;
                if self.table_bytes() > self.inner.options.table_bytes_max / 2 {
                    failed = Some(StoreError::SnapshotTooSlow);
                    return ScanControl::Stop;
                }
            }
            match writer.row(key, Some(value)) {
                Ok(()) => ScanControl::Continue,
                Err(error) => {
                    failed = Some(error.into());
                    ScanControl::Stop
                }
            }
        })?;
        match failed {
            Some(error) => Err(error),
            None => Ok((writer.end()?.0, header)),
        }
    }

    /// Replaces every row by those of a snapshot. They are written beside the old ones and take
    /// their place at once.
    pub(crate) fn import<R: Read, H: DeserializeOwned>(&self, from: R) -> Result<H, StoreError> {
        let mut disk = self.disk();
        let (mut reader, header) = FrameReader::begin(from)?;
        let next = disk.generation.saturating_add(1);
        let rows: Arc<dyn Rows> = match &disk.dir {
            Some(dir) => {
                Arc::new(create_empty_generation(dir, next, self.inner.options.sled_bytes)?)
            }
            None => Arc::new(MemoryRows::default()),
        };
        while let Some(some) = reader.rows()? {
            let changes: Vec<Change<'_>> =
                some.iter().map(|(key, value)| (key.as_slice(), value.as_deref())).collect();
            import_rows(&*rows, &changes)?;
        }
        if caught(|| LevelRow::read(&RowsView(&*rows)))?.level != reader.level {
            return Err(StoreError::Format);
        }
        import_rows(&*rows, &[(FORMAT_KEY, Some(FORMAT))])?;
        rows.sync()?;
        if let Some(dir) = &disk.dir {
            set_current(dir, next)?;
        }
        let mut tables = self.inner.tables.write();
        self.inner.cache.clear();
        *tables = Memtables::new(rows);
        drop(tables);
        if let Some(dir) = &disk.dir {
            // What stays is removed when the store is next opened.
            let _stays = fs::remove_file(redo_path(dir, disk.generation));
            let _stays = fs::remove_dir_all(generation_path(dir, disk.generation));
        }
        disk.generation = next;
        Ok(header)
    }
}
