//! Backups that a node writes into its own folder, before a step that leaves no other way back.
//! `stoa restore` reads them, and the next compaction deletes them.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

use proto::level::Level;

use crate::{
    copy_writer::CopyWriter,
    file::{Unfinished, rename_durably},
    raft::machine,
    store::{Store, StoreError},
};

const BEFORE_LEVEL: &str = "before-level-";
const OUTVOTED: &str = "outvoted-";

/// Why a backup is kept.
#[derive(Clone, Copy)]
pub(crate) enum Occasion {
    /// The feature level rises to this one without the waiting time.
    BeforeLevel(Level),
    /// The rows, which reach to this index, are discarded because most voters have others.
    Outvoted(u64),
}

/// Writes the rows, and returns where. It blocks, and fails before it takes the log's room.
pub(crate) fn write(store: &Store, dir: &Path, occasion: Occasion) -> Result<PathBuf, StoreError> {
    let path = dir.join(match occasion {
        Occasion::BeforeLevel(level) => format!("{BEFORE_LEVEL}{level}.backup"),
        Occasion::Outvoted(index) => format!("{OUTVOTED}{index}.backup"),
    });
    let part = Unfinished::new(path.with_extension("part"));
    let writer = CopyWriter::new(File::create(&part.path)?, dir);
    let (file, _) = store.export(writer, machine::header)?;
    file.finish()?;
    rename_durably(&part.path, &path)?;
    Ok(path)
}

pub(crate) fn list(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let is_kept = |name: &str| {
        (name.starts_with(BEFORE_LEVEL) || name.starts_with(OUTVOTED)) && name.ends_with(".backup")
    };
    let mut backups = Vec::new();
    for file in fs::read_dir(dir)? {
        let file = file?;
        if file.file_name().to_str().is_some_and(is_kept) {
            backups.push(file.path());
        }
    }
    Ok(backups)
}
