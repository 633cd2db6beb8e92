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
    file::{Unfinished, free_bytes, rename_durably},
    raft::machine,
    store::{Store, StoreError},
};

const BEFORE_LEVEL: &str = "before-level-";
const OUTVOTED: &str = "outvoted-";

/// Why a backup is kept.
#[derive(Clone, Copy)]
pub(crate) enum Occasion {
    /// A single node that serves raises its feature level to this one.
    BeforeLevel(Level),
    /// The level rises to this one from below the floor, where nothing serves.
    LeavingOldLevel(Level),
    /// The rows, which reach to this index, are discarded because most voters have others.
    Outvoted(u64),
}

impl Occasion {
    /// The free bytes without which the backup is not begun.
    const fn room_needed(self, store_bytes: u64) -> u64 {
        match self {
            // A backup has whole keys, so it can be twice the store's size. It stays, and the node
            // takes new data only while it also has room for a copy of its rows.
            Self::BeforeLevel(_) | Self::Outvoted(_) => store_bytes.saturating_mul(4),
            // A node on a full disk still serves what it has, and one below the floor does not.
            Self::LeavingOldLevel(_) => 0,
        }
    }
}

/// Writes the rows, and returns where. It blocks, and fails before it takes the log's room.
pub(crate) fn write(store: &Store, dir: &Path, occasion: Occasion) -> Result<PathBuf, StoreError> {
    let needed = occasion.room_needed(store.disk_bytes());
    if free_bytes(dir)? < needed {
        let message = format!("it needs {} MB of free space", needed.div_ceil(1 << 20));
        return Err(io::Error::new(io::ErrorKind::StorageFull, message).into());
    }

    let path = dir.join(match occasion {
        Occasion::BeforeLevel(level) | Occasion::LeavingOldLevel(level) => {
            format!("{BEFORE_LEVEL}{level}.backup")
        }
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
