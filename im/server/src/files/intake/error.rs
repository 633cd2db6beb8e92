//! Why an upload cannot be prepared.

use std::io;

use platform_formats::Damage;

/// Why an upload cannot be prepared.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// It starts like an image or video, but its metadata cannot be removed. Clients may see why.
    #[error(transparent)]
    Damaged(Damage),
    /// Too many uploads wait for their turn; a later try may succeed.
    #[error("too many uploads are being prepared")]
    Busy,
    /// The disk is full or failing.
    #[error("cannot read the upload or write its parts")]
    Io(#[from] io::Error),
}

impl From<platform_formats::Error> for Error {
    fn from(error: platform_formats::Error) -> Self {
        match error {
            platform_formats::Error::Damaged(damage) => Self::Damaged(damage),
            platform_formats::Error::Io(error) => Self::Io(error),
        }
    }
}
