//! The authentication and the rate limit of REST requests, beside all of
//! [`platform_http::rest`].

use axum::http::request::Parts;
use platform_auth::Claims;
use platform_http::endpoint::RateLimit;
pub use platform_http::rest::*;
use tokio::time::Instant;

use crate::{ApiState, Caller, Error, rate_limit::Limits};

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

/// Counts a request that a signed URL allows against the rate limit of one user. `subject` is what
/// the URL opens.
///
/// # Errors
/// The limit is reached.
pub fn admit_link(api: &ApiState, subject: &str) -> Result<(), Error> {
    let per_second = api.limiter.limits.get().rest_user_per_second;
    api.rest_limiter.second(Instant::now(), format!("link {subject}"), per_second)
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
pub fn per_identity(caller: &Claims, limits: &Limits) -> (String, u32) {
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
