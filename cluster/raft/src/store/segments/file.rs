//! One segment: an immutable file of sorted rows and removals.
//!
//! A file is `stamp, partition*, top index, summary`, and a partition is `data block*, index,
//! filter`. An index is a block too. It has the last key of each block or partition below it, with
//! the place of that. Only the top index is kept in memory; the rest is left to the kernel's page
//! cache.
//!
//! The stamp ties a file to its store and its name. Files of 0.3.0 have none, and that program does
//! not look before the first partition.

use std::{
    fs::File,
    ops::RangeInclusive,
    os::unix::fs::{FileExt, MetadataExt},
    path::{Path, PathBuf},
};

use platform_runtime::background;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::{
    block::{Block, CHECKSUM_BYTES, add_checksum, checked, find},
    filter::{LINE_BYTES, StableHash},
};
use crate::{file::uncache, store::StoreError};

const STAMP_MAGIC: [u8; 8] = *b"stoa-seg";

/// The numbers of the first and the last flush whose changes a segment has. They are its name.
pub(super) type Flushes = RangeInclusive<u64>;

/// A part of a file.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Extent {
    pub(super) offset: u64,
    pub(super) bytes: usize,
}

/// A value of the top index.
#[derive(Serialize, Deserialize)]
pub(super) struct Partition {
    pub(super) index: Extent,
    pub(super) filter: Extent,
}

/// The end of a file: three little-endian `u64` and their checksum.
#[derive(Clone, Copy, Default)]
pub(super) struct Summary {
    pub(super) top_index_offset: u64,
    pub(super) rows: u64,
    pub(super) removals: u64,
}

impl Summary {
    const BYTES: usize = 3 * size_of::<u64>() + CHECKSUM_BYTES;

    pub(super) fn encode(self) -> Vec<u8> {
        let numbers = [self.top_index_offset, self.rows, self.removals];
        let mut bytes = numbers.map(u64::to_le_bytes).concat();
        add_checksum(&mut bytes);
        bytes
    }

    fn decode(bytes: &[u8]) -> Result<Self, StoreError> {
        let &[offset, rows, removals] = checked(bytes)?.as_chunks().0 else {
            return Err(StoreError::Segment("its summary is truncated"));
        };
        let [top_index_offset, rows, removals] = [offset, rows, removals].map(u64::from_le_bytes);
        Ok(Self { top_index_offset, rows, removals })
    }
}

/// An open segment. It stays readable after its file is deleted.
pub(super) struct Segment {
    pub(super) flushes: Flushes,
    pub(super) bytes: u64,
    /// When its file was written, in seconds since the Unix epoch.
    pub(super) written_at_s: u64,
    pub(super) summary: Summary,
    pub(super) top_index: Block,
    file: File,
}

impl Segment {
    pub(super) fn open(dir: &Path, store_id: u64, flushes: Flushes) -> Result<Self, StoreError> {
        let file = background::open(&path(dir, &flushes))?;
        let metadata = file.metadata()?;
        let bytes = metadata.len();
        let written_at_s = u64::try_from(metadata.mtime()).unwrap_or_default();
        let truncated = || StoreError::Segment("its file is truncated");

        let end = bytes.checked_sub(Summary::BYTES as u64).ok_or_else(truncated)?;
        let summary = read(&file, Extent { offset: end, bytes: Summary::BYTES })?;
        let summary = Summary::decode(&summary)?;

        let offset = summary.top_index_offset;
        let index_bytes = end.checked_sub(offset).and_then(|bytes| usize::try_from(bytes).ok());
        let top_index = read(&file, Extent { offset, bytes: index_bytes.ok_or_else(truncated)? })?;
        let top_index = Block::decode(top_index)?;

        let segment = Self { flushes, bytes, written_at_s, summary, top_index, file };
        segment.check_stamp(store_id)?;
        Ok(segment)
    }

    fn check_stamp(&self, store_id: u64) -> Result<(), StoreError> {
        let first_block = match self.top_index.len() {
            0 => self.summary.top_index_offset,
            _ => index_value::<Extent>(&self.read_index(0)?, 0)?.offset,
        };
        if first_block == 0 {
            return Ok(());
        }

        let stamp = stamp(store_id, &self.flushes);
        let stamp = stamp.as_flattened();
        if read(&self.file, Extent { offset: 0, bytes: stamp.len() })? != stamp {
            return Err(StoreError::Segment("its file belongs to another store"));
        }
        Ok(())
    }

    /// Reads from the disk what a scan of the rows does not: the ends of the file and the filters.
    /// Fails also if the name no longer leads to this file.
    pub(super) fn verify_file(&self, dir: &Path, store_id: u64) -> Result<(), StoreError> {
        uncache(&self.file);
        let named =
            Self::open(dir, store_id, self.flushes.clone()).map_err(|error| match error {
                StoreError::Io(error) if error.kind() == std::io::ErrorKind::NotFound => {
                    StoreError::Segment("its file is missing")
                }
                error => error,
            })?;
        if named.file.metadata()?.ino() != self.file.metadata()?.ino() {
            return Err(StoreError::Segment("its file was replaced"));
        }

        for number in 0..self.top_index.len() {
            let partition: Partition = index_value(&self.top_index, number)?;
            let filter = read(&self.file, partition.filter)?;
            filter.chunks(LINE_BYTES).try_for_each(|line| checked(line).map(drop))?;
        }
        Ok(())
    }

    /// What this segment says of a key: nothing, removed, or its value.
    pub(super) fn get(
        &self,
        key: &[u8],
        hash: StableHash,
    ) -> Result<Option<Option<Vec<u8>>>, StoreError> {
        let Some(partition) = self.candidate(key, hash)? else { return Ok(None) };
        let index = read(&self.file, partition.index)?;
        let Some(block) = find(&index, key)? else { return Ok(None) };

        let data = read(&self.file, decode_place(block.value)?)?;
        let row = find(&data, key)?.filter(|row| row.is_exact);
        Ok(row.map(|row| row.value.map(<[u8]>::to_vec)))
    }

    /// Whether the filter lets a key pass.
    pub(super) fn may_have(&self, key: &[u8], hash: StableHash) -> Result<bool, StoreError> {
        Ok(self.candidate(key, hash)?.is_some())
    }

    /// The partition that may have a key.
    fn candidate(&self, key: &[u8], hash: StableHash) -> Result<Option<Partition>, StoreError> {
        let Some(number) = self.top_index.seek(key) else { return Ok(None) };
        let partition: Partition = index_value(&self.top_index, number)?;

        let number = hash.line(partition.filter.bytes / LINE_BYTES);
        let mut line = [0; LINE_BYTES];
        let offset = partition.filter.offset + (number * LINE_BYTES) as u64;
        self.file.read_exact_at(&mut line, offset).map_err(StoreError::SegmentRead)?;
        Ok(hash.is_in(&line)?.then_some(partition))
    }

    /// Reads the index of a partition.
    pub(super) fn read_index(&self, partition: usize) -> Result<Block, StoreError> {
        self.read_block(index_value::<Partition>(&self.top_index, partition)?.index)
    }

    /// Reads one of the data blocks that an index lists.
    pub(super) fn read_data(&self, index: &Block, block: usize) -> Result<Block, StoreError> {
        self.read_block(index_value(index, block)?)
    }

    fn read_block(&self, extent: Extent) -> Result<Block, StoreError> {
        Block::decode(read(&self.file, extent)?)
    }
}

/// The first bytes of a file.
pub(super) fn stamp(store_id: u64, flushes: &Flushes) -> [[u8; 8]; 2] {
    let name = [flushes.start(), flushes.end()].map(|number| number.to_le_bytes());
    [STAMP_MAGIC, xxh3_64_with_seed(name.as_flattened(), store_id).to_le_bytes()]
}

pub(super) fn path(dir: &Path, flushes: &Flushes) -> PathBuf {
    dir.join(format!("{}-{}.segment", flushes.start(), flushes.end()))
}

/// The inverse of [`path`].
pub(super) fn flushes_of(path: &Path) -> Option<Flushes> {
    let name = path.file_name()?.to_str()?.strip_suffix(".segment")?;
    let (first, last) = name.split_once('-')?;
    Some(first.parse().ok()?..=last.parse().ok()?)
}

fn read(file: &File, extent: Extent) -> Result<Vec<u8>, StoreError> {
    let mut bytes = vec![0; extent.bytes];
    file.read_exact_at(&mut bytes, extent.offset).map_err(StoreError::SegmentRead)?;
    Ok(bytes)
}

fn index_value<T: DeserializeOwned>(index: &Block, number: usize) -> Result<T, StoreError> {
    decode_place(index.row(number).and_then(|(_, value)| value))
}

/// Decodes a value of an index.
fn decode_place<T: DeserializeOwned>(value: Option<&[u8]>) -> Result<T, StoreError> {
    let place = value.and_then(|value| postcard::from_bytes(value).ok());
    place.ok_or(StoreError::Segment("an index is unreadable"))
}
