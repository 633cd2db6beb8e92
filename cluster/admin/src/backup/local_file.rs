//! A file on this machine, which a backup passes through.

use std::{
    fs, io,
    os::fd::AsRawFd as _,
    path::{Path, PathBuf},
    time::Duration,
};

use platform_runtime::{background, background::ScratchFile};

/// Enough to free tens of gigabytes in steps.
const FREED_WITHIN: Duration = Duration::from_mins(1);

/// A path that can be opened for as long as this lives.
pub(super) enum LocalFile {
    /// Somebody else's file, which stays.
    Existing(PathBuf),
    /// A file that is removed unless it was renamed.
    Partial(PathBuf),
    /// A file without a name, so that not even a killed command leaves decrypted rows behind.
    Anonymous { path: PathBuf, open: Option<ScratchFile> },
}

impl LocalFile {
    /// An empty file in `TMPDIR`, or else in `/var/tmp`, since `/tmp` is often memory.
    pub(super) fn anonymous() -> io::Result<Self> {
        let made = match std::env::var_os("TMPDIR") {
            Some(_) => tempfile::tempfile(),
            None => tempfile::tempfile_in("/var/tmp").or_else(|_| tempfile::tempfile()),
        };
        let file = made.map_err(|error| {
            io::Error::other(format!("making a temporary file: {error}; set TMPDIR to a folder"))
        })?;
        Ok(Self::Anonymous {
            path: format!("/proc/self/fd/{}", file.as_raw_fd()).into(),
            open: Some(ScratchFile::new(file)),
        })
    }

    pub(super) fn path(&self) -> &Path {
        match self {
            Self::Existing(path) | Self::Partial(path) | Self::Anonymous { path, .. } => path,
        }
    }
}

impl Drop for LocalFile {
    fn drop(&mut self) {
        match self {
            Self::Existing(_) => {}
            Self::Partial(path) => {
                let _was_renamed = fs::remove_file(path);
            }
            Self::Anonymous { open, .. } => {
                // The end of the command would free it at once, perhaps on the disk of a node.
                *open = None;
                background::wait_until_freed(FREED_WITHIN);
            }
        }
    }
}
