//! Authentication of requests: the one place that finds a token and checks its signature, its
//! expiry, what its key may sign, its revocation, and that it is for the room in the path.
//!
//! A handler takes a [`Caller`] and calls one of its `require_` methods. Endpoints that limit their
//! rate first, or also accept chat tokens or stream keys, start from `Credentials`.

mod co_hosts;
mod grants;
mod provenance;
mod reach;
mod standing;

use std::{ops::Deref, sync::Arc};

use axum::{
    extract::{FromRef, FromRequestParts, MatchedPath},
    http::{HeaderMap, header, request::Parts},
};
use cluster_log::LogClient;
use percent_encoding::percent_decode_str;
use platform_auth::{AuthError, Claims, Keys};
use proto::{egress::Egress, time::LogTime};

pub use self::{
    grants::has_claim,
    provenance::{provenance_from_text, provenance_to_text, with_url_makers},
    reach::Reach,
};
use crate::{Clock, Error};

/// What a router's state provides for [`Caller`]. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Authenticator {
    keys: Arc<Keys>,
    log: LogClient,
    clock: Clock,
    is_for_clients: bool,
    is_for_knock: bool,
    is_for_join: bool,
}

impl Authenticator {
    /// Accepts tokens in the header `Authorization: Bearer` only, which keeps those of operators
    /// out of URLs and access logs. `log` gives the time and the revocations.
    #[must_use]
    pub fn new(keys: Keys, log: LogClient) -> Self {
        let time = log.clone();
        let clock = Clock::new(move || time.now());
        Self {
            keys: Arc::new(keys),
            log,
            clock,
            is_for_clients: false,
            is_for_knock: false,
            is_for_join: false,
        }
    }

    /// Accepts the scheme in any letter case, and without a bearer header the query parameter
    /// `access_token` (RFC 6750 2.3): browsers cannot set headers on a WebSocket.
    pub(crate) fn for_clients(keys: Keys, log: LogClient, clock: Clock) -> Self {
        Self {
            keys: Arc::new(keys),
            log,
            clock,
            is_for_clients: true,
            is_for_knock: false,
            is_for_join: false,
        }
    }

    /// Finds the token of a request.
    pub fn credentials(&self, headers: &HeaderMap, query: Option<&str>) -> Credentials<'_> {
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

    /// Finds the token of a request and verifies it. A token that names a room is refused on the
    /// paths of other rooms, and an application's on routes without [`crate::Names`].
    ///
    /// # Errors
    /// The token is missing, invalid, revoked, or for another room.
    pub fn authenticate(&self, parts: &Parts) -> Result<Caller, Error> {
        let caller = self.credentials(&parts.headers, parts.uri.query()).verify()?;
        if let Some(granted) = &caller.grant.room
            && let Some(segment) = room_segment(parts)
            && !percent_decode_str(segment).eq(granted.as_str().bytes())
        {
            return Err(Error::WrongRoom);
        }
        caller.reach().check_route(parts)?;
        Ok(caller)
    }

    /// Verifies a token of an API key, also one that came in a frame or a body.
    ///
    /// # Errors
    /// The token is missing, invalid or revoked.
    pub fn verify(&self, token: &str) -> Result<Caller, Error> {
        self.verify_at(token, self.clock.now())
    }

    fn verify_at(&self, token: &str, at: LogTime) -> Result<Caller, Error> {
        let mut claims = self.keys.verify(token, at.as_secs())?;
        claims.grant.permission = self.current_permission(&claims)?;
        claims.grant.room_admin = self.is_host(&claims);
        Ok(Caller(claims))
    }

    /// Refuses a room's token that has ended, or whose source has. Whatever stays open with such a
    /// token asks again when the rights in its meeting change.
    ///
    /// # Errors
    /// The token is revoked.
    pub fn check_not_revoked(&self, claims: &Claims) -> Result<(), Error> {
        // Whichever key has signed it. A back end's token goes on reading and deleting the room.
        if let Some(room) = &claims.grant.room
            && let Err(refusal) = self.log.require_active(room.as_str())
            && grants::is_for_attending(claims)
        {
            return Err(refusal.into());
        }

        // A viewer's pass ends with its broadcast.
        if let Some(broadcast) = platform_auth::viewing::broadcast_of(claims)
            && !self.log.state().egresses.egress(&broadcast).is_some_and(Egress::is_on_air)
        {
            return Err(AuthError::OffAir.into());
        }

        self.check_standing(&self.log.state(), claims)
    }
}

/// The percent-encoded segment of the path that stands for `{room}` in its route.
fn room_segment(parts: &Parts) -> Option<&str> {
    let route = parts.extensions.get::<MatchedPath>()?.as_str();
    let position = route.split('/').position(|segment| segment == "{room}")?;
    parts.uri.path().split('/').nth(position)
}

fn access_token(query: &str) -> Option<String> {
    let pairs = serde_urlencoded::from_str::<Vec<(String, String)>>(query).ok()?;
    pairs.into_iter().find(|(name, _)| name == "access_token").map(|(_, token)| token)
}

/// The unverified token of a request, if it has one.
pub struct Credentials<'a> {
    authenticator: &'a Authenticator,
    token: Option<String>,
}

impl Credentials<'_> {
    /// The token as it was sent.
    pub fn token(&self) -> Option<&str> {
        self.token.as_deref()
    }

    /// Verifies a token of an API key.
    ///
    /// # Errors
    /// The token is missing, invalid or revoked.
    pub fn verify(&self) -> Result<Caller, Error> {
        self.verify_at(self.authenticator.clock.now())
    }

    /// As [`Self::verify`], at another time.
    ///
    /// # Errors
    /// The token is missing, invalid or revoked.
    pub fn verify_at(&self, at: LogTime) -> Result<Caller, Error> {
        self.authenticator.verify_at(self.token().unwrap_or_default(), at)
    }
}

/// The authenticated sender of a request. An extractor for every router whose state provides an
/// [`Authenticator`]; it rejects with 401. Dereferences to the token's [`Claims`].
#[derive(Clone)]
pub struct Caller(pub Claims);

impl Caller {
    /// A name for the log: the identity, or else the API key.
    #[must_use]
    pub fn name(&self) -> &str {
        self.identity.as_ref().map_or(&self.key, |identity| identity.as_str())
    }

    /// The owner of its idempotency keys: the API key, and the room if the token names one, so that
    /// one room cannot use up those of another.
    pub fn namespace(&self) -> String {
        match &self.grant.room {
            Some(room) => format!("{} in {:?}", self.key, room.as_str()),
            None => self.key.clone(),
        }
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
