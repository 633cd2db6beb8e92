//! The anonymous caller, and the rate limit that a route sets for other callers.

use axum::{extract::FromRequestParts, http::request::Parts};
use platform_auth::Claims;

use super::{Right, RightSpec};
use crate::{Error, rate_limit::Limits};

/// The token bucket that a caller's requests are taken from: its name, and its rate a second.
pub type RateLimit = fn(&Claims, &Limits) -> (String, u32);

/// In the extensions of a request whose route has a rate limit of its own.
#[derive(Clone, Copy)]
pub struct RouteRateLimit(pub RateLimit);

/// A caller whose extractor heeds a [`RouteRateLimit`].
pub trait RateLimitedCaller {}

/// A caller who is neither authenticated nor rate-limited before the handler runs.
#[derive(Clone, Copy, Debug)]
pub struct Anonymous;

impl Anonymous {
    /// Anybody may call the route.
    pub const PUBLIC: Right<Self> = Right { spec: RightSpec::PUBLIC, check: |_, _| Ok(()) };

    /// The handler checks a proof that is no token, such as a password or a signed URL.
    #[must_use]
    pub const fn proof_in_handler(needs: &'static str) -> Right<Self> {
        Self::PUBLIC.and_in_handler(needs)
    }

    /// The handler checks the token, because its protocol has refusals of its own form.
    #[must_use]
    pub const fn token_in_handler(needs: &'static str) -> Right<Self> {
        let mut right = Self::proof_in_handler(needs);
        right.spec.needs_token = true;
        right
    }
}

impl<S: Sync> FromRequestParts<S> for Anonymous {
    type Rejection = Error;

    async fn from_request_parts(_: &mut Parts, _: &S) -> Result<Self, Error> {
        Ok(Self)
    }
}
