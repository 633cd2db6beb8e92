//! Why a file cannot be inspected.

use std::io;

/// Why a file cannot be inspected.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The sender's fault: the file's metadata cannot be told from its content.
    #[error(transparent)]
    Damaged(#[from] Damage),
    /// The file cannot be read.
    #[error("cannot read the file")]
    Io(#[from] io::Error),
}

/// What is wrong with a file that starts like an image or a video. Clients may see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Damage {
    /// It ends inside a header.
    #[error("the file is cut off inside a header")]
    Truncated,
    /// The named part is absent.
    #[error("the file has no {0}")]
    Missing(&'static str),
    /// The named part contradicts its format.
    #[error("the file has an invalid {0}")]
    Invalid(&'static str),
    /// It has more parts than any camera or editor writes.
    #[error("the file has too many parts")]
    TooManyParts,
}
