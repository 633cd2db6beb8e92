//! A message as the body of a typed endpoint.

use axum::response::{IntoResponse, Response};
use serde_json::{Map, Value};

use crate::{
    Error,
    endpoint::{Content, JsonBody, JsonChange, RequestBody, ResponseBody},
    protojson::{
        message::{normalised, normalised_over},
        pb,
    },
    rest::respond,
};

/// The message `T` as the body of a request or a response.
///
/// It goes through [`pb::Json`], whose code is compiled once with the schema, and not through
/// serde's traits, whose code every crate would compile again.
#[derive(Debug)]
pub struct ProtoJson<T>(pub T);

impl<T: pb::Json + 'static> RequestBody for ProtoJson<T> {
    const CONTENT: Content = Content::Message(T::NAME);
}

impl<T: pb::Json + 'static> JsonBody for ProtoJson<T> {
    type Value = T;

    fn read(fields: &Map<String, Value>) -> Result<T, Error> {
        T::from_value(normalised(T::shape(), fields.clone())?.into()).map_err(unreadable)
    }
}

impl<T: pb::Json + 'static> JsonChange for ProtoJson<T> {
    fn read_over(present: &T, fields: &Map<String, Value>) -> Result<T, Error> {
        let whole = normalised_over(T::shape(), present.to_bytes(), fields.clone())?;
        T::from_value(whole.into()).map_err(unreadable)
    }
}

impl<T: pb::Json + 'static> ResponseBody for ProtoJson<T> {
    const CONTENT: Content = Content::Message(T::NAME);
}

impl<T: pb::Json> IntoResponse for ProtoJson<T> {
    fn into_response(self) -> Response {
        respond_with(self.0.to_bytes())
    }
}

fn unreadable(error: serde_json::Error) -> Error {
    Error::field("", error)
}

fn respond_with(json: serde_json::Result<Vec<u8>>) -> Response {
    respond(json.map(Into::into).map_err(|_| Error::Internal))
}
