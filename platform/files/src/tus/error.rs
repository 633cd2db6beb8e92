//! Why a request of tus fails.

use std::{io, time::Duration};

use proto::error::{ErrorCode, NodeError, Retry};

/// When a client should try again after a passing failure.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// Why a request of tus fails.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The client speaks another version.
    #[error("Tus-Resumable must be 1.0.0")]
    Version,
    /// A header, and what is wrong with it.
    #[error("{0} {1}")]
    Header(&'static str, &'static str),
    /// The body is no chunk.
    #[error("Content-Type must be application/offset+octet-stream")]
    MediaType,
    /// The chunk does not continue the upload, which has so many bytes.
    #[error("the upload is at offset {0}")]
    Offset(u64),
    /// The chunk goes beyond this length, and was discarded.
    #[error("the upload may have {0} bytes")]
    TooLong(u64),
    /// The chunk has another checksum, and was discarded.
    #[error("the checksum does not match the chunk")]
    Checksum,
    /// The body ended early, or paused too long.
    #[error("the body broke off")]
    BrokenOff,
    /// A later request took over, or an earlier one does not let go.
    #[error("another request is using the upload")]
    Locked,
    /// Too many uploads are being written.
    #[error("too many uploads are in progress at this node")]
    Busy,
    /// The disk is full, or has failed.
    #[error("the upload cannot be written: {0}")]
    Disk(#[from] io::Error),
}

impl Error {
    /// The stable code.
    #[must_use]
    pub fn code(&self) -> ErrorCode {
        match self {
            Self::Version => ErrorCode::TusVersionUnsupported,
            Self::Header(..) => ErrorCode::MalformedRequest,
            Self::MediaType => ErrorCode::MediaTypeUnsupported,
            // Clients answer this by asking for the offset, which is what a broken body needs.
            Self::Offset(_) | Self::BrokenOff => ErrorCode::UploadOffsetWrong,
            Self::TooLong(_) => ErrorCode::FileTooLarge,
            Self::Checksum => ErrorCode::ChecksumWrong,
            Self::Locked => ErrorCode::UploadLocked,
            Self::Busy => ErrorCode::NodeOverloaded,
            Self::Disk(error) => match error.kind() {
                io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => ErrorCode::StorageFull,
                _ => ErrorCode::StorageUnavailable,
            },
        }
    }
}

impl From<Error> for NodeError {
    fn from(error: Error) -> Self {
        let retry = Retry::After(RETRY_AFTER);
        match error {
            Error::Disk(_) => Self { retry, ..error.code().into() },
            Error::Locked | Error::Busy => Self { retry, ..Self::new(error.code(), error) },
            _ => Self::new(error.code(), error),
        }
    }
}
