//! Why a call failed.

use std::fmt::Display;

use sdk_core::model::{EndReason, Failure};
use sdk_store::StoreError;

/// Why a call failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The server refused it.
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
    /// A limit of the client is reached.
    #[error("{what} holds at most {limit}")]
    Full {
        /// What is full.
        what: String,
        /// How many it holds.
        limit: u32,
    },
    /// The server was not reached, or cannot serve it now. It may work later.
    #[error("the server was not reached: {cause}")]
    Unreachable {
        /// What went wrong.
        cause: String,
    },
    /// The request was sent and not answered, so it may have had its effect.
    #[error("the server did not answer, so the request may or may not have had its effect")]
    OutcomeUnknown,
    /// There is no login, or the client has stopped connecting.
    #[error("{reason}")]
    Ended {
        /// Why.
        reason: EndReason,
    },
    /// Another client, in this process or another, has the account open in this folder.
    #[error("another client has this account open in this folder")]
    Locked,
    /// The device's storage failed, for example because it is full.
    #[error("the device's storage failed: {cause}")]
    Storage {
        /// What went wrong.
        cause: String,
    },
    /// The client is suspended.
    #[error("the client is suspended")]
    Suspended,
    /// The client or the view is closed.
    #[error("the client or the view is closed")]
    Closed,
}

impl Error {
    pub(crate) fn invalid(field: &str, cause: impl Display) -> Self {
        Self::Invalid { field: field.to_owned(), cause: cause.to_string() }
    }

    pub(crate) fn unreachable(cause: impl Display) -> Self {
        Self::Unreachable { cause: cause.to_string() }
    }

    pub(crate) fn storage(cause: impl Display) -> Self {
        Self::Storage { cause: cause.to_string() }
    }

    /// Whether the server refused with one of these codes.
    pub(crate) fn has_code(&self, codes: &[u32]) -> bool {
        matches!(self, Self::Refused { failure } if codes.contains(&failure.code))
    }
}

impl From<sdk_core::Error> for Error {
    fn from(error: sdk_core::Error) -> Self {
        match error {
            sdk_core::Error::Refused { failure } => Self::Refused { failure },
            sdk_core::Error::Invalid { field, cause } => Self::Invalid { field, cause },
            sdk_core::Error::Full { what, limit } => Self::Full { what, limit },
            sdk_core::Error::Unreachable => Self::unreachable("no connection came in time"),
            sdk_core::Error::OutcomeUnknown => Self::OutcomeUnknown,
            sdk_core::Error::Ended { reason } => Self::Ended { reason },
        }
    }
}

impl From<StoreError> for Error {
    fn from(error: StoreError) -> Self {
        match error {
            StoreError::Locked => Self::Locked,
            StoreError::Damaged(cause) | StoreError::Unusable(cause) => Self::Storage { cause },
        }
    }
}

impl From<std::io::Error> for Error {
    fn from(error: std::io::Error) -> Self {
        Self::storage(error)
    }
}

impl From<reqwest::Error> for Error {
    fn from(error: reqwest::Error) -> Self {
        // The address may be a signed link, and only the innermost error says what happened.
        let error = error.without_url();
        let outermost: &dyn std::error::Error = &error;
        let causes = std::iter::successors(Some(outermost), |error| error.source());
        Self::unreachable(causes.last().unwrap_or(outermost))
    }
}

/// The server's error codes that the client acts on (docs/reference/errors.md).
pub(crate) mod code {
    /// From `TokenMissing` to `IdentityMissing`, and `KeyNotPermitted`.
    pub(crate) const TOKEN_REFUSED: &[u32] =
        &[1001, 1002, 1003, 1004, 1005, 1006, 1007, 1008, 1070];
    /// `AccountNotFound` and `AccountDisabled`.
    pub(crate) const ACCOUNT_ENDED: &[u32] = &[3001, 3003];
    /// `SessionEnded` and `RefreshInvalid`.
    pub(crate) const LOGIN_ENDED: &[u32] = &[3004, 3005];
    /// `FileNotFound`, `UploadOffsetWrong`, `UploadLocked` and `UploadExpired`.
    pub(crate) const UPLOAD_OUT_OF_STEP: &[u32] = &[7001, 7010, 7011, 7012];
}
