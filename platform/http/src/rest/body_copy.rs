//! A copy of a request's body, for a layer that looks at it after the handler.

use std::sync::Arc;

use axum::{
    body::Body,
    http::{HeaderMap, header, request::Parts},
};
use bytes::Bytes;
use http_body_util::BodyExt as _;
use parking_lot::Mutex;
use serde_json::{Map, Value};

use super::body;

/// What a handler has read of a body, up to the largest body of the REST API.
#[derive(Clone, Debug)]
pub struct BodyCopy(Arc<Mutex<Content>>);

#[derive(Debug)]
enum Content {
    /// The bytes that have passed so far. `headers` has only `Content-Encoding`.
    Copied { headers: HeaderMap, bytes: Vec<u8> },
    /// The text of the object that the reader has parsed, or nothing until it has.
    Shared(Bytes),
}

impl BodyCopy {
    /// Replaces a body by one that fills the copy as it is read.
    pub fn attach(parts: &mut Parts, body: &mut Body) -> Self {
        let coding = parts.headers.get(header::CONTENT_ENCODING).cloned();
        let headers = coding.map(|coding| (header::CONTENT_ENCODING, coding)).into_iter().collect();
        let copy = Self(Arc::new(Mutex::new(Content::Copied { headers, bytes: Vec::new() })));
        parts.extensions.insert(copy.clone());

        let filled = copy.clone();
        *body = Body::new(std::mem::take(body).inspect_frame(move |frame| {
            if let Some(piece) = frame.data_ref()
                && let Content::Copied { bytes, .. } = &mut *filled.0.lock()
            {
                let room = body::BYTES_MAX - bytes.len();
                bytes.extend_from_slice(piece.get(..room).unwrap_or(piece));
            }
        }));
        copy
    }

    /// Ends the copying of a request's body, and keeps `text` in its place. A reader that holds the
    /// whole body calls it before and after reading, so that the body is in memory only once.
    pub(super) fn replace(parts: &Parts, text: Bytes) {
        if let Some(copy) = parts.extensions.get::<Self>() {
            *copy.0.lock() = Content::Shared(text);
        }
    }

    /// The body as [`object`](super::object) reads it; `None`: it is no JSON object.
    #[must_use]
    pub fn into_object(self) -> Option<Map<String, Value>> {
        let content = std::mem::replace(&mut *self.0.lock(), Content::Shared(Bytes::new()));
        let text = match content {
            Content::Copied { headers, bytes } => body::unpacked(&headers, bytes.into()).ok()?,
            Content::Shared(text) => text,
        };
        body::object(&HeaderMap::new(), &text).ok()
    }
}

#[cfg(test)]
mod tests {
    use axum::{
        body::{Body, HttpBody as _},
        extract::Request,
    };
    use serde_json::{Value, json};

    use super::{BodyCopy, Content};

    const TEXT: &str = r#"{ "user": "ada" }"#;

    fn copied_request() -> (Request, BodyCopy) {
        let (mut parts, mut body) = Request::new(Body::from(TEXT)).into_parts();
        let copy = BodyCopy::attach(&mut parts, &mut body);
        (Request::from_parts(parts, body), copy)
    }

    #[tokio::test]
    async fn a_handler_that_reads_the_body_itself_fills_the_copy_and_learns_the_size() {
        let (request, copy) = copied_request();
        assert_eq!(request.body().size_hint().exact(), Some(17));

        crate::body::read(request.into_body(), 100).await.unwrap();
        assert_eq!(copy.into_object().map(Value::Object), Some(json!({ "user": "ada" })));
    }

    #[tokio::test]
    async fn a_body_that_is_read_as_an_object_is_in_memory_once() {
        let (request, copy) = copied_request();
        let (_, _, text) = crate::rest::object(request).await.unwrap();

        let is_same = |kept: &[u8]| kept.as_ptr() == text.as_ptr();
        assert!(matches!(&*copy.0.lock(), Content::Shared(kept) if is_same(kept)));
        assert_eq!(copy.into_object().map(Value::Object), Some(json!({ "user": "ada" })));
    }
}
