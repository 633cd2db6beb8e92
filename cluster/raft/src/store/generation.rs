//! Store generations on disk: creating, opening and selecting the current one, and the redo file of
//! a flush.

use std::{
    fs::{self, File},
    io::{self, BufReader, BufWriter},
    path::{Path, PathBuf},
};

use proto::level::Level;

use super::{
    FORMAT, FORMAT_KEY, StoreError,
    memtable_rows::Memtable,
    row_file::{FrameReader, FrameWriter},
    rows::{Change, Rows, SledRows, import_rows},
};
use crate::file::{rename_durably, sync_dir, write_durably};

/// Pieces of a redo file between two syncs.
const SYNC_PIECES: usize = 16;

pub(super) fn generation_path(dir: &Path, number: u64) -> PathBuf {
    dir.join(format!("rows-{number}"))
}

pub(super) fn redo_path(dir: &Path, number: u64) -> PathBuf {
    dir.join(format!("redo-{number}"))
}

pub(super) fn current(dir: &Path) -> io::Result<Option<u64>> {
    match fs::read_to_string(dir.join("CURRENT")) {
        Ok(text) => Ok(Some(text.trim().parse().unwrap_or_default())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

pub(super) fn set_current(dir: &Path, number: u64) -> io::Result<()> {
    write_durably(&dir.join("CURRENT"), number.to_string().as_bytes())
}

/// Makes an empty generation that is not the current one.
pub(super) fn create_empty_generation(
    dir: &Path,
    number: u64,
    cache: u64,
) -> Result<SledRows, StoreError> {
    let path = generation_path(dir, number);
    if path.exists() {
        fs::remove_dir_all(&path)?;
    }
    SledRows::open(&path, cache)
}

pub(super) fn create_generation(
    dir: &Path,
    number: u64,
    cache: u64,
) -> Result<SledRows, StoreError> {
    let rows = create_empty_generation(dir, number, cache)?;
    import_rows(&rows, &[(FORMAT_KEY, Some(FORMAT))])?;
    rows.sync()?;
    set_current(dir, number)?;
    Ok(rows)
}

pub(super) fn open_generation(dir: &Path, number: u64, cache: u64) -> Result<SledRows, StoreError> {
    let path = generation_path(dir, number);
    if !path.exists() {
        return Err(StoreError::Format);
    }
    let rows = SledRows::open(&path, cache)?;
    let redo = redo_path(dir, number);
    if redo.exists() {
        let (mut reader, ()) = FrameReader::begin(BufReader::new(File::open(&redo)?))?;
        while let Some(some) = reader.rows()? {
            let changes: Vec<Change<'_>> =
                some.iter().map(|(key, value)| (key.as_slice(), value.as_deref())).collect();
            import_rows(&rows, &changes)?;
        }
        rows.sync()?;
        fs::remove_file(&redo)?;
    }
    if rows.get(FORMAT_KEY)?.as_deref() != Some(FORMAT) {
        return Err(StoreError::Format);
    }
    Ok(rows)
}

/// Keeps one corrupt generation for inspection.
pub(super) fn quarantine(dir: &Path, number: u64) -> io::Result<()> {
    let aside = dir.join("damaged");
    if aside.exists() {
        fs::remove_dir_all(&aside)?;
    }
    let path = generation_path(dir, number);
    if path.exists() {
        fs::rename(&path, &aside)?;
    }
    let redo = redo_path(dir, number);
    if redo.exists() {
        fs::remove_file(&redo)?;
    }
    sync_dir(dir)
}

/// Removes what other generations left: the node died when one had just taken the place of another.
pub(super) fn remove_others(dir: &Path, number: u64) -> io::Result<()> {
    for file in fs::read_dir(dir)? {
        let path = file?.path();
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        let of = name.strip_prefix("rows-").or_else(|| name.strip_prefix("redo-"));
        let is_other = of.and_then(|of| of.parse::<u64>().ok()).is_some_and(|of| of != number);
        if is_other && path.is_dir() {
            fs::remove_dir_all(&path)?;
        } else if is_other {
            fs::remove_file(&path)?;
        }
    }
    Ok(())
}

/// Writes changes to a redo file. Behind each piece of so many rows `rest` is called, and now and
/// then the disk has what was written: much of it at once would keep the log waiting.
pub(super) fn write_redo(
    path: &Path,
    table: &Memtable,
    piece_rows: usize,
    mut rest: impl FnMut(),
) -> io::Result<()> {
    let temporary = path.with_extension("tmp");
    let file = File::create(&temporary)?;
    let written = file.try_clone()?;
    let mut writer = FrameWriter::begin(BufWriter::new(file), Level::BASE, &())?;
    for (number, (key, value)) in (1_usize..).zip(table.iter()) {
        writer.row(key, value)?;
        if number.is_multiple_of(piece_rows.saturating_mul(SYNC_PIECES)) {
            written.sync_data()?;
        }
        if number.is_multiple_of(piece_rows) {
            rest();
        }
    }
    let (file, _) = writer.end()?;
    file.into_inner().map_err(io::IntoInnerError::into_error)?.sync_all()?;
    rename_durably(&temporary, path)
}
