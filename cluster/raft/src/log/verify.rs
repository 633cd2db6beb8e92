//! Reading a running log back from its disk, and the mark that damage leaves for the next start.

use std::{
    fs::{self, File},
    io,
    os::unix::fs::{FileExt, MetadataExt},
    path::{Path, PathBuf},
    sync::Arc,
};

use super::{
    Log, SUSPECT_FILE,
    record::{self, RecordAt},
    summary::{self, SegmentSummary},
};
use crate::file::{uncache, write_durably};

/// An entry that does not read back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DamagedEntry {
    pub(crate) index: u64,
    /// Its segment.
    pub(crate) path: PathBuf,
}

impl Log {
    /// Reads every segment, and returns the first that is not as it was written.
    pub(crate) fn find_damaged_segment(&self) -> Option<PathBuf> {
        let listed = || -> Vec<_> {
            let index = self.shared.index();
            let segments = index.segments.iter();
            segments
                .map(|listed| (listed.path.clone(), Arc::clone(&listed.file), listed.bytes))
                .collect()
        };

        listed().into_iter().find_map(|(path, file, bytes)| {
            let is_sound = is_sound(&path, &file, bytes).unwrap_or(false);
            let was_purged = || listed().iter().all(|(still, ..)| *still != path);
            (!is_sound && !was_purged()).then_some(path)
        })
    }

    /// Removes the summaries that are damaged, and returns their paths. A start then reads their
    /// segments instead.
    pub(crate) fn remove_damaged_summaries(&self) -> io::Result<Vec<PathBuf>> {
        let mut segments: Vec<_> =
            self.shared.index().segments.iter().map(|listed| listed.path.clone()).collect();
        // The summary of the last full segment may be in the making.
        segments.truncate(segments.len().saturating_sub(2));

        let is_damaged = |segment: &&PathBuf| {
            summary::path(segment).exists() && SegmentSummary::read(segment).is_none()
        };
        let damaged: Vec<_> =
            segments.iter().filter(is_damaged).map(|it| summary::path(it)).collect();
        damaged.iter().try_for_each(fs::remove_file)?;
        Ok(damaged)
    }

    /// The highest entry that was found damaged, unless it has been purged since.
    pub(crate) fn damaged_entry(&self) -> Option<DamagedEntry> {
        let index = self.shared.index();
        let is_needed =
            |damaged: &&DamagedEntry| Some(damaged.index) > index.purged.map(|id| id.index);
        index.damaged.as_ref().filter(is_needed).cloned()
    }

    /// Notes a damaged entry, also on disk: if the node stops at it, the next start must know.
    pub(super) fn note_damage(&self, entry: u64) -> io::Error {
        let mut index = self.shared.index();
        let path = index.path_of(entry).unwrap_or_else(|| self.shared.dir.clone());
        let error = io::Error::new(
            io::ErrorKind::InvalidData,
            format!(
                "{} is damaged at entry {entry}; start the node again to mend it",
                path.display()
            ),
        );
        if index.damaged.as_ref().is_some_and(|known| known.index >= entry) {
            return error;
        }

        index.damaged = Some(DamagedEntry { index: entry, path });
        drop(index);
        let marked =
            write_durably(&self.shared.dir.join(SUSPECT_FILE), entry.to_string().as_bytes());
        if let Err(error) = marked {
            // Finding: dataFault.
            tracing::error!(%error, "the damaged log could not be marked");
        }
        error
    }

    /// Takes over the mark of an earlier run.
    pub(super) fn read_mark(&self) -> io::Result<()> {
        let path = self.shared.dir.join(SUSPECT_FILE);
        let marked = match fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            marked => String::from_utf8_lossy(&marked?).parse::<u64>().ok(),
        };

        fs::remove_file(path)?;
        if let Some(entry) = marked {
            // This marks it again if it is still there, and still damaged.
            let _damaged = self.read(entry..entry.saturating_add(1), 0);
        }
        Ok(())
    }
}

fn is_sound(path: &Path, file: &File, length: u64) -> io::Result<bool> {
    if fs::metadata(path)?.ino() != file.metadata()?.ino() {
        return Ok(false);
    }

    uncache(file);
    let mut bytes = vec![0; usize::try_from(length).map_err(io::Error::other)?];
    file.read_exact_at(&mut bytes, 0)?;
    uncache(file);

    let mut rest = bytes.as_slice();
    while let RecordAt::Record(record) = record::decode(rest) {
        rest = rest.get(record.bytes()..).unwrap_or_default();
    }
    Ok(rest.is_empty())
}
