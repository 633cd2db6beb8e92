//! Migration of the rows that commits 1633759 and 5882bd6 stored, which are all in sled.
//!
//! They are copied into a new generation. Until that is the current one, the old program can still
//! open them, and a crash begins the copy again.

use std::path::Path;

use proto::store::{Direction, ScanControl};

use super::{
    KEY_END, StoreError,
    generation::{create_empty_generation, finish_generation},
    rows::{DiskRows, Rows, SledRows, as_changes, import_rows},
    totals::RowTotals,
};
use crate::file::free_bytes;

/// The value of [`super::FORMAT_KEY`] in such rows.
pub(super) const FORMAT_ALL_IN_SLED: &[u8] = &[2];
/// So much is copied at a time.
const SLICE_BYTES: usize = 1 << 20;

/// Makes a copy of `old` the current generation, under `number`.
pub(super) fn migrate(
    old: &SledRows,
    dir: &Path,
    number: u64,
    cache: u64,
) -> Result<(DiskRows, RowTotals), StoreError> {
    // First, because it frees what an earlier attempt has left.
    let new = create_empty_generation(dir, number, cache)?;
    let needed_bytes = old.disk_bytes();
    let free_bytes = free_bytes(dir)?;
    if free_bytes < needed_bytes {
        return Err(StoreError::NoRoomToMigrate { needed_bytes, free_bytes });
    }

    tracing::info!(bytes = needed_bytes, "moving the stored messages into segments before serving");
    let copied = copy_rows(old, &new).and_then(|totals| new.sync().map(|()| totals));
    let totals = copied.inspect_err(|_| new.discard())?;
    finish_generation(Some(dir), number, &new)?;
    Ok((new, totals))
}

fn copy_rows(old: &SledRows, new: &DiskRows) -> Result<RowTotals, StoreError> {
    let mut totals = RowTotals::default();
    let mut from = Vec::new();
    loop {
        let mut slice = Vec::new();
        let mut bytes = 0;
        old.scan((&from, KEY_END), Direction::Up, &mut |key, value| {
            totals.add(key, value);
            slice.push((key.to_vec(), Some(value.to_vec())));
            bytes += key.len() + value.len();
            if bytes < SLICE_BYTES { ScanControl::Continue } else { ScanControl::Stop }
        })?;

        let Some((last, _)) = slice.last() else { return Ok(totals) };
        from = [last.as_slice(), &[0]].concat();
        import_rows(new, as_changes(&slice))?;
    }
}
