//! The caller of the library's routes, whose state provides a [`MediaContext`].

use axum::{
    extract::{FromRef, FromRequestParts},
    http::request::Parts,
};
use cluster_http::{Caller, Error, LowerRole, endpoint, rest::query_of};
use media_model::{FieldError, json};
use serde_json::Value;

use crate::api::{MediaContext, Scope};

/// The query parameter that chooses a library.
const APPLICATION: &str = "application";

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
    /// With whom the URLs end that it asks for.
    #[must_use]
    pub(crate) fn link_maker(&self, context: &MediaContext) -> proto::link_keys::LinkMaker {
        context.api.authenticator.link_maker(&self.bearer)
    }

    /// The query parameters that it reads, for the OpenAPI document.
    pub const QUERY: &[(&str, &str)] = &[(
        APPLICATION,
        "The application whose library is meant, instead of that of the API key. Needs nodeAdmin or \
         an operator's session. An application's key may name only its own application.",
    )];

    /// See [`Right::Read`].
    pub const READ: endpoint::Right<Self> =
        Self::right("library: read or nodeAdmin", |caller, _| {
            caller.require(Right::Read).map(drop)
        });
    /// See [`Right::Write`].
    pub const WRITE: endpoint::Right<Self> =
        Self::right("library: write or nodeAdmin", |caller, _| {
            caller.require(Right::Write).map(drop)
        });
    /// See [`Right::Admin`].
    pub const ADMIN: endpoint::Right<Self> =
        Self::right("library: admin or nodeAdmin", |caller, _| {
            caller.require(Right::Admin).map(drop)
        });
    /// See [`Self::require_record_all`].
    pub const RECORD_ALL: endpoint::Right<Self> =
        Self::right("roomRecord for all rooms", |caller, _| caller.require_record_all());

    /// A right of the library's routes, as [`endpoint::Right::new`] makes others.
    #[must_use]
    pub const fn right(
        needs: &'static str,
        check: fn(&Self, &Parts) -> Result<(), Error>,
    ) -> endpoint::Right<Self> {
        endpoint::Right::new(needs, check).with_query(Self::QUERY)
    }

    fn new(context: &MediaContext, caller: Caller, parts: &Parts) -> Result<Self, Error> {
        let claim = caller.token.other.get("library").unwrap_or(&Value::Null);
        let claimed: Option<Right> =
            json::read(claim).map_err(|error| invalid(error.within("the token's library")))?;
        let right = caller.require_node_admin().map_or(claimed, |()| Some(Right::Admin));
        Ok(Self { scope: chosen_scope(context, &caller, parts)?, right, bearer: caller })
    }

    /// The API key of its token. In another application's library, the scope has that one's key.
    #[must_use]
    pub fn key(&self) -> &str {
        &self.bearer.key
    }

    /// The URL by which it reaches `path` in the library of this request, for `Location`.
    #[must_use]
    pub fn location(&self, path: &str) -> String {
        let chosen = self.scope.application().filter(|_| self.bearer.application.is_none());
        chosen.map_or_else(|| path.to_owned(), |name| format!("{path}?{APPLICATION}={name}"))
    }

    /// Its token.
    #[must_use]
    pub const fn bearer(&self) -> &Caller {
        &self.bearer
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
        Self::new(&context, cluster_http::rest::admit(&context.api, parts)?, parts)
    }
}

/// The library of the caller's key, or that of the application which the query names.
///
/// An operator works there as the application would, so that a task or an orchestration that it
/// leaves behind reaches no bucket of the cluster.
fn chosen_scope(context: &MediaContext, caller: &Caller, parts: &Parts) -> Result<Scope, Error> {
    let query = query_of(parts.uri.query(), &[APPLICATION])?;
    let Some((_, name)) = query.first() else { return Ok(context.scope(&caller.key)) };

    // The token of a lower role has only the grants of its route, and so lacks `nodeAdmin`.
    if caller.application.is_none() && !LowerRole::is_of(parts) {
        caller.require_node_admin()?;
    }
    let state = context.log.state();
    let application = caller.named_application(&state.applications, name)?;
    if application.administration.state.is_final() {
        return Err(Error::field(APPLICATION, "it was deleted, and its library with it"));
    }

    Ok(match caller.application {
        Some(_) => context.scope(&caller.key),
        None => context.scope_of_application(&application.name),
    })
}

/// The refusal of a request with a wrong field.
#[must_use]
pub fn invalid(error: FieldError) -> Error {
    Error::field(&error.field, error.cause)
}
