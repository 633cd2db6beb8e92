//! The typed endpoint: a route is declared once, and the reading of its requests, the check of its
//! right and its OpenAPI operation follow from that.
//!
//! An [`Endpoint`] names the method, the path, the right, the query and the errors. The types in
//! the handler's signature name the path's parameters, the request body and the response, so the
//! document cannot differ from them.
//!
//! ```ignore
//! const PIN: Endpoint<ApiCaller> =
//!     Endpoint::put("/v1/rooms/{room}/notes/{id}", ApiCaller::ROOM_ADMIN, "Pins a note.")
//!         .errors(&[ErrorCode::RoomNotFound]);
//!
//! async fn pin(
//!     State(api): State<ApiState>,
//!     PathParameters((room, id)): PathParameters<(RoomName, String)>,
//!     request: ApiRequest<ApiCaller, ProtoJson<pb::NoteSpec>>,
//! ) -> Result<ProtoJson<pb::Note>, Error> {
//!     let pb::NoteSpec { text } = request.body()?;
//!     ..
//! }
//!
//! Endpoints::default().serve(PIN, pin).with_state(api)
//! ```
//!
//! A request is refused for the first of these: its path, a body that is too large or no JSON
//! object, its token, its caller's rate limit, and the right. Only then does the handler run, so a
//! caller without the right learns nothing about the fields of the body.
//!
//! Codemap: [`Right`] and the caller [`Anonymous`]; [`ApiRequest`] with its
//! [`RequestBody`]; [`ResponseBody`]; [`OperationSpec`] and [`Content`] for the document;
//! [`Handler`] erases a handler's types; [`Endpoints`] are the routes of a service.

mod callers;
mod content;
mod endpoints;
mod handler;
mod request;
mod response;
mod right;
#[cfg(test)]
mod tests;

use axum::http::request::Parts;
use proto::error::ErrorCode;
use serde_json::{Map, Value};

pub use self::{
    callers::{Anonymous, RateLimit, RateLimitedCaller, RouteRateLimit},
    content::{Content, schema_generator},
    endpoints::{Endpoints, Schemas, UploadPath},
    handler::Handler,
    request::{ApiRequest, JsonBody, JsonChange, NoBody, RequestBody, Unread, Upload},
    response::{Created, Reply, ResponseBody},
    right::{Right, RightSpec, path_parameter},
};
pub use super::PathParameters;
use crate::Error;

/// Changes the OpenAPI operation that was made of a declaration.
pub type Amendment = fn(&OperationSpec, &mut Map<String, Value>);

/// The declaration of a route whose callers are a `C`.
///
/// A caller is an extractor that authenticates a request and applies its rate limit. Its type has
/// the rights that routes can ask for, as constants.
#[derive(Debug)]
pub struct Endpoint<C> {
    /// What the OpenAPI document says of it.
    pub operation: OperationSpec,
    check: fn(&C, &Parts) -> Result<(), Error>,
    rate_limit: Option<RateLimit>,
}

/// A method of a path, as the OpenAPI document describes it.
#[derive(Clone, Copy, Debug)]
pub struct OperationSpec {
    /// In capitals.
    pub method: &'static str,
    /// With its parameters in braces.
    pub path: &'static str,
    /// What it does. The document has the first sentence as `summary`, and the others in
    /// `description`.
    pub summary: &'static str,
    /// Who may call it.
    pub right: RightSpec,
    /// Where its requests have names; `None`: it is closed to applications.
    pub names: Option<Names>,
    /// The names of its query parameters.
    pub query: &'static [&'static str],
    /// Headers that every request must have, each with its only value.
    pub headers: &'static [(&'static str, &'static str)],
    /// Its own errors, beside those that any route has.
    pub errors: &'static [ErrorCode],
    /// The body of a request.
    pub request: Content,
    /// The body of a successful response.
    pub response: Content,
    /// Whether it answers 201.
    pub creates: bool,
    /// Whether the handler heeds an `Idempotency-Key`.
    pub is_idempotent_by_key: bool,
    /// See [`Endpoint::amend`].
    pub amendment: Option<Amendment>,
}

/// Where the requests of a route name rooms, streams, users and groups. A route that does not say
/// is closed to applications. It travels in the extensions of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Names {
    /// Only in the token: the route touches the caller's own room, account or library.
    InToken,
    /// Also in the path, as `{room}`, `{stream}`, `{user}`, `{group}` or `{conversation}`.
    InPath,
    /// Also in the query, the body or the answer, which the handler holds against the `Reach`.
    InHandler,
}

impl<C> Endpoint<C> {
    /// A route with a method in capitals. The summary leaves the right out, which the document
    /// states by itself.
    #[must_use]
    pub const fn new(
        method: &'static str,
        path: &'static str,
        right: Right<C>,
        summary: &'static str,
    ) -> Self {
        let operation = OperationSpec {
            method,
            path,
            summary,
            right: right.spec,
            names: None,
            query: &[],
            headers: &[],
            errors: &[],
            request: Content::None,
            response: Content::None,
            creates: false,
            is_idempotent_by_key: false,
            amendment: None,
        };
        Self { operation, check: right.check, rate_limit: None }
    }

    /// A route for `GET`, which also answers `HEAD`.
    #[must_use]
    pub const fn get(path: &'static str, right: Right<C>, summary: &'static str) -> Self {
        Self::new("GET", path, right, summary)
    }

    /// A route for `POST`.
    #[must_use]
    pub const fn post(path: &'static str, right: Right<C>, summary: &'static str) -> Self {
        Self::new("POST", path, right, summary)
    }

    /// A route for `PUT`.
    #[must_use]
    pub const fn put(path: &'static str, right: Right<C>, summary: &'static str) -> Self {
        Self::new("PUT", path, right, summary)
    }

    /// A route for `PATCH`.
    #[must_use]
    pub const fn patch(path: &'static str, right: Right<C>, summary: &'static str) -> Self {
        Self::new("PATCH", path, right, summary)
    }

    /// A route for `DELETE`.
    #[must_use]
    pub const fn delete(path: &'static str, right: Right<C>, summary: &'static str) -> Self {
        Self::new("DELETE", path, right, summary)
    }

    /// Opens the route to applications, as one with [`Names::InToken`].
    #[must_use]
    pub const fn names_in_token(mut self) -> Self {
        self.operation.names = Some(Names::InToken);
        self
    }

    /// Opens the route to applications, as one with [`Names::InPath`].
    #[must_use]
    pub const fn names_in_path(mut self) -> Self {
        self.operation.names = Some(Names::InPath);
        self
    }

    /// Opens the route to applications, as one with [`Names::InHandler`].
    #[must_use]
    pub const fn names_in_handler(mut self) -> Self {
        self.operation.names = Some(Names::InHandler);
        self
    }

    /// The query parameters, which [`ApiRequest::query`] reads.
    #[must_use]
    pub const fn query(mut self, names: &'static [&'static str]) -> Self {
        self.operation.query = names;
        self
    }

    /// The route's own errors. Those of tokens, rights, rate limits, malformed requests and the
    /// cluster are left out, since any route has them.
    #[must_use]
    pub const fn errors(mut self, codes: &'static [ErrorCode]) -> Self {
        self.operation.errors = codes;
        self
    }

    /// Headers that the handler demands, each with its only value.
    #[must_use]
    pub const fn headers(mut self, headers: &'static [(&'static str, &'static str)]) -> Self {
        self.operation.headers = headers;
        self
    }

    /// Says that the handler heeds an `Idempotency-Key`.
    #[must_use]
    pub const fn idempotency_key(mut self) -> Self {
        self.operation.is_idempotent_by_key = true;
        self
    }

    /// Describes a request body of which the handler's type says too little, such as an SDP offer.
    #[must_use]
    pub const fn accepts(mut self, content: Content) -> Self {
        self.operation.request = content;
        self
    }

    /// Describes a response of which the handler's type says too little, such as a playlist.
    #[must_use]
    pub const fn returns(mut self, content: Content) -> Self {
        self.operation.response = content;
        self
    }

    /// Adds to the OpenAPI operation what no other method can say.
    #[must_use]
    pub const fn amend(mut self, amendment: Amendment) -> Self {
        self.operation.amendment = Some(amendment);
        self
    }
}

impl<C: RateLimitedCaller> Endpoint<C> {
    /// Counts requests against this limit instead of the usual one.
    #[must_use]
    pub const fn rate_limit(mut self, limit: RateLimit) -> Self {
        self.rate_limit = Some(limit);
        self
    }
}

// Deriving these would demand them of `C`.
impl<C> Clone for Endpoint<C> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<C> Copy for Endpoint<C> {}
