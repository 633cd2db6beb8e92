//! The right that a route needs.

use axum::{extract::MatchedPath, http::request::Parts};
use percent_encoding::percent_decode_str;

use crate::Error;

/// What a caller of the type `C` needs for a route: a text for the document, and its check.
#[derive(Debug)]
pub struct Right<C> {
    pub(super) spec: RightSpec,
    pub(super) check: fn(&C, &Parts) -> Result<(), Error>,
}

/// A [`Right`] as the OpenAPI document describes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RightSpec {
    /// Whether a request without a token is refused.
    pub needs_token: bool,
    /// What is checked before the handler runs. It completes "Needs ..".
    pub before_handler: Option<&'static str>,
    /// What the handler checks, in the same form.
    pub in_handler: Option<&'static str>,
    /// The query parameters that the caller's extractor reads, each with its description.
    pub query: &'static [(&'static str, &'static str)],
}

impl RightSpec {
    /// That of a route which anybody may call.
    pub(super) const PUBLIC: Self =
        Self { needs_token: false, before_handler: None, in_handler: None, query: &[] };
}

impl<C> Right<C> {
    /// A right that the caller and the head of the request decide. `needs` completes "Needs ..".
    #[must_use]
    pub const fn new(needs: &'static str, check: fn(&C, &Parts) -> Result<(), Error>) -> Self {
        let spec =
            RightSpec { needs_token: true, before_handler: Some(needs), ..RightSpec::PUBLIC };
        Self { spec, check }
    }

    /// Names the rest of a right that depends on the body or on stored rows. The handler must check
    /// it.
    #[must_use]
    pub const fn and_in_handler(mut self, needs: &'static str) -> Self {
        self.spec.in_handler = Some(needs);
        self
    }

    /// Documents the query parameters that the caller's extractor reads on every route, each with
    /// its description.
    #[must_use]
    pub const fn with_query(mut self, query: &'static [(&'static str, &'static str)]) -> Self {
        self.spec.query = query;
        self
    }

    /// Says that callers prove this right without a token, as with a key or a signed URL.
    #[must_use]
    pub const fn without_token(mut self) -> Self {
        self.spec.needs_token = false;
        self
    }
}

// Deriving these would demand them of `C`.
impl<C> Clone for Right<C> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<C> Copy for Right<C> {}

/// The decoded segment of the path that stands for `{name}` in its route, for the check of a right.
///
/// # Errors
/// The segment is not UTF-8, or the route has no such parameter, so that nobody has the right.
pub fn path_parameter(parts: &Parts, name: &str) -> Result<String, Error> {
    let route = parts.extensions.get::<MatchedPath>().ok_or(Error::Internal)?.as_str();
    let is_wanted = |segment: &str| {
        segment.strip_prefix('{').and_then(|rest| rest.strip_suffix('}')) == Some(name)
    };
    let position = route.split('/').position(is_wanted).ok_or(Error::Internal)?;
    let segment = parts.uri.path().split('/').nth(position).ok_or(Error::Internal)?;

    let decoded = percent_decode_str(segment).decode_utf8();
    decoded.map(String::from).map_err(|_| Error::Malformed("the path has invalid percent-encoding"))
}
