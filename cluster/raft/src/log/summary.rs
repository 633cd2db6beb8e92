//! Summaries of full log segments, which spare a start the reading of old entries.
//!
//! A summary is the file `NUMBER.summary` beside its segment: a CRC-32, then postcard. It is
//! derived data and is not synced. If it is missing or does not fit, the segment itself is read.

use std::{
    collections::VecDeque,
    fs, io,
    path::{Path, PathBuf},
};

use serde::{Deserialize, Serialize};

use super::segment::Head;

const EXTENSION: &str = "summary";

/// What replaying a segment yields.
#[derive(Serialize, Deserialize)]
pub(super) struct SegmentSummary {
    /// Where its live entries begin. The last of them is `end.last`.
    pub(super) offsets: VecDeque<u32>,
    /// The bytes of its records.
    pub(super) bytes: u64,
    /// What the log knew after its last record.
    pub(super) end: Head,
}

impl SegmentSummary {
    pub(super) fn write(&self, segment: &Path) -> io::Result<()> {
        let body = postcard::to_vec(self).map_err(io::Error::other)?;
        let checksum = crc32fast::hash(&body).to_le_bytes();
        fs::write(path(segment), [checksum.as_slice(), &body].concat())
    }

    pub(super) fn read(segment: &Path) -> Option<Self> {
        let file = fs::read(path(segment)).ok()?;
        let (checksum, body) = file.split_first_chunk()?;
        if u32::from_le_bytes(*checksum) != crc32fast::hash(body) {
            return None;
        }
        postcard::from_bytes(body).ok()
    }

    /// The index of its first live entry, or that of the log's next entry if it has none.
    pub(super) fn first(&self) -> u64 {
        let next = self.end.last.map_or(0, |last| last.index.saturating_add(1));
        next.saturating_sub(self.offsets.len() as u64)
    }
}

pub(super) fn path(segment: &Path) -> PathBuf {
    segment.with_extension(EXTENSION)
}

/// Removes the summaries of segments that are gone, and that of the one that is written to.
pub(super) fn remove_stale(dir: &Path, open: &Path) -> io::Result<()> {
    for file in fs::read_dir(dir)? {
        let summary = file?.path();
        let segment = summary.with_extension("log");
        if summary == path(&segment) && (segment == open || !segment.try_exists()?) {
            fs::remove_file(summary)?;
        }
    }
    Ok(())
}
