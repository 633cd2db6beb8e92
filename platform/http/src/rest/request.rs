//! REST requests: path parameters, JSON body and idempotency key.

use axum::{
    extract::{FromRequestParts, Path, Request},
    http::{HeaderMap, request::Parts},
};
use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use super::{BodyCopy, body, encode};
use crate::{
    Error,
    idempotency::{self, Name},
};

/// Longest idempotency key, in bytes.
const KEY_BYTES_MAX: usize = 128;

/// As [`Path`], but it rejects with problem details.
pub struct PathParameters<T>(pub T);

impl<S: Send + Sync, T: DeserializeOwned + Send> FromRequestParts<S> for PathParameters<T> {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Error> {
        match Path::from_request_parts(parts, state).await {
            Ok(Path(parameters)) => Ok(Self(parameters)),
            Err(_) => Err(Error::Malformed("the path has invalid percent-encoding")),
        }
    }
}

/// The body of a request as a JSON object, and as text in which equal objects are equal. Nothing is
/// an empty object.
///
/// # Errors
/// It is too large, or no JSON object.
pub async fn object(request: Request) -> Result<(Parts, Map<String, Value>, Bytes), Error> {
    let (parts, body) = request.into_parts();
    BodyCopy::replace(&parts, Bytes::new());
    let bytes = crate::body::read(body, body::BYTES_MAX)
        .await
        .map_err(|crate::body::TooLarge| Error::TooLarge { limit: body::BYTES_MAX })?;
    let bytes = body::unpacked(&parts.headers, bytes)?;
    if bytes.is_empty() {
        return Ok((parts, Map::new(), bytes));
    }
    let object = body::object(&parts.headers, &bytes)?;
    let text = encode(&object)?;
    BodyCopy::replace(&parts, text.clone());
    Ok((parts, object, text))
}

/// The idempotency key of a request, with whose it is.
///
/// # Errors
/// It is empty or too long.
pub fn idempotency_key(caller: &str, headers: &HeaderMap) -> Result<Option<Name>, Error> {
    let Some(key) = headers.get("idempotency-key") else { return Ok(None) };
    if key.is_empty() || key.len() > KEY_BYTES_MAX {
        return Err(Error::Malformed("the idempotency key must have 1 to 128 bytes"));
    }
    Ok(Some(idempotency::name(&[caller.as_bytes(), key.as_bytes()])))
}
