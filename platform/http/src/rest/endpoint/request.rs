//! What a handler gets: a request whose caller has the route's right.

use std::{collections::BTreeMap, marker::PhantomData, net::IpAddr};

use axum::{
    Json,
    body::Body,
    extract::{FromRequestParts, Request},
    http::request::Parts,
};
use bytes::Bytes;
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde_json::{Map, Value};

use super::{Content, Endpoint, callers::RouteRateLimit};
use crate::{
    Error, LowerRole, client_address,
    rest::{object, query_of},
};

/// A request of the caller `C`, who has the route's right, with a body of the kind `B`.
pub struct ApiRequest<C, B = NoBody> {
    /// Who sent it.
    pub caller: C,
    /// Its head.
    pub parts: Parts,
    /// The body as a JSON object; empty if there is none, or if `B` leaves it unread.
    pub fields: Map<String, Value>,
    /// The same as text in which equal objects are equal; empty if there is no body.
    pub canonical: Bytes,
    /// The lock only makes the request `Sync`, so that a handler can lend it across an `await`.
    unread: Mutex<Body>,
    query_names: &'static [&'static str],
    kind: PhantomData<fn() -> B>,
}

/// The kind of a request's body.
pub trait RequestBody: 'static {
    /// What the document says of it.
    const CONTENT: Content;
    /// Whether it is read as a JSON object before the handler runs.
    const IS_JSON: bool = true;
}

/// A JSON body that becomes a Rust value.
pub trait JsonBody: RequestBody {
    /// That value.
    type Value;

    /// Reads it.
    ///
    /// # Errors
    /// A wrong field is refused by name.
    fn read(fields: &Map<String, Value>) -> Result<Self::Value, Error>;
}

/// A JSON body that can be laid over a value.
pub trait JsonChange: JsonBody {
    /// Reads it as a change of `present`: absent fields stay.
    ///
    /// # Errors
    /// As [`JsonBody::read`].
    fn read_over(present: &Self::Value, fields: &Map<String, Value>) -> Result<Self::Value, Error>;
}

/// The route takes no body. One that is sent all the same must be a JSON object.
#[derive(Debug)]
pub enum NoBody {}

/// The body is not looked at, unless the handler takes it.
#[derive(Debug)]
pub enum Unread {}

/// The body is a file, which the handler takes.
#[derive(Debug)]
pub enum Upload {}

impl RequestBody for NoBody {
    const CONTENT: Content = Content::None;
}

impl RequestBody for Unread {
    const CONTENT: Content = Content::None;
    const IS_JSON: bool = false;
}

impl RequestBody for Upload {
    const CONTENT: Content = Content::Bytes("application/octet-stream");
    const IS_JSON: bool = false;
}

/// `T` describes a body whose [`fields`](ApiRequest::fields) the handler reads itself.
impl<T: JsonSchema + 'static> RequestBody for Json<T> {
    const CONTENT: Content = Content::json::<T>();
}

impl<C, B> ApiRequest<C, B> {
    /// The query parameters that the route declares. Of a repeated one, the last counts.
    ///
    /// # Errors
    /// Another parameter looks misspelt.
    pub fn query(&self) -> Result<BTreeMap<String, String>, Error> {
        query_map(&self.parts, self.query_names)
    }

    /// The client's address.
    pub fn address(&self) -> IpAddr {
        client_address::address(&self.parts.extensions)
    }

    /// Whether it comes from an operator who is no admin.
    pub fn is_of_lower_role(&self) -> bool {
        LowerRole::is_of(&self.parts)
    }

    /// Takes a body that is [`Unread`] or an [`Upload`]. The handler limits its size.
    pub fn take_body(&mut self) -> Body {
        std::mem::take(self.unread.get_mut())
    }

    /// The head with a body that is [`Unread`] or an [`Upload`].
    pub fn into_http(self) -> Request {
        Request::from_parts(self.parts, self.unread.into_inner())
    }
}

impl<C, B: JsonBody> ApiRequest<C, B> {
    /// The body; a missing one is an empty object.
    ///
    /// # Errors
    /// A wrong field is refused by name.
    pub fn body(&self) -> Result<B::Value, Error> {
        B::read(&self.fields)
    }

    /// The body, which must not be missing.
    ///
    /// # Errors
    /// It is missing, or as [`Self::body`].
    pub fn required_body(&self) -> Result<B::Value, Error> {
        if self.canonical.is_empty() {
            return Err(Error::Malformed("the body is missing"));
        }
        self.body()
    }
}

impl<C, B: JsonChange> ApiRequest<C, B> {
    /// The body as a change of `present`: absent fields stay.
    ///
    /// # Errors
    /// As [`Self::body`].
    pub fn body_over(&self, present: &B::Value) -> Result<B::Value, Error> {
        B::read_over(present, &self.fields)
    }
}

impl<C> ApiRequest<C> {
    /// Reads the body, authenticates the caller and checks its right. It does not know the body's
    /// type, so that all routes of a service share one copy of it.
    pub(super) async fn admit<S>(
        endpoint: &Endpoint<C>,
        state: &S,
        request: Request,
        is_json: bool,
    ) -> Result<Self, Error>
    where
        C: FromRequestParts<S, Rejection = Error>,
    {
        let (mut parts, fields, canonical, unread) = read(request, is_json).await?;
        if let Some(limit) = endpoint.rate_limit {
            parts.extensions.insert(RouteRateLimit(limit));
        }
        if let Some(names) = endpoint.operation.names {
            parts.extensions.insert(names);
        }
        let caller = C::from_request_parts(&mut parts, state).await?;
        (endpoint.check)(&caller, &parts)?;

        let unread = Mutex::new(unread);
        let query_names = endpoint.operation.query;
        Ok(Self { caller, parts, fields, canonical, unread, query_names, kind: PhantomData })
    }

    pub(super) fn with_body_kind<B>(self) -> ApiRequest<C, B> {
        let Self { caller, parts, fields, canonical, unread, query_names, .. } = self;
        ApiRequest { caller, parts, fields, canonical, unread, query_names, kind: PhantomData }
    }
}

async fn read(
    request: Request,
    is_json: bool,
) -> Result<(Parts, Map<String, Value>, Bytes, Body), Error> {
    if is_json {
        let (parts, fields, canonical) = object(request).await?;
        return Ok((parts, fields, canonical, Body::empty()));
    }
    let (parts, body) = request.into_parts();
    Ok((parts, Map::new(), Bytes::new(), body))
}

fn query_map(parts: &Parts, names: &[&str]) -> Result<BTreeMap<String, String>, Error> {
    Ok(query_of(parts.uri.query(), names)?.into_iter().collect())
}
