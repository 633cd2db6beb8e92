//! Writing a segment, for a flush, an import or a merge.

use std::{
    io::{self, BufWriter, Write},
    path::PathBuf,
    sync::Arc,
};

use serde::Serialize;
use tempfile::NamedTempFile;

use super::{
    Shared,
    block::BlockBuilder,
    file::{self, Extent, Flushes, Partition, Segment, Summary},
    filter::{self, StableHash},
};
use crate::{
    copy_writer::CopyWriter,
    file::{Unfinished, rename_durably},
    store::{StoreError, rows::Change},
};

/// A data block is closed at this size. Reading one row checks its whole block.
const BLOCK_BYTES: usize = 4096;
/// Data blocks in a partition. More make each lookup read a larger index, fewer take more memory.
const PARTITION_BLOCKS: usize = 64;
pub(super) const BUFFER_BYTES: usize = 256 << 10;

/// A segment that is being written. Its file is deleted unless it is finished.
pub(super) struct SegmentWriter {
    dir: PathBuf,
    store_id: u64,
    flushes: Flushes,
    /// All segments before this one. A removal is left out if none of them has its key.
    older: Vec<Arc<Segment>>,
    file: BufWriter<CopyWriter>,
    unfinished: Unfinished,
    written_bytes: u64,
    data: BlockBuilder,
    index: BlockBuilder,
    top_index: BlockBuilder,
    /// The number of blocks in the open partition, and the hashes of their keys.
    blocks: usize,
    hashes: Vec<StableHash>,
    summary: Summary,
}

impl SegmentWriter {
    pub(super) fn create(
        Shared { dir, store_id, .. }: &Shared,
        flushes: Flushes,
        older: Vec<Arc<Segment>>,
    ) -> io::Result<Self> {
        let stamp = file::stamp(*store_id, &flushes);
        let (file, path) = NamedTempFile::new_in(dir)?.keep().map_err(|failed| failed.error)?;
        let is_merge = flushes.start() < flushes.end();
        let file =
            if is_merge { CopyWriter::new(file, dir) } else { CopyWriter::without_reserve(file) };
        let mut writer = Self {
            dir: dir.clone(),
            store_id: *store_id,
            flushes,
            older,
            file: BufWriter::with_capacity(BUFFER_BYTES, file),
            unfinished: Unfinished::new(path),
            written_bytes: 0,
            data: BlockBuilder::default(),
            index: BlockBuilder::default(),
            top_index: BlockBuilder::default(),
            blocks: 0,
            hashes: Vec::new(),
            summary: Summary::default(),
        };
        writer.write(stamp.as_flattened())?;
        Ok(writer)
    }

    /// Adds a change whose key is above the last one.
    pub(super) fn push(&mut self, (key, value): Change<'_>) -> Result<(), StoreError> {
        if key <= self.data.last_key() {
            return Err(StoreError::Format);
        }

        let hash = StableHash::of(key);
        match value {
            Some(_) => self.summary.rows += 1,
            None if self.hides_a_row(key, hash)? => self.summary.removals += 1,
            None => return Ok(()),
        }
        self.hashes.push(hash);
        self.data.push((key, value));

        if self.data.bytes() >= BLOCK_BYTES {
            self.end_block()?;
        }
        if self.blocks >= PARTITION_BLOCKS {
            self.end_partition()?;
        }
        Ok(())
    }

    /// Makes the file durable under its name, and opens it.
    pub(super) fn finish(mut self) -> Result<Segment, StoreError> {
        if !self.data.is_empty() {
            self.end_block()?;
        }
        if self.blocks > 0 {
            self.end_partition()?;
        }

        let top_index = self.top_index.finish();
        self.summary.top_index_offset = self.write(&top_index)?.offset;
        self.write(&self.summary.encode())?;

        self.file.into_inner().map_err(io::IntoInnerError::into_error)?.finish()?;
        rename_durably(&self.unfinished.path, &file::path(&self.dir, &self.flushes))?;
        Segment::open(&self.dir, self.store_id, self.flushes)
    }

    fn hides_a_row(&self, key: &[u8], hash: StableHash) -> Result<bool, StoreError> {
        for segment in &self.older {
            if segment.may_have(key, hash)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn end_block(&mut self) -> io::Result<()> {
        let block = self.data.finish();
        let extent = self.write(&block)?;
        self.blocks += 1;
        add_to_index(&mut self.index, self.data.last_key(), &extent)
    }

    fn end_partition(&mut self) -> io::Result<()> {
        let index = self.index.finish();
        let index = self.write(&index)?;
        let filter = self.write(&filter::build(&self.hashes))?;
        self.blocks = 0;
        self.hashes.clear();
        add_to_index(&mut self.top_index, self.data.last_key(), &Partition { index, filter })
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<Extent> {
        let extent = Extent { offset: self.written_bytes, bytes: bytes.len() };
        self.file.write_all(bytes)?;
        self.written_bytes += bytes.len() as u64;
        Ok(extent)
    }
}

fn add_to_index(index: &mut BlockBuilder, key: &[u8], place: &impl Serialize) -> io::Result<()> {
    let place = postcard::to_vec(place).map_err(io::Error::other)?;
    index.push((key, Some(&place)));
    Ok(())
}
