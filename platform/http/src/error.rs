//! Errors of requests and their HTTP forms: problem details (RFC 9457), and plain text for LiveKit.

use std::{fmt, sync::Arc, time::Duration};

use axum::{
    body::Body,
    http::{HeaderValue, StatusCode, header},
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use platform_auth::AuthError;
use proto::{
    error::{ErrorCode, NodeError, Retry, SubmitError},
    im::reject::Reject,
};
use serde_json::json;

pub use crate::{field_error::FieldError, status::status_of};

/// Why a request was not served.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The token was not accepted.
    #[error(transparent)]
    Auth(#[from] AuthError),
    /// The token is good, but does not allow this.
    #[error("permission denied: the token does not grant {0}")]
    GrantMissing(&'static str),
    /// The token is for another room.
    #[error("permission denied: the token is for another room")]
    WrongRoom,
    /// The token has no identity.
    #[error("the access token names no identity")]
    IdentityMissing,
    /// Neither token nor request name a room.
    #[error("no room name was given")]
    RoomMissing,
    /// A room name or identity is too long.
    #[error("{what} is longer than {limit} bytes")]
    NameTooLong {
        /// What is too long.
        what: &'static str,
        /// The longest allowed.
        limit: usize,
    },
    /// A part of the request could not be read.
    #[error("the request could not be read: {0}")]
    Malformed(&'static str),
    /// A request field has an invalid value.
    #[error("the request could not be read: {0}")]
    Field(FieldError),
    /// The path has no such method.
    #[error("method not allowed for this path")]
    MethodUnknown,
    /// A list is too long.
    #[error("{what} are more than {limit}")]
    TooMany {
        /// The name of the list.
        what: &'static str,
        /// How many there may be.
        limit: usize,
    },
    /// The body is not of the media type of its endpoint.
    #[error("the body must be {0}")]
    MediaType(&'static str),
    /// The request must name the state it is meant for.
    #[error("an If-Match header with the session's entity tag is needed")]
    PreconditionMissing,
    /// The request is too large.
    #[error("the request is larger than {limit} bytes")]
    TooLarge {
        /// The largest allowed.
        limit: usize,
    },
    /// Too many requests from one address.
    #[error("too many requests, try again in {} s", after.as_secs().max(1))]
    RateLimited {
        /// When to try again.
        after: Duration,
    },
    /// There is no such resource.
    #[error("not found")]
    NotFound,
    /// Known, but not supported.
    #[error("not supported: {0}")]
    Unsupported(&'static str),
    /// The node refused the request.
    #[error(transparent)]
    Refused(#[from] NodeError),
    /// The chat state machine rejected the request.
    #[error(transparent)]
    Rejected(#[from] Reject),
    /// The node could not find out in time whether a change was made.
    #[error("outcome unknown: the request may or may not have taken effect")]
    OutcomeUnknown,
    /// The user or the password is wrong.
    #[error("the user or the password is wrong")]
    PasswordWrong,
    /// The password is too short or too long.
    #[error("the password is shorter than 8 or longer than 256 bytes")]
    PasswordWeak,
    /// Self-service sign-up is disabled.
    #[error("self-service sign-up is disabled; chat.sign_up allows it")]
    SignUpClosed,
    /// The idempotency key was used for another request.
    #[error("the idempotency key was used for another request")]
    KeyReused,
    /// The live chat takes no more messages of this priority now.
    #[error("live chat rate limit reached for this priority, try again in {} ms", after.as_millis())]
    LiveThrottled {
        /// When to try again.
        after: Duration,
    },
    /// The client is not in the live chat.
    #[error("not in the live chat")]
    LiveNotJoined,
    /// Muted in the live chat.
    #[error("user is muted in the live chat until {until_ms} ms since 1970")]
    LiveMuted {
        /// Expiry, in milliseconds since 1970.
        until_ms: u64,
    },
    /// Banned from the live chat.
    #[error("user is banned from the live chat until {until_ms} ms since 1970")]
    LiveOut {
        /// Expiry, in milliseconds since 1970.
        until_ms: u64,
    },
    /// The live chat has no sequencer.
    #[error("live chat has no leader now, try again")]
    LiveUnavailable {
        /// The sequencer was lost, and the request's outcome is unknown.
        unknown: bool,
    },
    /// The node takes no more sockets or requests now.
    #[error("the node is overloaded")]
    Overloaded,
    /// The node is shutting down.
    #[error("the node is shutting down")]
    Draining,
    /// Something that should not happen. Details are in the log only.
    #[error("internal error")]
    Internal,
    /// A viewer's offer holds nothing that can be used. Not 406, which would be a counter-offer to
    /// it.
    #[error("{0}")]
    OfferUnusable(String),
    /// A refusal whose endpoint answers with a status of its own choice.
    #[error("{1}")]
    WithStatus(StatusCode, NodeError),
}

impl Error {
    /// An error for an invalid field value.
    pub fn field(place: &str, cause: impl fmt::Display) -> Self {
        Self::Field(FieldError::new(place, cause))
    }

    /// The stable code.
    #[must_use]
    pub const fn code(&self) -> ErrorCode {
        match self {
            Self::Auth(error) => error.code(),
            Self::GrantMissing(_) => ErrorCode::GrantMissing,
            Self::WrongRoom => ErrorCode::WrongRoom,
            Self::IdentityMissing => ErrorCode::IdentityMissing,
            Self::RoomMissing | Self::Malformed(_) | Self::Field(_) | Self::MediaType(_) => {
                ErrorCode::MalformedRequest
            }
            Self::MethodUnknown => ErrorCode::MethodUnknown,
            Self::PreconditionMissing => ErrorCode::PreconditionFailed,
            Self::NameTooLong { .. } => ErrorCode::NameTooLong,
            Self::TooLarge { .. } | Self::TooMany { .. } => ErrorCode::RequestTooLarge,
            Self::RateLimited { .. } => ErrorCode::RateLimited,
            Self::NotFound => ErrorCode::NotFound,
            Self::Unsupported(_) => ErrorCode::UnsupportedRequest,
            Self::Refused(refusal) | Self::WithStatus(_, refusal) => refusal.code,
            Self::Rejected(reject) => reject.code(),
            Self::OutcomeUnknown => ErrorCode::OutcomeUnknown,
            Self::PasswordWrong => ErrorCode::PasswordWrong,
            Self::PasswordWeak => ErrorCode::PasswordWeak,
            Self::SignUpClosed => ErrorCode::SignUpClosed,
            Self::KeyReused => ErrorCode::KeyReused,
            Self::LiveThrottled { .. } => ErrorCode::LiveThrottled,
            Self::LiveNotJoined => ErrorCode::LiveNotJoined,
            Self::LiveMuted { .. } => ErrorCode::Muted,
            Self::LiveOut { .. } => ErrorCode::Banned,
            Self::LiveUnavailable { .. } => ErrorCode::LiveUnavailable,
            Self::Overloaded => ErrorCode::NodeOverloaded,
            Self::Draining => ErrorCode::NodeDraining,
            Self::Internal => ErrorCode::Internal,
            Self::OfferUnusable(_) => ErrorCode::SdpUnacceptable,
        }
    }

    /// Whether trying again makes sense.
    #[must_use]
    pub const fn retry(&self) -> Retry {
        match self {
            Self::RateLimited { after } | Self::LiveThrottled { after } => Retry::After(*after),
            Self::Rejected(Reject::SlowMode { wait }) => Retry::After(*wait),
            Self::Refused(refusal) | Self::WithStatus(_, refusal) => refusal.retry,
            Self::Overloaded
            | Self::Draining
            | Self::OutcomeUnknown
            | Self::LiveUnavailable { .. } => Retry::After(Duration::from_secs(1)),
            Self::Auth(_)
            | Self::GrantMissing(_)
            | Self::WrongRoom
            | Self::IdentityMissing
            | Self::RoomMissing
            | Self::NameTooLong { .. }
            | Self::Malformed(_)
            | Self::Field(_)
            | Self::MethodUnknown
            | Self::TooMany { .. }
            | Self::MediaType(_)
            | Self::PreconditionMissing
            | Self::TooLarge { .. }
            | Self::NotFound
            | Self::Unsupported(_)
            | Self::Rejected(_)
            | Self::PasswordWrong
            | Self::PasswordWeak
            | Self::SignUpClosed
            | Self::KeyReused
            | Self::LiveNotJoined
            | Self::LiveMuted { .. }
            | Self::LiveOut { .. }
            | Self::Internal
            | Self::OfferUnusable(_) => Retry::Never,
        }
    }

    /// The status of our own REST answers.
    #[must_use]
    pub const fn status(&self) -> StatusCode {
        match self {
            Self::MediaType(_) => StatusCode::UNSUPPORTED_MEDIA_TYPE,
            Self::PreconditionMissing => StatusCode::PRECONDITION_REQUIRED,
            Self::OfferUnusable(_) => StatusCode::UNPROCESSABLE_ENTITY,
            Self::WithStatus(status, _) => *status,
            _ => status_of(self.code()),
        }
    }

    /// The plain-text response of LiveKit signalling: 401 for everything a token lacks, 400 for
    /// names, 404 for rooms.
    #[must_use]
    pub fn plain(&self) -> Response {
        let status = match self.code() {
            ErrorCode::GrantMissing | ErrorCode::WrongRoom => StatusCode::UNAUTHORIZED,
            code => status_of(code),
        };
        // LiveKit clients look for this sentence to distinguish "no such room" from "no such path".
        let text = match self.code() {
            ErrorCode::RoomNotFound => {
                format!("requested room does not exist [{}]", self.code())
            }
            code => format!("{self} [{code}]"),
        };
        let mut response = (status, text).into_response();
        set_retry(&mut response, self.retry());
        response
    }

    /// The body of RFC 9457 with our members. `request_id` finds the request in the log.
    #[must_use]
    pub fn problem(&self, request_id: &str) -> Bytes {
        let code = self.code();
        let retry = match self.retry() {
            Retry::Never => serde_json::Value::Null,
            Retry::After(after) => json!({ "after_ms": after.as_millis() }),
            Retry::Elsewhere(node) => json!({ "node": node.0 }),
        };
        let body = json!({
            "type": format!("urn:stoa:error:{}", code.name()),
            "title": code.text(),
            "status": self.status().as_u16(),
            "detail": self.to_string(),
            "action": code.action(),
            "code": code.number(),
            "name": code.name(),
            "known_as": code.known_as(),
            "retry": retry,
            "request_id": request_id,
        });
        body.to_string().into()
    }

    /// The response with problem details. The gateway fills in the request's id, see [`Problem`].
    #[must_use]
    pub fn response(self) -> Response<Bytes> {
        let mut response = Response::new(self.problem(""));
        *response.status_mut() = self.status();
        let kind = HeaderValue::from_static("application/problem+json");
        response.headers_mut().insert(header::CONTENT_TYPE, kind);
        set_retry(&mut response, self.retry());
        response.extensions_mut().insert(Problem(Arc::new(self)));
        response
    }
}

impl<R: Into<NodeError>> From<SubmitError<R>> for Error {
    fn from(error: SubmitError<R>) -> Self {
        Self::Refused(error.into())
    }
}

impl From<ErrorCode> for Error {
    fn from(code: ErrorCode) -> Self {
        Self::Refused(code.into())
    }
}

/// An error on its way out. The outermost layer renders it again with the request's id.
#[derive(Clone)]
pub struct Problem(pub Arc<Error>);

impl IntoResponse for Error {
    fn into_response(self) -> Response {
        self.response().map(Body::from)
    }
}

/// The refusal of a request that the node did not answer in time.
#[must_use]
pub fn overloaded() -> NodeError {
    NodeError { retry: Retry::After(Duration::from_secs(1)), ..ErrorCode::NodeOverloaded.into() }
}

fn set_retry<B>(response: &mut Response<B>, retry: Retry) {
    if let Retry::After(after) = retry {
        let seconds = after.as_secs().max(1);
        response.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from(seconds));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_room_is_told_by_the_sentence_clients_look_for() {
        let refusal = NodeError {
            code: ErrorCode::RoomNotFound,
            message: "gone".to_owned(),
            retry: Retry::Never,
        };
        assert_eq!(Error::from(refusal).plain().status(), StatusCode::NOT_FOUND);
    }

    #[test]
    fn a_missing_grant_is_403_for_us_and_401_for_the_dialect() {
        let error = Error::GrantMissing("roomJoin");
        assert_eq!(error.status(), StatusCode::FORBIDDEN);
        assert_eq!(error.plain().status(), StatusCode::UNAUTHORIZED);
    }
}
