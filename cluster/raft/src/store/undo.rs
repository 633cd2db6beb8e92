//! Undo log of an export, which lets it see one state while flushes go on.
//!
//! Before a flush changes rows that the export has not reached, it appends their old values to a
//! temporary file, as one sorted *run*. The export merges the runs into its scan. Where several
//! runs have a key, the earliest has the value from when the export began.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{self, Read, Seek},
    os::unix::fs::FileExt,
    path::Path,
    vec,
};

use parking_lot::Mutex;
use platform_runtime::background::{PacedWriter, ScratchFile};
use proto::level::Level;

use super::{
    StoreError, WRITE_ROWS,
    memtable_rows::Memtable,
    row_file::{FrameReader, FrameWriter},
    rows::Rows,
};

/// An export holds one frame of each run in memory.
const RUN_FRAME_BYTES: usize = 16 << 10;

/// A key with the value that it had; `None` if there was no such row.
type OldRow = (Vec<u8>, Option<Vec<u8>>);

/// What the flushes and one export share.
pub(super) struct UndoLog {
    scratch: ScratchFile,
    /// The export has written every key below this one.
    exported_to: Mutex<Vec<u8>>,
    /// The offsets of runs that the export has not opened yet. A run that could not be written
    /// fails the export, and not the flush.
    new_runs: Mutex<Vec<Result<u64, StoreError>>>,
}

impl UndoLog {
    /// Makes a file without a name, in `dir` if the store has one.
    pub(super) fn create(dir: Option<&Path>) -> io::Result<Self> {
        let scratch = ScratchFile::new(dir.map_or_else(tempfile::tempfile, tempfile::tempfile_in)?);
        Ok(Self { scratch, exported_to: Mutex::default(), new_runs: Mutex::default() })
    }

    /// Saves the rows that `changes` are about to replace. One flush at a time calls this, before
    /// it writes its first row. `pause` is called after each piece of the work.
    pub(super) fn preserve(&self, rows: &dyn Rows, changes: &Memtable, pause: impl FnMut()) {
        let run = self.write_run(rows, changes, pause);
        self.new_runs.lock().push(run);
    }

    fn write_run(
        &self,
        rows: &dyn Rows,
        changes: &Memtable,
        mut pause: impl FnMut(),
    ) -> Result<u64, StoreError> {
        let exported_to = self.exported_to.lock().clone();
        let offset = self.scratch.file().stream_position()?;

        let writer = FrameWriter::begin(PacedWriter::new(self.scratch.file()), Level::BASE, &())?;
        let mut writer = writer.with_frame_bytes(RUN_FRAME_BYTES);
        for (number, (key, _)) in (1_usize..).zip(changes.iter()) {
            if key >= exported_to.as_slice() {
                writer.row(key, rows.get(key)?.as_deref())?;
            }
            if number.is_multiple_of(WRITE_ROWS) {
                pause();
            }
        }
        writer.end()?;
        Ok(offset)
    }
}

/// The export's side: the old rows in key order.
pub(super) struct UndoReader<'a> {
    log: &'a UndoLog,
    runs: Vec<Run<'a>>,
    /// The next row of each run that has one, by key and then by the run's number.
    heads: BTreeMap<(Vec<u8>, usize), Option<Vec<u8>>>,
}

impl<'a> UndoReader<'a> {
    pub(super) const fn new(log: &'a UndoLog) -> Self {
        Self { log, runs: Vec::new(), heads: BTreeMap::new() }
    }

    /// Opens the new runs, from the key `from` on. Called after a scan, this covers every change
    /// that the scan can have seen.
    pub(super) fn catch_up(&mut self, from: &[u8]) -> Result<(), StoreError> {
        *self.log.exported_to.lock() = from.to_vec();

        let new_runs = std::mem::take(&mut *self.log.new_runs.lock());
        for offset in new_runs {
            let (frames, ()) =
                FrameReader::begin(FileAt { file: self.log.scratch.file(), offset: offset? })?;
            let number = self.runs.len();
            self.runs.push(Run { frames, rows: Vec::new().into_iter() });
            self.advance(number, from)?;
        }
        Ok(())
    }

    /// Takes the next old row, unless its key is above `last`.
    pub(super) fn next_up_to(&mut self, last: &[u8]) -> io::Result<Option<OldRow>> {
        let Some((key, value)) = self.pop_head(last)? else { return Ok(None) };
        // Later runs have values that were written after the export began.
        while self.pop_head(&key)?.is_some() {}
        Ok(Some((key, value)))
    }

    fn pop_head(&mut self, last: &[u8]) -> io::Result<Option<OldRow>> {
        let head = self.heads.first_entry().filter(|head| head.key().0.as_slice() <= last);
        let Some(head) = head else { return Ok(None) };

        let ((key, number), value) = head.remove_entry();
        self.advance(number, &key)?;
        Ok(Some((key, value)))
    }

    /// Makes a run's next row at or above `from` its head.
    fn advance(&mut self, number: usize, from: &[u8]) -> io::Result<()> {
        let Some(run) = self.runs.get_mut(number) else { return Ok(()) };
        loop {
            if let Some((key, value)) = run.rows.find(|(key, _)| key.as_slice() >= from) {
                self.heads.insert((key, number), value);
                return Ok(());
            }
            let Some(rows) = run.frames.rows()? else { return Ok(()) };
            let owned = rows.iter().map(|(key, value)| (key.to_vec(), value.map(<[u8]>::to_vec)));
            run.rows = owned.collect::<Vec<_>>().into_iter();
        }
    }
}

/// The old rows of one flush.
struct Run<'a> {
    frames: FrameReader<FileAt<'a>>,
    /// The rest of the current frame.
    rows: vec::IntoIter<OldRow>,
}

/// Reads a file without moving the position at which it is written.
struct FileAt<'a> {
    file: &'a File,
    offset: u64,
}

impl Read for FileAt<'_> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let bytes = self.file.read_at(into, self.offset)?;
        self.offset = self.offset.saturating_add(bytes as u64);
        Ok(bytes)
    }
}
