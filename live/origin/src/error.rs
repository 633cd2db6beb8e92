//! Errors of requests for streams and recordings. No cache may keep them.

use axum::{
    body::Body,
    http::{HeaderValue, Response, StatusCode, header},
    response::IntoResponse,
};
use bytes::Bytes;
use proto::error::{ErrorCode, NodeError};
use serde::Deserialize;

use crate::registry::StreamError;

/// Why a request for a stream was not served.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(transparent)]
pub struct Error(platform_http::Error);

impl Error {
    /// A refusal with a stable code and a human-readable message.
    pub fn new(status: StatusCode, code: ErrorCode, detail: impl Into<String>) -> Self {
        Self(platform_http::Error::WithStatus(status, NodeError::new(code, detail.into())))
    }

    /// There is nothing under this path.
    #[must_use]
    pub fn not_found() -> Self {
        Self(ErrorCode::NotFound.into())
    }

    /// The error that another node answered with.
    pub(crate) fn relayed(status: StatusCode, problem: &[u8]) -> Self {
        #[derive(Default, Deserialize)]
        struct Members {
            code: u16,
            detail: String,
        }

        let Members { code, detail } = serde_json::from_slice(problem).unwrap_or_default();
        let code = ErrorCode::ALL.iter().copied().find(|known| known.number() == code);
        Self::new(status, code.unwrap_or(ErrorCode::Internal), detail)
    }

    /// The HTTP response.
    pub(crate) fn response(self) -> Response<Bytes> {
        let mut response = self.0.response();
        response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        response
    }
}

impl From<StreamError> for Error {
    fn from(refused: StreamError) -> Self {
        let code = match refused {
            StreamError::Denied(denied) => denied.code_or(ErrorCode::StreamDenied),
            StreamError::Banned | StreamError::ViewerBanned => ErrorCode::StreamDenied,
            StreamError::Busy => ErrorCode::StreamBusy,
            StreamError::NotFound => ErrorCode::StreamNotFound,
            StreamError::Ended => ErrorCode::StreamEnded,
            StreamError::Full | StreamError::NoUpstream => ErrorCode::NodeOverloaded,
            StreamError::Refused(_) => ErrorCode::CallbackRefused,
            StreamError::Unanswered => ErrorCode::CallbackUnavailable,
        };
        Self(NodeError::new(code, refused).into())
    }
}

impl IntoResponse for Error {
    fn into_response(self) -> axum::response::Response {
        self.response().map(Body::from)
    }
}

#[cfg(test)]
mod tests {
    use super::{Error, ErrorCode, StatusCode};

    #[test]
    fn a_relayed_error_keeps_its_status_code_and_detail() {
        let error = Error::new(StatusCode::CONFLICT, ErrorCode::UnsupportedRequest, "not so");
        let response = error.clone().response();

        assert_eq!(response.status(), StatusCode::CONFLICT);
        assert_eq!(response.headers()["cache-control"], "no-store");
        assert_eq!(Error::relayed(response.status(), response.body()), error);
    }
}
