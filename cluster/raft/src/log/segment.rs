//! Write-ahead log segment files.

use std::{
    fs::{self, File, OpenOptions},
    io::{self, Read},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
    sync::Arc,
};

use bytes::Bytes;
use platform_runtime::background;
use proto::cluster::ClusterId;
use serde::{Deserialize, Serialize};

use super::{
    Entry, EntryId, EntryKind, Vote,
    record::{self, HEADER_BYTES, Kind, PAYLOAD_BYTES_MAX, Record, RecordAt},
};
use crate::file::{free_bytes, sync_dir};

/// Room for the first record of a segment.
pub(super) const HEAD_BYTES_MAX: usize = 4096;

/// A segment that is smaller than usual has a multiple of this size.
pub(super) const SIZE_STEP: usize = 1 << 20;
/// A new segment takes at most this share of the free space.
const FREE_PER_SEGMENT: u64 = 4;

/// What the log knew when a segment was begun, so that older segments can be unlinked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Head {
    pub(super) vote: Option<Vote>,
    pub(super) committed: Option<EntryId>,
    pub(super) purged: Option<EntryId>,
    pub(super) last: Option<EntryId>,
}

/// A segment open for writing.
pub(super) struct Segment {
    pub(super) number: u64,
    pub(super) path: PathBuf,
    pub(super) file: Arc<File>,
    /// Where the next record goes.
    pub(super) position: usize,
    /// What is allocated.
    pub(super) size: usize,
}

impl Segment {
    /// Makes the file, allocates it, writes its head, and makes both file and name durable.
    pub(super) fn create(
        dir: &Path,
        number: u64,
        size: usize,
        first_records: &[u8],
    ) -> io::Result<Self> {
        let path = path(dir, number);
        let file = OpenOptions::new().read(true).write(true).create_new(true).open(&path)?;
        match Self::begin(file, &path, number, size, first_records) {
            Ok(segment) => {
                sync_dir(dir)?;
                Ok(segment)
            }
            Err(error) => {
                // An empty file would be found at the next start and removed there; try now.
                let _left = fs::remove_file(&path);
                Err(error)
            }
        }
    }

    fn begin(file: File, path: &Path, number: u64, size: usize, bytes: &[u8]) -> io::Result<Self> {
        background::keep_whole(&file);
        allocate(&file, size)?;
        file.write_all_at(bytes, 0)?;
        file.sync_all()?;
        let position = bytes.len();
        Ok(Self { number, path: path.to_owned(), file: Arc::new(file), position, size })
    }

    /// Cuts everything from `position` on and allocates the rest again, empty.
    pub(super) fn cut(&self) -> io::Result<()> {
        self.file.set_len(self.position as u64)?;
        allocate(&self.file, self.size)?;
        self.file.sync_all()
    }

    /// Drops what recovery has read behind `position` from the page cache, and keeps it out.
    ///
    /// Linux reads ahead into large folios. It then handles, and counts as written, a whole folio
    /// for each sync of a few records.
    pub(super) fn uncache_tail(&self) {
        #[cfg(target_os = "linux")]
        {
            use rustix::fs::{Advice, fadvise};
            /// A folio is dropped only if the range has all of it.
            const FOLIO_BYTES_MAX: usize = 2 << 20;

            let from = self.position - self.position % FOLIO_BYTES_MAX;
            for advice in [Advice::Random, Advice::DontNeed] {
                // Without it, the log only costs more.
                let _refused = fadvise(&*self.file, from as u64, None, advice);
            }
        }
    }
}

/// What a segment begins with.
pub(super) fn first_records(head: &Head, cluster: Option<ClusterId>) -> io::Result<Vec<u8>> {
    let payload = postcard::to_vec(head).map_err(io::Error::other)?;
    let head = Record { kind: Kind::Head, id: EntryId::default(), synced: 0, payload: &payload };

    let mut bytes = Vec::new();
    head.encode(&mut bytes);
    if let Some(ClusterId(id)) = cluster {
        Record { kind: Kind::Cluster, payload: &id, ..head }.encode(&mut bytes);
    }
    Ok(bytes)
}

/// The size of a new segment with room for `needed` bytes. It is smaller than `usual` on a disk
/// that is nearly full, so that the log still takes the commands which free space.
pub(super) fn size_for(dir: &Path, usual: usize, needed: usize) -> usize {
    let share = free_bytes(dir).map_or(u64::MAX, |free| free / FREE_PER_SEGMENT);
    let share = usize::try_from(share).unwrap_or(usize::MAX);
    let needed = needed.saturating_add(HEAD_BYTES_MAX);
    let reduced = (share - share % SIZE_STEP).max(needed.next_multiple_of(SIZE_STEP));
    usual.max(needed).min(reduced)
}

/// Whether a file has a length that no segment is made with. A crash does not shorten one, because
/// its space is allocated first.
pub(super) const fn is_cut_short(length: usize, usual: usize) -> bool {
    length < usual && !length.is_multiple_of(SIZE_STEP)
}

/// Reserves the file's space, so that a full disk is met when a segment begins and syncs need no
/// new size.
fn allocate(file: &File, size: usize) -> io::Result<()> {
    use rustix::{fs::FallocateFlags, io::Errno};
    match rustix::fs::fallocate(file, FallocateFlags::empty(), 0, size as u64) {
        Ok(()) => Ok(()),
        Err(Errno::OPNOTSUPP | Errno::NOSYS) => file.set_len(size as u64),
        Err(errno) => Err(errno.into()),
    }
}

pub(super) fn path(dir: &Path, number: u64) -> PathBuf {
    dir.join(format!("{number:016x}.log"))
}

/// Numbers of the segments in a folder, ascending.
pub(super) fn list(dir: &Path) -> io::Result<Vec<u64>> {
    let mut numbers = Vec::new();
    for file in fs::read_dir(dir)? {
        let name = file?.file_name();
        let number = name.to_str().and_then(|name| name.strip_suffix(".log"));
        numbers.extend(number.and_then(|hex| u64::from_str_radix(hex, 16).ok()));
    }
    numbers.sort_unstable();
    Ok(numbers)
}

pub(super) fn read_whole(path: &Path) -> io::Result<(Arc<File>, Vec<u8>)> {
    let mut file = OpenOptions::new().read(true).write(true).open(path)?;
    background::keep_whole(&file);
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes)?;
    Ok((Arc::new(file), bytes))
}

/// Reads a segment's first record; `None` if that fails for any reason.
pub(super) fn read_head(path: &Path) -> Option<Head> {
    let mut bytes = Vec::new();
    File::open(path).ok()?.take(HEAD_BYTES_MAX as u64).read_to_end(&mut bytes).ok()?;
    let RecordAt::Record(record) = record::decode(&bytes) else { return None };
    postcard::from_bytes(record.payload).ok().filter(|_| record.kind == Kind::Head)
}

/// Reads one entry back and checks that it is the one asked for.
pub(super) fn read_entry(file: &File, offset: u32, index: u64) -> io::Result<Entry> {
    let damaged = || io::Error::from(io::ErrorKind::InvalidData);
    let mut bytes = vec![0; HEADER_BYTES];
    file.read_exact_at(&mut bytes, u64::from(offset))?;
    let length = bytes.get(4..8).and_then(|length| length.first_chunk());
    let length = usize::try_from(length.map_or(u32::MAX, |length| u32::from_le_bytes(*length)))
        .ok()
        .filter(|length| *length <= PAYLOAD_BYTES_MAX)
        .ok_or_else(damaged)?;
    bytes.resize(HEADER_BYTES.saturating_add(length), 0);
    let payload = bytes.get_mut(HEADER_BYTES..).ok_or_else(damaged)?;
    file.read_exact_at(payload, u64::from(offset).saturating_add(HEADER_BYTES as u64))?;
    let RecordAt::Record(record) = record::decode(&bytes) else { return Err(damaged()) };
    let kind = entry_kind(record.kind).filter(|_| record.id.index == index).ok_or_else(damaged)?;
    let id = record.id;
    Ok(Entry { id, kind, payload: Bytes::from(bytes).slice(HEADER_BYTES..) })
}

pub(super) const fn entry_kind(kind: Kind) -> Option<EntryKind> {
    match kind {
        Kind::Blank => Some(EntryKind::Blank),
        Kind::Normal => Some(EntryKind::Normal),
        Kind::Membership => Some(EntryKind::Membership),
        Kind::Head
        | Kind::Vote
        | Kind::Committed
        | Kind::Truncate
        | Kind::Purge
        | Kind::Cluster => None,
    }
}

pub(super) const fn record_kind(kind: EntryKind) -> Kind {
    match kind {
        EntryKind::Blank => Kind::Blank,
        EntryKind::Normal => Kind::Normal,
        EntryKind::Membership => Kind::Membership,
    }
}
