//! Files on this node's disk: reading, durable writing, and free space.

use std::{
    io::{self, SeekFrom},
    ops::Range,
    path::Path,
    pin::pin,
};

use aws_lc_rs::digest::{Context, SHA256};
use bytes::{Bytes, BytesMut};
use futures_util::{Stream, TryStreamExt as _, stream};
use platform_runtime::spawn;
use tokio::{
    fs::{self, File},
    io::{AsyncReadExt as _, AsyncSeekExt as _, AsyncWriteExt as _},
};

/// Bytes read from the disk at once.
const READ_BYTES: usize = 128 * 1024;
/// Bytes that [`WithinReserve`] writes between two looks at the free space.
const UNCHECKED_BYTES_MAX: usize = 4 << 20;
/// Inodes that files leave for the log, the rows and the search index.
const RESERVED_INODES: u64 = 2_048;

/// A part of a file, piece by piece.
///
/// # Errors
/// The file cannot seek.
pub async fn read(
    mut file: File,
    range: Range<u64>,
) -> io::Result<impl Stream<Item = io::Result<Bytes>> + Send> {
    file.seek(SeekFrom::Start(range.start)).await?;
    let part = file.take(range.end.saturating_sub(range.start));
    Ok(stream::try_unfold(part, |mut file| async move {
        let mut piece = BytesMut::with_capacity(READ_BYTES);
        let read = file.read_buf(&mut piece).await?;
        Ok((read > 0).then(|| (piece.freeze(), file)))
    }))
}

/// Writes a file and syncs it, if its bytes have the digest `sha256`.
///
/// # Errors
/// Reading or writing failed, or the digest differs. The caller removes what was written.
pub async fn write_verified(
    path: &Path,
    pieces: impl Stream<Item = io::Result<Bytes>>,
    sha256: &[u8; 32],
) -> io::Result<()> {
    if write_hashed(path, pieces).await? != *sha256 {
        return Err(wrong_digest());
    }
    Ok(())
}

/// Writes a file and syncs it, and returns its SHA-256.
///
/// # Errors
/// Reading or writing failed. The caller removes what was written.
pub async fn write_hashed(
    path: &Path,
    pieces: impl Stream<Item = io::Result<Bytes>>,
) -> io::Result<[u8; 32]> {
    let mut file = File::create(path).await?;
    let mut pieces = pin!(pieces);
    let mut digest = Context::new(&SHA256);
    while let Some(piece) = pieces.try_next().await? {
        digest.update(&piece);
        file.write_all(&piece).await?;
    }

    file.flush().await?;
    file.sync_data().await?;
    digest.finish().as_ref().try_into().map_err(io::Error::other)
}

/// Drops a file's clean pages from the kernel's cache, which would hide damage on the disk. Blocks.
pub fn uncache(path: &Path) {
    // Without it, a check only proves less.
    #[cfg(target_os = "linux")]
    if let Ok(file) = std::fs::File::open(path) {
        let _refused = rustix::fs::fadvise(file, 0, None, rustix::fs::Advice::DontNeed);
    }
    #[cfg(not(target_os = "linux"))]
    let _unused = path;
}

/// The SHA-256 of a file.
///
/// # Errors
/// It cannot be read.
pub async fn sha256(path: &Path) -> io::Result<[u8; 32]> {
    digest(read(File::open(path).await?, 0..u64::MAX).await?).await
}

/// The SHA-256 of some pieces.
///
/// # Errors
/// They cannot be read.
pub async fn digest(pieces: impl Stream<Item = io::Result<Bytes>>) -> io::Result<[u8; 32]> {
    let mut pieces = pin!(pieces);
    let mut digest = Context::new(&SHA256);
    while let Some(piece) = pieces.try_next().await? {
        digest.update(&piece);
    }
    digest.finish().as_ref().try_into().map_err(io::Error::other)
}

/// The pieces of a whole file of so many `bytes`. An error takes the place of the last one if they
/// do not have the digest `sha256`, so that nobody receives all of a damaged file.
pub fn verified(
    pieces: impl Stream<Item = io::Result<Bytes>> + Send,
    mut bytes: u64,
    sha256: [u8; 32],
) -> impl Stream<Item = io::Result<Bytes>> + Send {
    let mut digest = Context::new(&SHA256);
    pieces.and_then(move |piece| {
        digest.update(&piece);
        bytes = bytes.saturating_sub(piece.len() as u64);

        let is_damaged = bytes == 0 && digest.clone().finish().as_ref() != sha256;
        std::future::ready(if is_damaged { Err(wrong_digest()) } else { Ok(piece) })
    })
}

fn wrong_digest() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "the copy has another digest")
}

/// Creates a folder and those above it, so that they outlast a power failure.
///
/// # Errors
/// The file system refuses.
pub async fn create_folder(folder: &Path) -> io::Result<()> {
    if fs::try_exists(folder).await? {
        return Ok(());
    }
    let missing = folder.ancestors().take_while(|folder| !folder.exists()).count();
    fs::create_dir_all(folder).await?;
    for created in folder.ancestors().take(missing) {
        sync_parent(created).await?;
    }
    Ok(())
}

/// Makes the name of a new or renamed file durable.
///
/// # Errors
/// The file system refuses.
pub async fn sync_parent(path: &Path) -> io::Result<()> {
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    File::open(parent.unwrap_or_else(|| Path::new("."))).await?.sync_all().await
}

/// Removes a file or a folder, if it is there.
///
/// # Errors
/// The file system refuses.
pub async fn remove(path: &Path) -> io::Result<()> {
    let removed = match fs::remove_file(path).await {
        Err(_) if path.is_dir() => fs::remove_dir_all(path).await,
        removed => removed,
    };
    removed
        .or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })
}

/// The bytes that this process may still write to the file system that has, or will have, `path`.
///
/// # Errors
/// The file system does not tell.
pub async fn free_bytes(path: &Path) -> io::Result<u64> {
    let path = path.to_owned();
    spawn::blocking(move || Ok(space(&path)?.free)).await?
}

/// The size of a file system, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Space {
    /// What this process may still write; 0 if only the reserve of inodes is left.
    pub free: u64,
    /// All of it.
    pub total: u64,
}

/// The space of the file system that has, or will have, `path`. Blocks.
///
/// # Errors
/// The file system does not tell.
pub fn space(path: &Path) -> io::Result<Space> {
    let existing = path.ancestors().find(|path| path.exists());
    let disk = rustix::fs::statvfs(existing.unwrap_or_else(|| Path::new(".")))?;
    let bytes = |blocks: u64| blocks.saturating_mul(disk.f_frsize);
    let free = usable_bytes(bytes(disk.f_bavail), disk.f_favail, disk.f_files);
    Ok(Space { free, total: bytes(disk.f_blocks) })
}

/// File systems without a limit on inodes report 0 free ones. Where there really are none, no
/// file can be made anyway. Some shared folders of virtual machines always report 1000 of 1000.
fn usable_bytes(free_bytes: u64, free_inodes: u64, total_inodes: u64) -> u64 {
    let reserve = RESERVED_INODES.min(total_inodes / 2);
    if (1..=reserve).contains(&free_inodes) { 0 } else { free_bytes }
}

/// A writer of a file of unknown length, which stops before the disk's reserve.
#[derive(Debug)]
pub struct WithinReserve<'p, W> {
    file: W,
    /// On the file's disk.
    folder: &'p Path,
    reserve_bytes: u64,
    /// Bytes written since the free space was last read.
    unchecked_bytes: usize,
}

impl<'p, W> WithinReserve<'p, W> {
    /// A writer to a file on the disk of `folder`.
    pub const fn new(file: W, folder: &'p Path, reserve_bytes: u64) -> Self {
        Self { file, folder, reserve_bytes, unchecked_bytes: 0 }
    }
}

impl<W: io::Write> io::Write for WithinReserve<'_, W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.unchecked_bytes >= UNCHECKED_BYTES_MAX {
            self.unchecked_bytes = 0;
            if space(self.folder)?.free < self.reserve_bytes {
                let message = "the node's disk has no room beside its reserve";
                return Err(io::Error::new(io::ErrorKind::StorageFull, message));
            }
        }

        let written = self.file.write(bytes)?;
        self.unchecked_bytes += written;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

/// Gives a file a second name, or copies it where there are no hard links. Nothing is synced.
///
/// # Errors
/// It cannot be copied either.
pub async fn link_or_copy(from: &Path, to: &Path) -> io::Result<()> {
    if fs::hard_link(from, to).await.is_err() {
        fs::copy(from, to).await?;
    }
    Ok(())
}

/// Checks that `bytes` fit and leave `reserve` free.
///
/// # Errors
/// [`io::ErrorKind::StorageFull`], or as [`free_bytes`].
pub async fn check_space(path: &Path, bytes: u64, reserve: u64) -> io::Result<()> {
    let fits = free_bytes(path).await? >= bytes.saturating_add(reserve);
    if fits { Ok(()) } else { Err(io::ErrorKind::StorageFull.into()) }
}

#[cfg(test)]
mod tests {
    use super::usable_bytes;

    #[test]
    fn a_disk_with_few_inodes_has_no_room_for_files() {
        let usable = [60, 2_048, 2_049, 0].map(|free| usable_bytes(900, free, 65_536));
        assert_eq!(usable, [0, 0, 900, 900]);
        assert_eq!([500, 1_000].map(|free| usable_bytes(900, free, 1_000)), [0, 900]);
    }
}
