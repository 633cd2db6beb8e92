//! REST requests: caller, rate limit, path parameters, JSON body and idempotency key.

use axum::{
    extract::{FromRequestParts, Path, Request},
    http::{HeaderMap, request::Parts},
};
use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use tokio::time::Instant;

use super::{body, encode};
use crate::{
    ApiState, Caller, Error,
    idempotency::{self, Name},
    rate_limit::Limits,
};

/// Longest idempotency key, in bytes.
const KEY_BYTES_MAX: usize = 128;

/// The token bucket that a caller's requests are taken from: its name, and its rate a second.
pub type RateLimit = fn(&Caller, &Limits) -> (String, u32);

/// Authenticates a request, and counts it against its caller's rate limit.
///
/// # Errors
/// The token is not valid, or the limit is reached.
pub fn admit(api: &ApiState, parts: &Parts) -> Result<Caller, Error> {
    admit_within(api, parts, per_identity)
}

/// Counts a request that is signed with an API key against the rate limit of its back end.
///
/// # Errors
/// The limit is reached.
pub fn admit_key(api: &ApiState, key: &str) -> Result<(), Error> {
    let (bucket, per_second) = per_key(key, &api.limiter.limits.get());
    api.rest_limiter.second(Instant::now(), bucket, per_second)
}

/// As [`admit`], for an endpoint that has a rate limit of its own.
///
/// # Errors
/// The token is not valid, or the limit is reached.
pub fn admit_within(api: &ApiState, parts: &Parts, limit: RateLimit) -> Result<Caller, Error> {
    let caller = api.authenticator.authenticate(parts)?;
    let (bucket, per_second) = limit(&caller, &api.limiter.limits.get());
    api.rest_limiter.second(Instant::now(), bucket, per_second)?;
    Ok(caller)
}

/// The usual [`RateLimit`]: one for each identity, and one for the back ends of each API key.
#[must_use]
pub fn per_identity(caller: &Caller, limits: &Limits) -> (String, u32) {
    match &caller.identity {
        Some(identity) => {
            (format!("key {} {identity}", caller.rate_limit_owner()), limits.rest_user_per_second)
        }
        None => per_key(&caller.rate_limit_owner(), limits),
    }
}

fn per_key(key: &str, limits: &Limits) -> (String, u32) {
    (format!("key {key}"), limits.rest_backend_per_second)
}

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
    let bytes = crate::body::read(body, body::BYTES_MAX)
        .await
        .map_err(|crate::body::TooLarge| Error::TooLarge { limit: body::BYTES_MAX })?;
    let bytes = body::unpacked(&parts.headers, bytes)?;
    if bytes.is_empty() {
        return Ok((parts, Map::new(), bytes));
    }
    let object = body::object(&parts.headers, &bytes)?;
    let text = encode(&object)?;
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
