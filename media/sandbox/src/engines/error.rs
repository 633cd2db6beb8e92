//! Why an installation fails.

use std::{
    fmt, io,
    path::{Path, PathBuf},
};

use media_model::{Fault, FaultKind};

/// Why an engine is not installed, or not whole.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The machine cannot run the pinned programs.
    #[error("{0}")]
    Unsupported(String),
    /// No model has that name.
    #[error("there is no model {name}; the choices are {choices}")]
    UnknownModel {
        /// What was asked for.
        name: String,
        choices: String,
    },
    /// No folder has a file, and it may not be downloaded.
    #[error("no folder given with --from has {0}, and downloads are off")]
    Missing(String),
    /// A server does not give a file. Trying again at once would not help.
    #[error("{0}")]
    Refused(String),
    /// A server cannot be reached, or is busy.
    #[error("{0}")]
    Unavailable(String),
    /// A download broke off, and may succeed later.
    #[error("{0}")]
    Interrupted(String),
    /// A file is not the pinned one.
    #[error("{0} has the wrong SHA-256")]
    Checksum(String),
    /// A file does not hold what its kind should.
    #[error("{name} cannot be used: {cause}")]
    Content {
        /// The file.
        name: String,
        /// What is wrong with it.
        cause: String,
    },
    /// The disk is too full to begin.
    #[error(
        "{} needs {} of free space, and has {}",
        .folder.display(), megabytes(*.needed), megabytes(*.free)
    )]
    DiskFull {
        /// The folder of models.
        folder: PathBuf,
        /// In bytes.
        needed: u64,
        /// In bytes.
        free: u64,
    },
    /// A file or folder cannot be read or written.
    #[error("{}: {cause}", .path.display())]
    Io { path: PathBuf, cause: io::Error },
}

impl Error {
    pub(crate) fn content(name: impl fmt::Display, cause: impl fmt::Display) -> Self {
        Self::Content { name: name.to_string(), cause: cause.to_string() }
    }
}

impl From<Error> for Fault {
    fn from(error: Error) -> Self {
        let kind = match &error {
            Error::Interrupted(_) => FaultKind::Unreachable,
            Error::DiskFull { .. } => FaultKind::DiskFull,
            Error::Io { cause, .. } if cause.kind() == io::ErrorKind::StorageFull => {
                FaultKind::DiskFull
            }
            // A node that reaches no hub needs its operator, and no further attempts.
            _ => FaultKind::NotInstalled,
        };
        Self::new(kind, error)
    }
}

/// Adds the path to an error of the file system.
pub(crate) trait AtPath<T> {
    fn at(self, path: &Path) -> Result<T, Error>;
}

impl<T, E: Into<io::Error>> AtPath<T> for Result<T, E> {
    fn at(self, path: &Path) -> Result<T, Error> {
        self.map_err(|cause| Error::Io { path: path.to_owned(), cause: cause.into() })
    }
}

/// A size for people, rounded up.
#[must_use]
pub fn megabytes(bytes: u64) -> String {
    format!("{} MB", bytes.div_ceil(1_000_000))
}
