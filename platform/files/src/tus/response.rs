//! The headers of responses. Pure.

use std::time::{Duration, UNIX_EPOCH};

use axum::{
    http::{HeaderMap, HeaderValue, StatusCode, header},
    response::Response,
};
use proto::time::LogTime;
use serde::{Deserialize, Serialize};

use super::VERSION;

const EXTENSIONS: &str =
    "creation,creation-with-upload,creation-defer-length,expiration,termination,checksum";
/// The end of the year 9999, beyond which HTTP has no dates.
const DATE_S_MAX: u64 = 253_402_300_799;

/// How far an upload is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// The bytes that are on disk.
    pub offset: u64,
    /// `None`: it is deferred.
    pub length: Option<u64>,
    /// When it is deleted unless it is complete.
    pub expires_at: Option<LogTime>,
    /// `Upload-Metadata` as it came; may be empty.
    pub metadata: String,
}

impl Progress {
    /// The headers of a response to `HEAD`, `POST` or `PATCH`.
    #[must_use]
    pub fn headers(&self) -> HeaderMap {
        let mut headers = HeaderMap::new();
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        headers.insert("upload-offset", self.offset.into());
        match self.length {
            Some(length) => headers.insert("upload-length", length.into()),
            None => headers.insert("upload-defer-length", 1.into()),
        };
        let date = |at: LogTime| UNIX_EPOCH + Duration::from_secs(at.as_secs().min(DATE_S_MAX));
        let expires = self.expires_at.map(date).map(httpdate::fmt_http_date).unwrap_or_default();
        for (name, text) in [("upload-expires", &expires), ("upload-metadata", &self.metadata)] {
            if let Some(value) = HeaderValue::try_from(text).ok().filter(|_| !text.is_empty()) {
                headers.insert(name, value);
            }
        }
        headers
    }
}

/// The headers of a response to `OPTIONS`.
#[must_use]
pub fn describe(bytes_max: u64) -> HeaderMap {
    let mut headers = HeaderMap::new();
    headers.insert("tus-resumable", HeaderValue::from_static(VERSION));
    headers.insert("tus-version", HeaderValue::from_static(VERSION));
    headers.insert("tus-extension", HeaderValue::from_static(EXTENSIONS));
    headers.insert("tus-checksum-algorithm", HeaderValue::from_static("sha1,sha256"));
    headers.insert("tus-max-size", bytes_max.into());
    headers
}

/// Adds what every response has, errors too.
#[must_use]
pub fn with_version(mut response: Response) -> Response {
    let version = HeaderValue::from_static(VERSION);
    if response.status() == StatusCode::PRECONDITION_FAILED {
        response.headers_mut().insert("tus-version", version.clone());
    }
    response.headers_mut().insert("tus-resumable", version);
    response
}
