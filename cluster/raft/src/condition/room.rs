//! The room on a node's disk.

use std::{io, path::Path};

use platform_runtime::background;

use crate::{
    copy_writer::{left_by_copy, spare_bytes},
    file::disk_space,
    store::{RowTotals, Store},
};

/// The free space on a node's disk, and what it should be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DiskRoom {
    pub(crate) free_bytes: u64,
    /// Space is won by writing a new snapshot or segment before the old one goes. So a node that
    /// has no room for a copy of its rows could never get any back.
    pub(crate) needed_bytes: u64,
    spare_bytes: u64,
}

impl DiskRoom {
    pub(crate) fn measure(dir: &Path, store: &Store) -> io::Result<Self> {
        // Those files grow and shrink while the disk is measured.
        let temporary_before = background::temporary_bytes(dir)?;
        let (free_bytes, size_bytes) = disk_space(dir)?;
        let temporary_bytes = background::temporary_bytes(dir)?.min(temporary_before);

        let row_bytes = largest_copy(store.totals());
        let room = Self::of(free_bytes, size_bytes, row_bytes, store.table_bytes() as u64);
        Ok(room.with_copy_under_way(row_bytes, temporary_bytes))
    }

    /// A backup or a snapshot uses the room that is kept for a copy, which is not needed twice.
    fn with_copy_under_way(self, row_bytes: u64, temporary_bytes: u64) -> Self {
        let needed_bytes = self.needed_bytes - temporary_bytes.min(copy_bytes(row_bytes));
        Self { needed_bytes, ..self }
    }

    fn of(free_bytes: u64, size_bytes: u64, row_bytes: u64, unflushed_bytes: u64) -> Self {
        let spare_bytes = spare_bytes(size_bytes);
        let needed_bytes = spare_bytes + copy_bytes(row_bytes) + unflushed_bytes;
        Self { free_bytes, needed_bytes, spare_bytes }
    }

    pub(crate) const fn is_short(self) -> bool {
        self.free_bytes < self.needed_bytes
    }

    /// Whether rows of this size can be written once more, and the log go on meanwhile.
    pub(crate) const fn fits_copy_of(self, row_bytes: u64) -> bool {
        self.free_bytes >= copy_bytes(row_bytes) + left_by_copy(self.spare_bytes)
    }
}

/// The rows of the largest file that upkeep writes: a snapshot, or a new one for sled.
fn largest_copy(totals: RowTotals) -> u64 {
    totals.bytes().max(sled_file_bytes(totals))
}

/// sled's file is about twice its rows.
pub(crate) const fn sled_file_bytes(totals: RowTotals) -> u64 {
    totals.sled.bytes.saturating_mul(2)
}

/// A file of rows also has their lengths.
const fn copy_bytes(row_bytes: u64) -> u64 {
    row_bytes + row_bytes / 8
}

#[cfg(test)]
mod tests {
    use super::DiskRoom;

    const MIB: u64 = 1 << 20;

    #[test]
    fn a_copy_under_way_makes_no_disk_short_but_a_second_one_may() {
        let (size, rows) = (100_000 * MIB, 10_000 * MIB);
        let needed = DiskRoom::of(0, size, rows, 0).needed_bytes;
        let is_short = |free_before: u64, copied: u64| {
            let room = DiskRoom::of(free_before - copied, size, rows, 0);
            room.with_copy_under_way(rows, copied).is_short()
        };
        for copied in [0, rows / 2, rows] {
            assert!(!is_short(needed, copied) && is_short(needed - 1, copied));
        }
        assert!(is_short(needed, needed - MIB));
    }

    #[test]
    fn a_disk_is_short_of_space_while_a_snapshot_still_fits() {
        for (size, rows) in [(120 * MIB, 16 * MIB), (100_000 * MIB, 30_000 * MIB)] {
            let needed = DiskRoom::of(0, size, rows, 0).needed_bytes;
            assert!(!DiskRoom::of(needed, size, rows, 0).is_short());
            let room = DiskRoom::of(needed - 1, size, rows, 0);
            assert!(room.is_short() && room.fits_copy_of(rows));
            assert!(!DiskRoom::of(rows, size, rows, 0).fits_copy_of(rows));
        }
    }
}
