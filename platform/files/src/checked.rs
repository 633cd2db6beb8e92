//! Ranges of a file that are verified as they are read.
//!
//! A file's SHA-256 proves only the whole of it. So a large file has a sum for each block, which is
//! made while the whole is verified. A sum also covers the file's digest and the block's place, so
//! the sums need no header: damaged ones, and those of another file, only fail to match.

use std::{
    fs::File,
    io,
    ops::Range,
    os::unix::fs::FileExt as _,
    path::{Path, PathBuf},
};

use aws_lc_rs::digest::{Context, SHA256, digest};
use bytes::Bytes;

/// A file of up to this size has no sums, and is verified whole at every read.
pub const UNSUMMED_BYTES_MAX: u64 = 256 << 10;
/// What one sum covers. A read costs at most two blocks more than its range.
const BLOCK_BYTES: usize = 64 << 10;
/// The part of a block's SHA-256 that is kept.
const SUM_BYTES: usize = 16;

/// The sums of a file's blocks, in order. Cheap to clone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockSums(Bytes);

impl AsRef<[u8]> for BlockSums {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

/// Makes [`BlockSums`] of a file's pieces. The caller verifies that they have the digest.
pub struct BlockSummer {
    sha256: [u8; 32],
    block: Context,
    block_bytes: usize,
    sums: Vec<u8>,
}

impl BlockSummer {
    /// For the file with this digest.
    #[must_use]
    pub fn new(sha256: &[u8; 32]) -> Self {
        Self { sha256: *sha256, block: begin_block(sha256, 0), block_bytes: 0, sums: Vec::new() }
    }

    /// Takes the file's next bytes.
    pub fn update(&mut self, mut piece: &[u8]) {
        while !piece.is_empty() {
            let (taken, rest) = piece.split_at(piece.len().min(BLOCK_BYTES - self.block_bytes));
            self.block.update(taken);
            self.block_bytes += taken.len();
            piece = rest;

            if self.block_bytes == BLOCK_BYTES {
                self.end_block();
            }
        }
    }

    /// The sums of all that it has taken.
    #[must_use]
    pub fn finish(mut self) -> BlockSums {
        if self.block_bytes > 0 {
            self.end_block();
        }
        BlockSums(self.sums.into())
    }

    fn end_block(&mut self) {
        let next = begin_block(&self.sha256, (self.sums.len() / SUM_BYTES) as u64 + 1);
        let ended = std::mem::replace(&mut self.block, next).finish();
        self.sums.extend(ended.as_ref().iter().take(SUM_BYTES));
        self.block_bytes = 0;
    }
}

/// Where the sums of a file are.
#[derive(Clone, Debug)]
pub enum SumsSource {
    /// In a file, which may be missing.
    File(PathBuf),
    /// At hand.
    Memory(BlockSums),
}

/// An open file that gives only verified bytes. Its methods block.
#[derive(Debug)]
pub struct CheckedFile {
    file: File,
    bytes: u64,
    sha256: [u8; 32],
    proof: Proof,
}

#[derive(Debug)]
enum Proof {
    Digest,
    SumsInFile(File),
    SumsInMemory(BlockSums),
}

impl CheckedFile {
    /// Opens a file that should have so many `bytes` and this digest.
    ///
    /// # Errors
    /// `InvalidData` if it has another size or lacks its sums; otherwise the system's.
    pub fn open(path: &Path, bytes: u64, sha256: [u8; 32], sums: SumsSource) -> io::Result<Self> {
        let file = File::open(path)?;
        if file.metadata()?.len() != bytes {
            return Err(unproven("the copy has another size"));
        }

        let proof = match sums {
            _ if bytes <= UNSUMMED_BYTES_MAX => Proof::Digest,
            SumsSource::Memory(sums) => Proof::SumsInMemory(sums),
            SumsSource::File(path) => match File::open(path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => {
                    return Err(unproven("the copy has no sums"));
                }
                sums => Proof::SumsInFile(sums?),
            },
        };
        Ok(Self { file, bytes, sha256, proof })
    }

    /// Reads a range. What lies beyond the file's end is left out.
    ///
    /// # Errors
    /// `InvalidData` if the file or its sums are damaged; otherwise the system's.
    pub fn read(&self, range: Range<u64>) -> io::Result<Bytes> {
        let end = range.end.min(self.bytes);
        let start = range.start.min(end);
        let blocks = start / BLOCK_BYTES as u64..end.div_ceil(BLOCK_BYTES as u64);
        let of_sums = blocks.start * SUM_BYTES as u64..blocks.end * SUM_BYTES as u64;

        let sums = match &self.proof {
            Proof::Digest => return Ok(self.read_whole()?.slice(in_memory(start..end)?)),
            Proof::SumsInFile(sums) => read_exactly(sums, of_sums)?,
            Proof::SumsInMemory(BlockSums(all)) => {
                let sums = all.get(in_memory(of_sums)?);
                all.slice_ref(sums.ok_or_else(|| unproven("the sums are cut short"))?)
            }
        };

        let from = blocks.start * BLOCK_BYTES as u64;
        let until = self.bytes.min(blocks.end * BLOCK_BYTES as u64);
        let read = read_exactly(&self.file, from..until)?;
        for ((index, block), sum) in
            blocks.zip(read.chunks(BLOCK_BYTES)).zip(sums.chunks(SUM_BYTES))
        {
            let mut context = begin_block(&self.sha256, index);
            context.update(block);
            if !context.finish().as_ref().starts_with(sum) {
                return Err(unproven("a block of the copy has another sum"));
            }
        }
        Ok(read.slice(in_memory(start - from..end - from)?))
    }

    fn read_whole(&self) -> io::Result<Bytes> {
        let whole = read_exactly(&self.file, 0..self.bytes)?;
        if digest(&SHA256, &whole).as_ref() != self.sha256 {
            return Err(unproven("the copy has another digest"));
        }
        Ok(whole)
    }
}

fn begin_block(sha256: &[u8; 32], index: u64) -> Context {
    let mut context = Context::new(&SHA256);
    context.update(sha256);
    context.update(&index.to_be_bytes());
    context
}

fn read_exactly(file: &File, range: Range<u64>) -> io::Result<Bytes> {
    let mut bytes = vec![0; in_memory(0..range.end - range.start)?.end];
    match file.read_exact_at(&mut bytes, range.start) {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
            Err(unproven("the file is cut short"))
        }
        read => read.map(|()| bytes.into()),
    }
}

fn in_memory(range: Range<u64>) -> io::Result<Range<usize>> {
    let offset = |offset| usize::try_from(offset).map_err(io::Error::other);
    Ok(offset(range.start)?..offset(range.end)?)
}

fn unproven(cause: &'static str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, cause)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use tempfile::TempDir;

    use super::*;

    const LARGE_BYTES: usize = 5 * BLOCK_BYTES + 7;

    /// A file and its sums on a disk.
    struct Stored {
        folder: TempDir,
        content: Vec<u8>,
        sha256: [u8; 32],
    }

    impl Stored {
        fn new(bytes: usize, seed: u8) -> Self {
            let content: Vec<u8> = (seed..251).cycle().take(bytes).collect();
            let sha256 = digest(&SHA256, &content).as_ref().try_into().unwrap();
            let mut summer = BlockSummer::new(&sha256);
            content.chunks(50_001).for_each(|piece| summer.update(piece));

            let stored = Self { folder: TempDir::new().unwrap(), content, sha256 };
            fs::write(stored.path("copy"), &stored.content).unwrap();
            fs::write(stored.path("sums"), summer.finish()).unwrap();
            stored
        }

        fn path(&self, name: &str) -> PathBuf {
            self.folder.path().join(name)
        }

        fn change(&self, name: &str, change: impl FnOnce(&mut Vec<u8>)) {
            let mut bytes = fs::read(self.path(name)).unwrap();
            change(&mut bytes);
            fs::write(self.path(name), bytes).unwrap();
        }

        fn read(&self, range: Range<usize>) -> Result<Bytes, io::ErrorKind> {
            let sums = SumsSource::File(self.path("sums"));
            let bytes = self.content.len() as u64;
            CheckedFile::open(&self.path("copy"), bytes, self.sha256, sums)
                .and_then(|file| file.read(range.start as u64..range.end as u64))
                .map_err(|error| error.kind())
        }
    }

    #[test]
    fn any_range_of_a_sound_file_is_read() {
        for bytes in [0, 100, 5 * BLOCK_BYTES, LARGE_BYTES] {
            let stored = Stored::new(bytes, 0);
            for range in [0..bytes, bytes / 3..bytes / 2, bytes..bytes] {
                assert_eq!(stored.read(range.clone()).unwrap(), stored.content[range]);
            }
            assert_eq!(stored.read(bytes / 2..bytes + 9).unwrap(), stored.content[bytes / 2..]);
        }
    }

    #[test]
    fn a_flipped_bit_fails_its_block_of_a_large_file_and_all_of_a_small_one() {
        let large = Stored::new(LARGE_BYTES, 0);
        large.change("copy", |bytes| bytes[LARGE_BYTES - 1] ^= 1);
        assert_eq!(large.read(5 * BLOCK_BYTES..LARGE_BYTES - 2), Err(io::ErrorKind::InvalidData));
        assert!(large.read(0..5 * BLOCK_BYTES).is_ok());

        let small = Stored::new(100, 0);
        small.change("copy", |bytes| bytes[99] ^= 1);
        assert_eq!(small.read(0..1), Err(io::ErrorKind::InvalidData));
    }

    #[test]
    fn nothing_is_read_of_a_file_or_sums_that_are_short_missing_or_of_another_file() {
        let mishaps: [fn(&Stored); 4] = [
            |stored| stored.change("copy", |bytes| bytes.truncate(BLOCK_BYTES)),
            |stored| stored.change("sums", Vec::clear),
            |stored| fs::remove_file(stored.path("sums")).unwrap(),
            |stored| {
                let other = Stored::new(LARGE_BYTES, 1);
                for name in ["copy", "sums"] {
                    fs::copy(other.path(name), stored.path(name)).unwrap();
                }
            },
        ];
        for mishap in mishaps {
            let stored = Stored::new(LARGE_BYTES, 0);
            mishap(&stored);
            assert_eq!(stored.read(0..10), Err(io::ErrorKind::InvalidData));
        }
    }
}
