//! Upkeep of the store's files: checking them, and giving back the space of dead rows.

use std::{io, sync::Arc, time::Duration};

use platform_runtime::background;

use super::{
    Disk, Store, StoreError,
    generation::{QUARANTINE_DIR, generation_path, set_current},
    rows::Rows,
};
use crate::file::remove_dir_if_there;

impl Store {
    /// Reads every byte of every segment, and compares their rows with the sum.
    pub(crate) fn verify_segments(&self) -> Result<(), StoreError> {
        let (rows, verify) = {
            // Between two flushes, the segments and the stored sum belong together.
            let _disk = self.disk();
            let rows = self.rows_on_disk()?;
            let verify = rows.segment_verifier();
            (rows, verify)
        };
        verify
            .and_then(background::with_low_priority)
            .inspect_err(|error| self.note_damage_in(&rows, error))
    }

    /// Merges all segments into one, which has no overwritten or removed row.
    pub(crate) fn merge_segments(&self) -> Result<(), StoreError> {
        self.flush()?;
        let rows = self.rows_on_disk()?;
        rows.merge_segments().inspect_err(|error| self.note_damage_in(&rows, error))
    }

    /// Copies the rows in sled into a new file, and compares them with the sum on the way.
    ///
    /// sled cannot check its file while it is open, and keeps old versions of its pages in it. A
    /// new file ends both damage that the cache hides and the text of deleted rows. Reads go on
    /// meanwhile, and writes gather in the memtable.
    pub(crate) fn rewrite_sled(&self) -> Result<(), StoreError> {
        let mut disk = self.disk();
        self.flush_now(&disk)?;
        let Some(dir) = self.inner.dir.clone() else { return Ok(()) };
        let old = self.rows_on_disk()?;

        let next = disk.generation.saturating_add(1);
        let path = generation_path(&dir, next);
        let new = old.copy_to(&path, self.inner.options.sled_bytes).inspect_err(|error| {
            // What stays is removed when the store is next opened.
            let _stays = background::remove_dir_all(&path);
            self.note_damage_in(&old, error);
        })?;
        // If this fails, it is not known which generation the next start will open.
        set_current(&dir, next).inspect_err(|_| self.fail())?;

        self.inner.tables.write().rows = new;
        // Exports in progress go on with the old rows, which no flush changes any more.
        disk.undo_logs.clear();
        disk.generation = next;
        old.discard();
        Ok(())
    }

    /// Deletes the damaged rows that were kept for inspection.
    pub(crate) fn remove_quarantined(&self) -> io::Result<()> {
        self.inner.dir.as_ref().map_or(Ok(()), |dir| remove_dir_if_there(&dir.join(QUARANTINE_DIR)))
    }

    /// Flushes with the disk in hand.
    pub(super) fn flush_now(&self, disk: &Disk) -> Result<(), StoreError> {
        // What was not flushed is set aside in memory, and the next flush would put other changes
        // in its place.
        self.flush_held(disk, Duration::ZERO).inspect_err(|error| self.fail_with(error))
    }

    /// Stops the store after a flush that has failed.
    pub(super) fn fail_with(&self, error: &StoreError) {
        if error.is_damage() { self.suspect() } else { self.fail() }
    }

    /// Has damaged rows rebuilt at the next start, unless others have replaced them.
    pub(super) fn note_damage_in(&self, rows: &Arc<dyn Rows>, error: &StoreError) {
        let is_current = Arc::ptr_eq(rows, &self.inner.tables.read().rows);
        if is_current && error.is_damage() {
            self.suspect();
        }
    }
}
