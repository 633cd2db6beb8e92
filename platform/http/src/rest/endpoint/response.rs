//! What a handler returns.

use std::marker::PhantomData;

use axum::{
    Json,
    http::StatusCode,
    response::{IntoResponse, IntoResponseParts, NoContent, Response},
};
use schemars::JsonSchema;
use serde::Serialize;

use super::Content;

/// A successful response whose type says what its body is.
pub trait ResponseBody: IntoResponse + 'static {
    /// What the document says of it.
    const CONTENT: Content;
    /// Whether its status is 201.
    const CREATES: bool = false;
}

impl<T: Serialize + JsonSchema + 'static> ResponseBody for Json<T> {
    const CONTENT: Content = Content::json::<T>();
}

impl ResponseBody for NoContent {
    const CONTENT: Content = Content::None;
}

impl ResponseBody for StatusCode {
    const CONTENT: Content = Content::None;
}

/// What is no JSON. [`Endpoint::returns`](super::Endpoint::returns) names its media type.
impl ResponseBody for Response {
    const CONTENT: Content = Content::None;
}

/// The response `R` with the status 201.
#[derive(Debug)]
pub struct Created<R>(pub R);

impl<R: ResponseBody> ResponseBody for Created<R> {
    const CONTENT: Content = R::CONTENT;
    const CREATES: bool = true;
}

impl<R: IntoResponse> IntoResponse for Created<R> {
    fn into_response(self) -> Response {
        (StatusCode::CREATED, self.0.into_response()).into_response()
    }
}

/// The response `R` with headers, extensions or another status.
#[derive(Debug)]
pub struct Reply<R>(Response, PhantomData<fn() -> R>);

impl<R: ResponseBody> Reply<R> {
    /// The response as it is.
    pub fn new(body: R) -> Self {
        Self::encoded(body.into_response())
    }

    /// A response whose body is an `R` that is encoded already, such as a cached one. The compiler
    /// cannot check that.
    pub const fn encoded(response: Response) -> Self {
        Self(response, PhantomData)
    }

    /// Adds headers or extensions.
    #[must_use]
    pub fn with(self, parts: impl IntoResponseParts) -> Self {
        Self::encoded((parts, self.0).into_response())
    }

    /// Replaces the status.
    #[must_use]
    pub fn with_status(mut self, status: StatusCode) -> Self {
        *self.0.status_mut() = status;
        self
    }
}

impl<R: ResponseBody> ResponseBody for Reply<R> {
    const CONTENT: Content = R::CONTENT;
    const CREATES: bool = R::CREATES;
}

impl<R> IntoResponse for Reply<R> {
    fn into_response(self) -> Response {
        self.0
    }
}
