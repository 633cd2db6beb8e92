//! HTTP errors: problem details (RFC 9457) with Stoa's stable error codes.

use axum::{
    body::Body,
    http::{HeaderValue, Response, StatusCode, header},
    response::IntoResponse,
};
use bytes::Bytes;
use proto::error::ErrorCode;
use serde_json::json;

use crate::registry::StreamError;

/// Why a request for a stream was not served.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{detail}")]
pub struct Error {
    status: StatusCode,
    code: ErrorCode,
    detail: String,
}

impl Error {
    /// A refusal with a stable code and a human-readable message.
    pub fn new(status: StatusCode, code: ErrorCode, detail: impl Into<String>) -> Self {
        Self { status, code, detail: detail.into() }
    }

    /// There is nothing under this path.
    #[must_use]
    pub fn not_found() -> Self {
        Self::new(StatusCode::NOT_FOUND, ErrorCode::NotFound, ErrorCode::NotFound.text())
    }

    /// The stable code.
    #[must_use]
    pub const fn code(&self) -> ErrorCode {
        self.code
    }
}

impl From<StreamError> for Error {
    fn from(refused: StreamError) -> Self {
        let (status, code) = match refused {
            StreamError::Denied(_) => (StatusCode::FORBIDDEN, ErrorCode::StreamDenied),
            StreamError::Busy => (StatusCode::CONFLICT, ErrorCode::StreamBusy),
            StreamError::NotFound => (StatusCode::NOT_FOUND, ErrorCode::StreamNotFound),
            StreamError::Ended => (StatusCode::GONE, ErrorCode::StreamEnded),
            StreamError::Full => (StatusCode::SERVICE_UNAVAILABLE, ErrorCode::NodeOverloaded),
        };
        Self::new(status, code, refused.to_string())
    }
}

impl Error {
    /// The HTTP response.
    pub(crate) fn response(self) -> Response<Bytes> {
        let Self { status, code, detail } = self;
        let body = json!({
            "type": format!("urn:stoa:error:{}", code.name()),
            "title": code.text(),
            "status": status.as_u16(),
            "detail": detail,
            "action": code.action(),
            "code": code.number(),
            "name": code.name(),
            "retry": null,
        });
        let mut response = Response::new(Bytes::from(body.to_string()));
        *response.status_mut() = status;
        let head = response.headers_mut();
        head.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        head.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        response
    }
}

impl IntoResponse for Error {
    fn into_response(self) -> axum::response::Response {
        self.response().map(Body::from)
    }
}
