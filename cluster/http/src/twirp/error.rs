//! Twirp errors: JSON with a code, a message and, as `meta`, our stable number and name.

use std::collections::BTreeMap;

use axum::{
    http::{HeaderValue, StatusCode, header},
    response::{IntoResponse, Response},
};
use proto::error::{ErrorCode, NodeError, Retry};
use serde::Serialize;

use crate::{Error, error::status_of};

/// Longest text of a parser that is repeated in a message.
const DETAIL_BYTES_MAX: usize = 200;

/// The API's own codes, each with its HTTP status.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum TwirpCode {
    /// A field has a value that cannot be used.
    InvalidArgument,
    /// The body could not be read.
    Malformed,
    /// The node did not answer in time.
    DeadlineExceeded,
    /// What is named does not exist.
    NotFound,
    /// There is no such method.
    BadRoute,
    /// It exists with other settings.
    AlreadyExists,
    /// The caller may not do this to that participant.
    PermissionDenied,
    /// The token is missing, not valid, or lacks the grant.
    Unauthenticated,
    /// A limit is reached.
    ResourceExhausted,
    /// The state or configuration forbids it.
    FailedPrecondition,
    /// Known but not supported.
    Unimplemented,
    /// An internal error.
    Internal,
    /// Overloaded or shutting down.
    Unavailable,
}

impl TwirpCode {
    /// The HTTP status.
    #[must_use]
    pub const fn status(self) -> StatusCode {
        match self {
            Self::InvalidArgument | Self::Malformed => StatusCode::BAD_REQUEST,
            Self::DeadlineExceeded => StatusCode::REQUEST_TIMEOUT,
            Self::NotFound | Self::BadRoute => StatusCode::NOT_FOUND,
            Self::AlreadyExists => StatusCode::CONFLICT,
            Self::PermissionDenied => StatusCode::FORBIDDEN,
            Self::Unauthenticated => StatusCode::UNAUTHORIZED,
            Self::ResourceExhausted => StatusCode::TOO_MANY_REQUESTS,
            Self::FailedPrecondition => StatusCode::PRECONDITION_FAILED,
            Self::Unimplemented => StatusCode::NOT_IMPLEMENTED,
            Self::Internal => StatusCode::INTERNAL_SERVER_ERROR,
            Self::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
        }
    }

    /// The API's code for one of ours.
    #[must_use]
    pub const fn of(code: ErrorCode) -> Self {
        match code {
            // Clients of this API expect 401 for missing grants as well; the message names the
            // grant.
            ErrorCode::TokenMissing
            | ErrorCode::TokenMalformed
            | ErrorCode::TokenUnknownKey
            | ErrorCode::TokenForged
            | ErrorCode::TokenExpired
            | ErrorCode::GrantMissing
            | ErrorCode::WrongRoom => Self::Unauthenticated,
            ErrorCode::IdentityMissing
            | ErrorCode::MalformedRequest
            | ErrorCode::RequestTooLarge
            | ErrorCode::NameTooLong
            | ErrorCode::MetadataTooLarge
            | ErrorCode::SdpMalformed
            | ErrorCode::SdpUnacceptable
            | ErrorCode::CandidateMalformed => Self::InvalidArgument,
            ErrorCode::NotFound | ErrorCode::MethodUnknown => Self::BadRoute,
            ErrorCode::UnsupportedRequest | ErrorCode::LiveDisabled => Self::Unimplemented,
            ErrorCode::RoomNotFound
            | ErrorCode::ParticipantNotFound
            | ErrorCode::TrackNotFound
            | ErrorCode::StaleSession
            | ErrorCode::NothingPublished => Self::NotFound,
            ErrorCode::RoomFull
            | ErrorCode::ApplicationLimitReached
            | ErrorCode::TooManyTracks
            | ErrorCode::TooManyRevocations
            | ErrorCode::TooManyForwards
            | ErrorCode::TooManyMixes
            | ErrorCode::TooManyIngresses
            | ErrorCode::LiveMinutesUsedUp
            | ErrorCode::RateLimited => Self::ResourceExhausted,
            ErrorCode::NotPermitted => Self::PermissionDenied,
            ErrorCode::RemoteUnmuteDisabled
            | ErrorCode::PreconditionFailed
            | ErrorCode::ParticipantForwarded
            | ErrorCode::MixEnded
            | ErrorCode::MixChanged => Self::FailedPrecondition,
            ErrorCode::RoomExists | ErrorCode::IdentityTaken | ErrorCode::SipCallExists => {
                Self::AlreadyExists
            }
            ErrorCode::MediaTimeout | ErrorCode::PushTimedOut => Self::DeadlineExceeded,
            ErrorCode::NodeOverloaded | ErrorCode::NodeDraining | ErrorCode::StreamNotReady => {
                Self::Unavailable
            }
            other => Self::of_status(status_of(other)),
        }
    }

    /// For codes that rooms do not have: their class is enough.
    const fn of_status(status: StatusCode) -> Self {
        match status {
            StatusCode::UNAUTHORIZED => Self::Unauthenticated,
            StatusCode::FORBIDDEN => Self::PermissionDenied,
            StatusCode::NOT_FOUND | StatusCode::GONE => Self::NotFound,
            StatusCode::CONFLICT | StatusCode::LOCKED => Self::FailedPrecondition,
            StatusCode::TOO_MANY_REQUESTS | StatusCode::INSUFFICIENT_STORAGE => {
                Self::ResourceExhausted
            }
            StatusCode::SERVICE_UNAVAILABLE | StatusCode::BAD_GATEWAY => Self::Unavailable,
            StatusCode::NOT_IMPLEMENTED => Self::Unimplemented,
            _ if status.as_u16() < 500 => Self::InvalidArgument,
            _ => Self::Internal,
        }
    }
}

/// An error on its way out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, thiserror::Error)]
#[error("{msg}")]
pub struct TwirpError {
    /// The API's code.
    pub code: TwirpCode,
    /// Human-readable cause and remedy.
    pub msg: String,
    /// `code` and `name` of our table, and `retry_after_ms` or `retry_node` where trying again
    /// makes sense.
    pub meta: BTreeMap<&'static str, String>,
}

impl TwirpError {
    /// An error without further `meta`.
    #[must_use]
    pub fn new(twirp: TwirpCode, code: ErrorCode, msg: String) -> Self {
        let meta =
            BTreeMap::from([("code", code.number().to_string()), ("name", code.name().to_owned())]);
        Self { code: twirp, msg, meta }
    }

    /// There is no such method, or it cannot be called like this.
    #[must_use]
    pub fn bad_route(msg: &str) -> Self {
        Self::new(TwirpCode::BadRoute, ErrorCode::NotFound, msg.to_owned())
    }

    /// The body could not be read.
    #[must_use]
    pub fn malformed(detail: &str) -> Self {
        let end = detail.floor_char_boundary(DETAIL_BYTES_MAX);
        let detail = detail.get(..end).unwrap_or_default();
        let msg = format!("the request could not be read: {detail}");
        Self::new(TwirpCode::Malformed, ErrorCode::MalformedRequest, msg)
    }

    /// A field has a value that cannot be used.
    #[must_use]
    pub fn invalid(msg: &str) -> Self {
        Self::new(TwirpCode::InvalidArgument, ErrorCode::MalformedRequest, msg.to_owned())
    }

    /// Known but not supported.
    #[must_use]
    pub fn unimplemented(msg: &str) -> Self {
        Self::new(TwirpCode::Unimplemented, ErrorCode::UnsupportedRequest, msg.to_owned())
    }

    /// An internal error; details are in the log only.
    #[must_use]
    pub fn internal() -> Self {
        Self::from(Error::Internal)
    }
}

impl From<Error> for TwirpError {
    fn from(error: Error) -> Self {
        let code = error.code();
        let mut out = Self::new(TwirpCode::of(code), code, error.to_string());
        match error.retry() {
            Retry::Never => {}
            Retry::After(after) => {
                out.meta.insert("retry_after_ms", after.as_millis().to_string());
            }
            Retry::Elsewhere(node) => {
                out.meta.insert("retry_node", node.0.to_string());
            }
        }
        out
    }
}

impl From<NodeError> for TwirpError {
    fn from(refusal: NodeError) -> Self {
        Self::from(Error::Refused(refusal))
    }
}

impl IntoResponse for TwirpError {
    fn into_response(self) -> Response {
        // Only strings: this cannot fail. The media type is compared as a whole by some clients.
        let body = serde_json::to_vec(&self).unwrap_or_default();
        let kind = HeaderValue::from_static("application/json");
        (self.code.status(), [(header::CONTENT_TYPE, kind)], body).into_response()
    }
}

#[cfg(test)]
mod tests {
    use super::{Error, ErrorCode, StatusCode, TwirpCode, TwirpError};

    #[test]
    fn every_code_but_internal_is_told_as_something_better_than_internal() {
        for code in ErrorCode::ALL.iter().filter(|code| **code != ErrorCode::Internal) {
            assert_ne!(TwirpCode::of(*code), TwirpCode::Internal, "{code}");
        }
    }

    #[test]
    fn retry_travels_in_meta() {
        let error =
            TwirpError::from(Error::RateLimited { after: std::time::Duration::from_secs(2) });
        assert_eq!(error.code.status(), StatusCode::TOO_MANY_REQUESTS);
        assert_eq!(error.meta["retry_after_ms"], "2000");
    }
}
