//! Authentication of HTTP requests: the one place that finds a token and verifies it.
//!
//! A handler takes a [`Caller`] and calls one of its `require_` methods. Endpoints that limit their
//! rate first, or also accept chat tokens or stream keys, start from `Credentials`.

mod grants;
#[cfg(test)]
mod tests;

use std::{ops::Deref, sync::Arc};

use axum::{
    extract::{FromRef, FromRequestParts},
    http::{HeaderMap, header, request::Parts},
};
use gateway_core::im::token::{Bearer, Tokens};
use proto::time::LogTime;

pub(crate) use self::grants::has_claim;
use crate::{
    auth::{Claims, Keys},
    clock::Clock,
    error::Error,
};

/// What a router's state provides for [`Caller`]. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Authenticator {
    keys: Arc<Keys>,
    clock: Clock,
    is_for_clients: bool,
}

impl Authenticator {
    /// Accepts tokens in the header `Authorization: Bearer` only, which keeps those of operators
    /// out of URLs and access logs.
    #[must_use]
    pub fn new(keys: Keys, clock: Clock) -> Self {
        Self { keys: Arc::new(keys), clock, is_for_clients: false }
    }

    /// Accepts the scheme in any letter case, and without a bearer header the query parameter
    /// `access_token` (RFC 6750 2.3): browsers cannot set headers on a WebSocket.
    pub(crate) fn for_clients(keys: Keys, clock: Clock) -> Self {
        Self { is_for_clients: true, ..Self::new(keys, clock) }
    }

    /// Finds the token of a request.
    pub(crate) fn credentials(&self, headers: &HeaderMap, query: Option<&str>) -> Credentials<'_> {
        let header = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
        let token = match header.and_then(|value| value.split_once(' ')) {
            Some((scheme, token))
                if self.is_for_clients && scheme.eq_ignore_ascii_case("bearer") =>
            {
                Some(token.trim().to_owned())
            }
            Some(("Bearer", token)) => Some(token.to_owned()),
            Some(_) | None => query.filter(|_| self.is_for_clients).and_then(access_token),
        };
        Credentials { authenticator: self, token }
    }

    /// Finds the token of a request and verifies it.
    pub(crate) fn authenticate(&self, parts: &Parts) -> Result<Caller, Error> {
        self.credentials(&parts.headers, parts.uri.query()).verify()
    }
}

fn access_token(query: &str) -> Option<String> {
    let pairs = serde_urlencoded::from_str::<Vec<(String, String)>>(query).ok()?;
    pairs.into_iter().find(|(name, _)| name == "access_token").map(|(_, token)| token)
}

/// The unverified token of a request, if it has one.
pub(crate) struct Credentials<'a> {
    authenticator: &'a Authenticator,
    token: Option<String>,
}

impl Credentials<'_> {
    pub(crate) fn token(&self) -> Option<&str> {
        self.token.as_deref()
    }

    /// Verifies a token of an API key.
    pub(crate) fn verify(&self) -> Result<Caller, Error> {
        self.verify_at(self.authenticator.clock.now())
    }

    /// As [`Self::verify`], at another time.
    pub(crate) fn verify_at(&self, at: LogTime) -> Result<Caller, Error> {
        Ok(Caller(self.authenticator.keys.verify(self.token().unwrap_or_default(), at.as_secs())?))
    }

    /// Verifies a chat token: a login's, or an API key's with `im` or `imAdmin`.
    pub(crate) fn verify_for_chat(&self, tokens: &Tokens) -> Result<Bearer, Error> {
        tokens.verify(self.token().unwrap_or_default(), self.authenticator.clock.now().as_secs())
    }
}

/// The authenticated sender of a request. An extractor for every router whose state provides an
/// [`Authenticator`]; it rejects with 401. Dereferences to the token's [`Claims`].
#[derive(Clone)]
pub struct Caller(pub(crate) Claims);

impl Caller {
    /// A name for the log: the identity, or else the API key.
    #[must_use]
    pub fn name(&self) -> &str {
        self.identity.as_ref().map_or(&self.key, |identity| identity.as_str())
    }
}

impl Deref for Caller {
    type Target = Claims;

    fn deref(&self) -> &Claims {
        &self.0
    }
}

impl<S: Sync> FromRequestParts<S> for Caller
where
    Authenticator: FromRef<S>,
{
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Error> {
        Authenticator::from_ref(state).authenticate(parts)
    }
}
