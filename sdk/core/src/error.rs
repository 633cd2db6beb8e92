//! Why an action or a request failed.

use crate::{
    model::{EndReason, Failure},
    pb,
};

/// Why an action or a request failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The server refused it, and would refuse it again.
    #[error("{} ({} {})", failure.message, failure.code, failure.name)]
    Refused {
        /// The server's code and explanation.
        failure: Failure,
    },
    /// An argument cannot be used.
    #[error("{field}: {cause}")]
    Invalid {
        /// The argument's name.
        field: String,
        /// What is wrong with it.
        cause: String,
    },
    /// Too much is waiting already.
    #[error("{what} holds at most {limit}")]
    Full {
        /// What is full.
        what: String,
        /// How many it holds.
        limit: u32,
    },
    /// The request had no effect, because the server was not reached in time.
    #[error("the server was not reached")]
    Unreachable,
    /// The request was sent and not answered, so it may have had its effect.
    #[error("the server did not answer, so the request may or may not have had its effect")]
    OutcomeUnknown,
    /// The client has stopped connecting.
    #[error("the connection has ended: {reason}")]
    Ended {
        /// Why it stopped.
        reason: EndReason,
    },
}

impl Error {
    /// An argument that cannot be used.
    #[must_use]
    pub fn invalid(field: &str, cause: impl Into<String>) -> Self {
        Self::Invalid { field: field.to_owned(), cause: cause.into() }
    }

    /// A limit that is reached.
    #[must_use]
    pub fn full(what: &str, limit: usize) -> Self {
        Self::Full { what: what.to_owned(), limit: u32::try_from(limit).unwrap_or(u32::MAX) }
    }
}

/// A failure that the client decides by itself. It has no code.
pub(crate) fn own_failure(name: &str, message: &str) -> pb::Error {
    pb::Error { name: name.to_owned(), message: message.to_owned(), ..pb::Error::default() }
}

/// The server's error codes that the core acts on (docs/reference/errors.md).
pub(crate) mod code {
    pub(crate) const MALFORMED_REQUEST: u32 = 1010;
    pub(crate) const REQUEST_TOO_LARGE: u32 = 1011;
    pub(crate) const CONVERSATION_NOT_FOUND: u32 = 3025;
    pub(crate) const MESSAGE_NOT_FOUND: u32 = 3026;
    pub(crate) const ALREADY_SENT: u32 = 3034;
    pub(crate) const FEATURE_NOT_YET: u32 = 5011;
}
