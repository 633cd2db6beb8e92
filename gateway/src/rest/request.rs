//! The extractor of the gateway's own REST endpoints.

use axum::{
    extract::{FromRequest, Request},
    http::request::Parts,
};
use bytes::Bytes;
use im_core::wire::pb;
use im_server::rest::message::{parse, parse_over};
use platform_http::{
    ApiState, Caller, Error,
    rest::{RateLimit, admit_within, object, per_identity},
};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use crate::GatewayState;

/// An authenticated request within its caller's rate limit. As an extractor it comes last, because
/// it reads the body. The handler checks the grants of `caller`.
pub(super) struct RestRequest {
    pub(super) caller: Caller,
    pub(super) parts: Parts,
    /// The body; empty if there is none.
    pub(super) fields: Map<String, Value>,
    /// The body as text in which equal objects are equal.
    pub(super) canonical: Bytes,
}

impl RestRequest {
    /// Reads a request of an endpoint that has a rate limit of its own.
    pub(super) async fn read(
        api: &ApiState,
        request: Request,
        limit: RateLimit,
    ) -> Result<Self, Error> {
        let (parts, fields, canonical) = object(request).await?;
        let caller = admit_within(api, &parts, limit)?;
        Ok(Self { caller, parts, fields, canonical })
    }

    /// The body as a message of the schema. A wrong type or a misspelt field is refused by name.
    pub(super) fn body<T: pb::Json + DeserializeOwned>(&self) -> Result<T, Error> {
        parse(T::NAME, self.fields.clone())
    }

    /// The body as a change of `present`: absent fields stay.
    pub(super) fn body_over<T: pb::Json + DeserializeOwned>(
        &self,
        present: &T,
    ) -> Result<T, Error> {
        parse_over(present, self.fields.clone())
    }
}

impl FromRequest<GatewayState> for RestRequest {
    type Rejection = Error;

    async fn from_request(request: Request, api: &GatewayState) -> Result<Self, Error> {
        Self::read(api, request, per_identity).await
    }
}
