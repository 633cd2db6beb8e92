//! The layout of the application's folder:
//!
//! ```text
//! device                    the id of this installation
//! account-HEX/chat.db       the store
//! account-HEX/outbox/       the files that wait to be sent, by their message's id
//! account-HEX/downloads/    the cache of downloads
//! ```

use std::{
    fs::{self, DirBuilder, File, OpenOptions},
    io::{self, Write as _},
    path::{Path, PathBuf},
};

use crate::{Error, clock};

/// The folder of one account.
#[derive(Clone, Debug)]
pub(crate) struct AccountFolder(PathBuf);

impl AccountFolder {
    /// Ids differ by case and may have `|`, which not every file system allows.
    pub(crate) fn new(folder: &Path, user: &str) -> Self {
        Self(folder.join(format!("account-{}", hex::encode(user))))
    }

    pub(crate) fn exists(&self) -> bool {
        self.0.exists()
    }

    pub(crate) fn create(&self) -> io::Result<()> {
        create_private_folder(&self.outbox())?;
        create_private_folder(&self.downloads())
    }

    pub(crate) fn erase(&self) -> io::Result<()> {
        fs::remove_dir_all(&self.0)
    }

    pub(crate) fn store(&self) -> PathBuf {
        self.0.join("chat.db")
    }

    pub(crate) fn outbox(&self) -> PathBuf {
        self.0.join("outbox")
    }

    pub(crate) fn outbox_file(&self, cmid: &[u8]) -> PathBuf {
        self.outbox().join(hex::encode(cmid))
    }

    pub(crate) fn downloads(&self) -> PathBuf {
        self.0.join("downloads")
    }
}

/// The id of this installation, which the first call makes.
pub(crate) fn device_id(folder: &Path) -> Result<String, Error> {
    let path = folder.join("device");
    if let Some(id) = read_if_present(&path)? {
        return Ok(id);
    }

    let id = hex::encode(clock::random::<16>()?);
    write_atomically(&path, &id)?;
    Ok(id)
}

pub(crate) fn read_if_present(path: &Path) -> io::Result<Option<String>> {
    match fs::read_to_string(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

/// Replaces a file by one that only its owner can read. A crash leaves the old or the new one.
pub(crate) fn write_atomically(path: &Path, text: &str) -> Result<(), Error> {
    path.parent().map(create_private_folder).transpose()?;
    let partial = path.with_extension(hex::encode(clock::random::<8>()?));

    let mut options = OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut file = options.write(true).create_new(true).open(&partial)?;
    file.write_all(text.as_bytes())?;
    file.sync_all()?;

    fs::rename(partial, path)?;
    Ok(sync_name(path)?)
}

/// Makes a file's entry in its folder outlast a power failure.
pub(crate) fn sync_name(path: &Path) -> io::Result<()> {
    match path.parent().filter(|folder| cfg!(unix) && folder.is_dir()) {
        Some(folder) => File::open(folder)?.sync_all(),
        None => Ok(()),
    }
}

/// Removes the files of a folder that are chosen by their name. A failure is only logged, since
/// nothing else depends on it.
pub(crate) fn remove_files(folder: &Path, is_chosen: impl Fn(&str) -> bool) {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    for entry in entries.filter(|entry| entry.file_name().to_str().is_some_and(&is_chosen)) {
        remove_file(&entry.path());
    }
}

pub(crate) fn remove_file(path: &Path) {
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            tracing::warn!(path = %path.display(), %error, "a file of the chat was not removed");
        }
        Ok(()) | Err(_) => {}
    }
}

fn create_private_folder(path: &Path) -> io::Result<()> {
    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(path)
}
