//! Extractors for routers whose state provides a [`MediaContext`].

use std::collections::BTreeMap;

use axum::{
    extract::{FromRef, FromRequest, FromRequestParts, Request},
    http::request::Parts,
    response::Response,
};
use media_model::{FieldError, json};
use platform_http::{Caller, Error, LowerRole, endpoint};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;

use crate::{MediaContext, Scope, id, response};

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
}

impl LibraryCaller {
    /// Any valid token. Routes add [`endpoint::Right::and_in_handler`] to it.
    pub const TOKEN: endpoint::Right<Self> = endpoint::Right::new("a token", |_, _| Ok(()));
    /// See [`Right::Read`].
    pub const READ: endpoint::Right<Self> =
        endpoint::Right::new("library: read", |caller, _| caller.require(Right::Read).map(drop));
    /// See [`Right::Write`].
    pub const WRITE: endpoint::Right<Self> =
        endpoint::Right::new("library: write", |caller, _| caller.require(Right::Write).map(drop));
    /// See [`Right::Admin`].
    pub const ADMIN: endpoint::Right<Self> =
        endpoint::Right::new("library: admin", |caller, _| caller.require(Right::Admin).map(drop));

    fn new(context: &MediaContext, caller: &Caller) -> Result<Self, Error> {
        let claim = caller.token.other.get("library").unwrap_or(&Value::Null);
        let claimed: Option<Right> =
            json::read(claim).map_err(|error| invalid(error.within("the token's library")))?;
        let right = caller.require_node_admin().map_or(claimed, |()| Some(Right::Admin));
        Ok(Self { scope: context.scope(&caller.key), right })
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
}

/// For handlers that read the body themselves.
impl<S: Send + Sync> FromRequestParts<S> for LibraryCaller
where
    MediaContext: FromRef<S>,
{
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Error> {
        let context = MediaContext::from_ref(state);
        Self::new(&context, &platform_http::rest::admit(&context.api, parts)?)
    }
}

/// An authenticated JSON request. As an extractor it comes last, because it reads the body.
pub struct LibraryRequest {
    /// Who sent it.
    pub caller: LibraryCaller,
    /// Its head.
    pub parts: Parts,
    /// Its body, an object; empty if there is none.
    pub fields: Value,
}

impl LibraryRequest {
    /// The body.
    ///
    /// # Errors
    /// A wrong value or an unknown field is refused by name.
    pub fn body<T: DeserializeOwned>(&self) -> Result<T, Error> {
        json::read(&self.fields).map_err(invalid)
    }

    /// The body as a change of `present`. A field that it leaves out stays, and null resets one.
    ///
    /// # Errors
    /// As [`Self::body`].
    pub fn body_over<T: Serialize + DeserializeOwned>(&self, present: &T) -> Result<T, Error> {
        let mut whole = serde_json::to_value(present).map_err(|_| Error::Internal)?;
        if let Some(kept) = whole.as_object_mut() {
            kept.retain(|field, _| !self.has_field(field));
        }
        json::merge(&mut whole, &self.fields);
        json::read(&whole).map_err(invalid)
    }

    /// Whether the body names a field, in any spelling and with any value.
    #[must_use]
    pub fn has_field(&self, field: &str) -> bool {
        let mut names = self.fields.as_object().into_iter().flat_map(serde_json::Map::keys);
        names.any(|name| json::is_same_name(name, field))
    }

    /// Whether it comes from an operator who is no admin.
    #[must_use]
    pub fn is_of_lower_role(&self) -> bool {
        LowerRole::is_of(&self.parts)
    }

    /// 200 with a body that has URLs as somebody gave them. Those of inputs and callbacks may be
    /// signed, so a lower role sees only their hosts.
    #[must_use]
    pub fn answer_with_urls(&self, body: &impl Serialize) -> Response {
        if self.is_of_lower_role() {
            response::with_masked_urls(body)
        } else {
            response::json(body)
        }
    }

    /// The query parameters that are `known`.
    ///
    /// # Errors
    /// Another parameter looks misspelt.
    pub fn query(&self, known: &[&str]) -> Result<BTreeMap<String, String>, Error> {
        Ok(platform_http::rest::query_of(self.parts.uri.query(), known)?.into_iter().collect())
    }

    /// The id of what the request creates: with an `Idempotency-Key`, the same for the same key,
    /// path and body.
    ///
    /// # Errors
    /// The key is empty or too long.
    pub fn new_id(&self, prefix: &str) -> Result<String, Error> {
        let key =
            platform_http::rest::idempotency_key(&self.caller.scope.key, &self.parts.headers)?;
        let (path, body) = (self.parts.uri.path(), self.fields.to_string());
        let derive = |key: [u8; 32]| id::derived(prefix, &[&key, path.as_bytes(), body.as_bytes()]);
        Ok(key.map_or_else(|| id::random(prefix), derive))
    }
}

impl<S: Send + Sync> FromRequest<S> for LibraryRequest
where
    MediaContext: FromRef<S>,
{
    type Rejection = Error;

    async fn from_request(request: Request, state: &S) -> Result<Self, Error> {
        let (mut parts, fields, _) = platform_http::rest::object(request).await?;
        let caller = LibraryCaller::from_request_parts(&mut parts, state).await?;
        Ok(Self { caller, parts, fields: Value::Object(fields) })
    }
}

/// The refusal of a request with a wrong field.
#[must_use]
pub fn invalid(error: FieldError) -> Error {
    Error::field(&error.field, error.cause)
}
