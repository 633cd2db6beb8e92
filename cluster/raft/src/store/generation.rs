//! Store generations on disk: creating, opening and selecting the current one, and the redo file of
//! a flush.

use std::{
    fs::{self, File},
    io::{self, BufReader},
    path::{Path, PathBuf},
};

use platform_runtime::background::PacedWriter;
use proto::level::Level;
use serde::de::DeserializeOwned;

use super::{
    FORMAT, FORMAT_KEY, StoreError,
    migration::{FORMAT_ALL_IN_SLED, migrate},
    row_file::{FrameReader, FrameWriter},
    rows::{Change, DiskRows, Rows, SledRows, import_rows},
    totals::RowTotals,
};
use crate::file::{remove_dir_if_there, rename_durably, sync_dir, write_durably};

/// Where one damaged generation is kept for inspection.
pub(super) const QUARANTINE_DIR: &str = "damaged";
/// What an unreadable `CURRENT` stands for.
const NO_GENERATION: u64 = u32::MAX as u64;

pub(super) fn generation_path(dir: &Path, number: u64) -> PathBuf {
    dir.join(format!("rows-{number}"))
}

pub(super) fn redo_path(dir: &Path, number: u64) -> PathBuf {
    dir.join(format!("redo-{number}"))
}

pub(super) fn current(dir: &Path) -> io::Result<Option<u64>> {
    match fs::read(dir.join("CURRENT")) {
        // A wrong number names no generation, which is noticed.
        Ok(text) => {
            Ok(Some(String::from_utf8_lossy(&text).trim().parse().unwrap_or(NO_GENERATION)))
        }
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
) -> Result<DiskRows, StoreError> {
    let path = generation_path(dir, number);
    remove_dir_if_there(&path)?;
    DiskRows::create(SledRows::open(&path, cache)?)
}

/// Makes a generation durable, and then the current one. `dir` is `None` for rows in memory.
pub(super) fn finish_generation(
    dir: Option<&Path>,
    number: u64,
    rows: &dyn Rows,
) -> Result<(), StoreError> {
    import_rows(rows, vec![(FORMAT_KEY, Some(FORMAT))])?;
    rows.sync()?;
    Ok(dir.map_or(Ok(()), |dir| set_current(dir, number))?)
}

pub(super) fn create_generation(
    dir: &Path,
    number: u64,
    cache: u64,
) -> Result<DiskRows, StoreError> {
    let rows = create_empty_generation(dir, number, cache)?;
    finish_generation(Some(dir), number, &rows)?;
    Ok(rows)
}

/// Opens a generation, and finishes the flush that a crash cut off. One of the released format is
/// copied into the next generation, so the number of the one that was opened is returned too.
pub(super) fn open_generation(
    dir: &Path,
    number: u64,
    cache: u64,
) -> Result<(DiskRows, RowTotals, u64), StoreError> {
    let path = generation_path(dir, number);
    if !path.exists() {
        return Err(StoreError::Missing);
    }
    let sled = SledRows::open(&path, cache)?;
    let redo = redo_path(dir, number);

    match sled.get(FORMAT_KEY)?.as_deref() {
        Some(FORMAT) => {
            replay_redo(&redo, &sled, |last_flush| sled.set_last_flush(last_flush))?;
            let (rows, totals) = DiskRows::open(sled)?;
            Ok((rows, totals, number))
        }
        Some(FORMAT_ALL_IN_SLED) => {
            replay_redo(&redo, &sled, |()| Ok(()))?;
            let next = number.saturating_add(1);
            let (rows, totals) = migrate(&sled, dir, next, cache)?;
            Ok((rows, totals, next))
        }
        _ => Err(StoreError::Format),
    }
}

fn replay_redo<H: DeserializeOwned>(
    path: &Path,
    sled: &SledRows,
    store_header: impl FnOnce(H) -> Result<(), StoreError>,
) -> Result<(), StoreError> {
    if !path.exists() {
        return Ok(());
    }

    let (mut reader, header) = FrameReader::begin(BufReader::new(File::open(path)?))?;
    while let Some(rows) = reader.rows()? {
        sled.write(&rows)?;
    }
    store_header(header)?;

    sled.sync()?;
    Ok(fs::remove_file(path)?)
}

/// Keeps one corrupt generation for inspection.
pub(super) fn quarantine(dir: &Path, number: u64) -> io::Result<()> {
    let path = generation_path(dir, number);
    if path.exists() {
        let aside = dir.join(QUARANTINE_DIR);
        remove_dir_if_there(&aside)?;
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

/// Commits a flush: writes its changes to sled into a redo file, whose header is the number of the
/// last segment. Behind each piece of so many rows `rest` is called.
pub(super) fn write_redo(
    path: &Path,
    last_flush: u64,
    changes: &[Change<'_>],
    piece_rows: usize,
    mut rest: impl FnMut(),
) -> io::Result<()> {
    let temporary = path.with_extension("tmp");
    let mut writer =
        FrameWriter::begin(PacedWriter::create(&temporary)?, Level::BASE, &last_flush)?;
    for (number, (key, value)) in (1_usize..).zip(changes.iter().copied()) {
        writer.row(key, value)?;
        if number.is_multiple_of(piece_rows) {
            rest();
        }
    }
    let (file, _) = writer.end()?;
    file.finish()?;
    rename_durably(&temporary, path)
}
