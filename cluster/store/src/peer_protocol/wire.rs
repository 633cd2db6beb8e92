//! The answers that stores share. Their encodings pass between releases.

use std::{fmt::Display, io, time::Duration};

use bytes::Bytes;
use futures_util::stream::BoxStream;
use platform_http::Error;
use proto::error::{ErrorCode, NodeError, Retry};
use serde::{Deserialize, Serialize};

/// When a client should try again after a passing failure.
pub const RETRY_AFTER: Duration = Duration::from_secs(1);

/// Bytes as they arrive.
pub type Pieces = BoxStream<'static, io::Result<Bytes>>;

/// An error that a client may retry soon.
pub(super) fn passing(code: ErrorCode, message: impl Display) -> Error {
    NodeError { retry: Retry::After(RETRY_AFTER), ..NodeError::new(code, message) }.into()
}

/// Why a node took no copy.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct CopyFailure {
    pub(crate) is_full: bool,
    pub(crate) reason: String,
}

/// An error on its way to another node's client.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Refusal {
    code: u16,
    message: String,
    retry_after: Option<Duration>,
}

impl From<Error> for Refusal {
    fn from(error: Error) -> Self {
        let retry_after = match error.retry() {
            Retry::Never => None,
            Retry::After(after) => Some(after),
            Retry::Elsewhere(_) => Some(Duration::ZERO),
        };
        Self { code: error.code().number(), message: error.to_string(), retry_after }
    }
}

impl From<Refusal> for Error {
    fn from(Refusal { code, message, retry_after }: Refusal) -> Self {
        let code = ErrorCode::ALL.iter().find(|known| known.number() == code);
        let code = code.copied().unwrap_or(ErrorCode::Internal);
        NodeError { code, message, retry: retry_after.map_or(Retry::Never, Retry::After) }.into()
    }
}
