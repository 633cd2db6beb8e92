//! REST requests: caller, rate limit, path parameters, JSON body and idempotency key.

use axum::{
    extract::{FromRequest, FromRequestParts, Path, Request},
    http::{HeaderMap, request::Parts},
};
use bytes::Bytes;
use gateway_core::im::wire::{
    normalise::{self, Transport},
    pb,
};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use tokio::time::Instant;

use super::{body, response::encode};
use crate::{
    ApiState, Caller,
    error::Error,
    idempotency::{self, Name},
    rate_limit::Limits,
};

/// Longest idempotency key, in bytes.
const KEY_BYTES_MAX: usize = 128;

/// The token bucket that a caller's requests are taken from: its name, and its rate a second.
type RateLimit = fn(&Caller, &Limits) -> (String, u32);

/// An authenticated request within its caller's rate limit. As an extractor it comes last, because
/// it reads the body. The handler checks the grants of `caller`.
pub(super) struct RestRequest {
    pub(super) caller: Caller,
    pub(super) parts: Parts,
    /// The body; empty if there is none.
    pub(super) fields: Map<String, Value>,
    /// The body as text in which equal objects are equal.
    pub(super) canonical: Bytes,
}

impl RestRequest {
    /// Reads a request of an endpoint that has a rate limit of its own.
    pub(super) async fn read(
        api: &ApiState,
        request: Request,
        limit: RateLimit,
    ) -> Result<Self, Error> {
        let (parts, fields, canonical) = object(request).await?;
        let caller = admit_within(api, &parts, limit)?;
        Ok(Self { caller, parts, fields, canonical })
    }

    /// The body as a message of the schema. A wrong type or a misspelt field is refused by name.
    pub(super) fn body<T: pb::Json + DeserializeOwned>(&self) -> Result<T, Error> {
        parse(T::NAME, self.fields.clone())
    }
}

impl FromRequest<ApiState> for RestRequest {
    type Rejection = Error;

    async fn from_request(request: Request, api: &ApiState) -> Result<Self, Error> {
        Self::read(api, request, per_identity).await
    }
}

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

fn admit_within(api: &ApiState, parts: &Parts, limit: RateLimit) -> Result<Caller, Error> {
    let caller = api.authenticator.authenticate(parts)?;
    let (bucket, per_second) = limit(&caller, &api.limiter.limits.get());
    api.rest_limiter.second(Instant::now(), bucket, per_second)?;
    Ok(caller)
}

fn per_identity(caller: &Caller, limits: &Limits) -> (String, u32) {
    match &caller.identity {
        Some(identity) => {
            (format!("key {} {identity}", caller.namespace()), limits.rest_user_per_second)
        }
        None => per_key(&caller.namespace(), limits),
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

/// The body of an unauthenticated request, as a message of the schema: `name`.
pub(super) async fn message<T: DeserializeOwned>(
    request: Request,
    name: &str,
) -> Result<(Parts, T), Error> {
    let (parts, fields, bytes) = object(request).await?;
    Ok((parts, read(name, fields, &bytes)?))
}

/// A message of the schema, from a body that must not be missing.
pub(super) fn read<T: DeserializeOwned>(
    name: &str,
    fields: Map<String, Value>,
    bytes: &[u8],
) -> Result<T, Error> {
    if bytes.is_empty() {
        return Err(Error::Malformed("the body is missing"));
    }
    parse(name, fields)
}

/// A message of the schema.
pub(super) fn parse<T: DeserializeOwned>(
    name: &str,
    fields: Map<String, Value>,
) -> Result<T, Error> {
    normalise::read(name, fields, Transport::Rest).map_err(Error::Field)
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
