//! JSON responses.

use axum::{
    http::{StatusCode, header},
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;

use crate::Error;

/// An answer in JSON, or a problem.
pub fn respond(answer: Result<Bytes, Error>) -> Response {
    match answer {
        Ok(json) => {
            let kind = [(header::CONTENT_TYPE, "application/json")];
            (StatusCode::OK, kind, json).into_response()
        }
        Err(error) => error.into_response(),
    }
}

/// A message as it stands.
///
/// # Errors
/// It cannot be written as JSON.
pub fn encode(message: &impl serde::Serialize) -> Result<Bytes, Error> {
    serde_json::to_vec(message).map(Bytes::from).map_err(|_| Error::Internal)
}
