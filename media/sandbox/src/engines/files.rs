//! Checksums, sizes and durable writes of files. All block, but for [`blocking`] and [`matches()`].

use std::{
    fs::{self, File},
    io::{self, Read},
    os::unix::fs::{MetadataExt as _, OpenOptionsExt as _},
    path::{Path, PathBuf},
};

use aws_lc_rs::digest::{Context, SHA256};
use platform_runtime::spawn;

use crate::engines::{Error, Pin, error::AtPath as _};

/// How much is read at a time.
const PIECE_BYTES: u64 = 4 << 20;
/// An installation leaves this much to the node that may run on the same disk.
const RESERVE_BYTES: u64 = 512 << 20;

/// Runs work on files off the runtime's threads.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Error> + Send + 'static,
) -> Result<T, Error> {
    let ended = spawn::blocking(work).await;
    ended.map_err(|error| Error::Interrupted(error.to_string()))?
}

/// Gives `take` a file piece by piece.
pub(crate) fn read_pieces(
    path: &Path,
    mut take: impl FnMut(&[u8]) -> Result<(), Error>,
) -> Result<(), Error> {
    let file = File::open(path).at(path)?;
    let mut piece = Vec::new();
    while (&file).take(PIECE_BYTES).read_to_end(&mut piece).at(path)? > 0 {
        take(&piece)?;
        piece.clear();
    }
    Ok(())
}

/// In lower-case hexadecimal digits.
pub(crate) fn sha256(path: &Path) -> Result<String, Error> {
    let mut hash = Context::new(&SHA256);
    read_pieces(path, |piece| {
        hash.update(piece);
        Ok(())
    })?;
    Ok(hex::encode(hash.finish()))
}

/// Writes and syncs a file, and makes its folder if need be.
pub(crate) fn write(path: &Path, mut content: impl Read, mode: u32) -> Result<(), Error> {
    path.parent().map(fs::create_dir_all).transpose().at(path)?;

    let mut options = File::options();
    let mut file =
        options.write(true).create(true).truncate(true).mode(mode).open(path).at(path)?;
    io::copy(&mut content, &mut file).at(path)?;
    file.sync_all().at(path)
}

pub(crate) fn copy(from: &Path, to: &Path) -> Result<(), Error> {
    write(to, File::open(from).at(from)?, 0o644)
}

/// Gives a file of the folder of models a second name, or copies it where that fails.
///
/// The folder's owner chooses what that path leads to, and this process may read more than they
/// may. So only a file of theirs is taken.
pub(crate) fn link_or_copy(from: &Path, to: &Path) -> Result<(), Error> {
    let folder = to.parent().unwrap_or(to);
    fs::create_dir_all(folder).at(folder)?;

    let file = File::open(from).at(from)?;
    // A file that is new has the owner that this process writes as.
    let writer = File::create_new(to).and_then(|new| new.metadata()).at(to)?.uid();
    remove(to)?;
    if writer != 0 && file.metadata().at(from)?.uid() != writer {
        return Err(Error::content(from.display(), "it belongs to another user"));
    }

    fs::hard_link(from, to).or_else(|_| write(to, file, 0o644))
}

/// Checks the first bytes of a file that no checksum vouches for.
pub(crate) fn require_magic(path: &Path, magic: [u8; 4], format: &str) -> Result<(), Error> {
    let mut first = Vec::new();
    File::open(path).at(path)?.take(4).read_to_end(&mut first).at(path)?;
    if first != magic {
        return Err(Error::content(path.display(), format_args!("it is no {format} file")));
    }
    Ok(())
}

/// 0 if it does not exist.
pub(crate) fn length(path: &Path) -> u64 {
    fs::metadata(path).map_or(0, |metadata| metadata.len())
}

/// The files in a folder and below it.
pub(crate) fn walk(folder: &Path) -> Result<Vec<PathBuf>, Error> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).at(folder)? {
        let entry = entry.at(folder)?;
        if entry.file_type().at(folder)?.is_dir() {
            files.extend(walk(&entry.path())?);
        } else {
            files.push(entry.path());
        }
    }
    Ok(files)
}

/// Deletes a file or a folder, unless it is gone.
pub(crate) fn remove(path: &Path) -> Result<(), Error> {
    let removed = if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) };
    match removed {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        other => other.at(path),
    }
}

/// Checks that `bytes` fit into a folder.
pub(crate) fn require_room(folder: &Path, bytes: u64) -> Result<(), Error> {
    let needed = bytes.saturating_add(RESERVE_BYTES);
    // A disk that does not tell fails at the write, with the real cause.
    match platform_files::disk::space(folder) {
        Ok(space) if space.free < needed => {
            Err(Error::DiskFull { folder: folder.to_owned(), needed, free: space.free })
        }
        Ok(_) | Err(_) => Ok(()),
    }
}

/// Whether a file exists and is the pinned one.
pub(crate) async fn matches(path: &Path, pin: &Pin) -> Result<bool, Error> {
    if length(path) != pin.bytes {
        return Ok(false);
    }
    let path = path.to_owned();
    Ok(blocking(move || sha256(&path)).await? == pin.sha256)
}
