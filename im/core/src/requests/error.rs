//! How a request can fail after it was read.

use cluster_http::Error;
use proto::{error::NodeError, im::reject::Reject};

/// Why a command or a query has no answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    /// The chat state machine rejected it; nothing was changed.
    #[error(transparent)]
    Rejected(#[from] Reject),
    /// The node or cluster refused it; nothing was changed.
    #[error(transparent)]
    Refusal(#[from] NodeError),
    /// The change was proposed, and it is not known whether it was made.
    #[error("outcome unknown: the request may or may not have taken effect")]
    Unknown,
}

impl From<RequestError> for Error {
    fn from(refused: RequestError) -> Self {
        match refused {
            RequestError::Rejected(reject) => Self::Rejected(reject),
            RequestError::Refusal(refusal) => Self::Refused(refusal),
            RequestError::Unknown => Self::OutcomeUnknown,
        }
    }
}
