//! The caller of the library's routes, whose state provides a [`MediaContext`].

use axum::{
    extract::{FromRef, FromRequestParts},
    http::request::Parts,
};
use media_model::{FieldError, json};
use platform_http::{Caller, Error, endpoint};
use serde_json::Value;

use crate::{MediaContext, Scope};

/// The values of a token's claim `library`. Each includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Deserialize)]
pub enum Right {
    /// Lists, reads and plays.
    Read,
    /// Uploads, changes and deletes assets, and starts tasks.
    Write,
    /// Changes categories, templates and orchestrations.
    Admin,
}

/// The authenticated sender of a request, within its rate limit.
pub struct LibraryCaller {
    scope: Scope,
    right: Option<Right>,
    bearer: Caller,
}

impl LibraryCaller {
    /// Any valid token. Routes add [`endpoint::Right::and_in_handler`] to it.
    pub const TOKEN: endpoint::Right<Self> = endpoint::Right::new("a token", |_, _| Ok(()));
    /// See [`Right::Read`].
    pub const READ: endpoint::Right<Self> =
        endpoint::Right::new("library: read or nodeAdmin", |caller, _| {
            caller.require(Right::Read).map(drop)
        });
    /// See [`Right::Write`].
    pub const WRITE: endpoint::Right<Self> =
        endpoint::Right::new("library: write or nodeAdmin", |caller, _| {
            caller.require(Right::Write).map(drop)
        });
    /// See [`Right::Admin`].
    pub const ADMIN: endpoint::Right<Self> =
        endpoint::Right::new("library: admin or nodeAdmin", |caller, _| {
            caller.require(Right::Admin).map(drop)
        });
    /// See [`Self::require_record_all`].
    pub const RECORD_ALL: endpoint::Right<Self> =
        endpoint::Right::new("roomRecord for all rooms", |caller, _| caller.require_record_all());

    fn new(context: &MediaContext, caller: Caller) -> Result<Self, Error> {
        let claim = caller.token.other.get("library").unwrap_or(&Value::Null);
        let claimed: Option<Right> =
            json::read(claim).map_err(|error| invalid(error.within("the token's library")))?;
        let right = caller.require_node_admin().map_or(claimed, |()| Some(Right::Admin));
        Ok(Self { scope: context.scope(&caller.key), right, bearer: caller })
    }

    /// Its scope, for a route whose declared right is all that it needs.
    #[must_use]
    pub const fn scope(&self) -> &Scope {
        &self.scope
    }

    /// Its scope, if it has the right. Operators have every right.
    ///
    /// # Errors
    /// The token lacks it.
    pub fn require(&self, right: Right) -> Result<&Scope, Error> {
        let grant = match right {
            Right::Read => "library: read",
            Right::Write => "library: write",
            Right::Admin => "library: admin",
        };
        if self.right >= Some(right) { Ok(&self.scope) } else { Err(Error::GrantMissing(grant)) }
    }

    /// Streams belong to no library, so what changes them needs the right of their back end.
    ///
    /// # Errors
    /// As [`Caller::require_record_all`].
    pub fn require_record_all(&self) -> Result<(), Error> {
        self.bearer.require_record_all()
    }
}

impl<S: Send + Sync> FromRequestParts<S> for LibraryCaller
where
    MediaContext: FromRef<S>,
{
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Error> {
        let context = MediaContext::from_ref(state);
        Self::new(&context, platform_http::rest::admit(&context.api, parts)?)
    }
}

/// The refusal of a request with a wrong field.
#[must_use]
pub fn invalid(error: FieldError) -> Error {
    Error::field(&error.field, error.cause)
}
