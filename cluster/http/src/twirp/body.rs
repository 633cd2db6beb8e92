//! Twirp body encodings: protobuf, and ProtoJSON with camelCase or snake_case names.

use axum::{
    http::{HeaderMap, HeaderValue, header},
    response::{IntoResponse, Response},
};
use prost::Message;
use serde::{Serialize, de::DeserializeOwned};

use super::{
    error::TwirpError,
    spelling::{Shape, complete},
};

/// What clients made from the schema send with every call.
const TWIRP_VERSION: &str = "twirp-version";

/// How a body is written. The answer is written like the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// protojson.
    Json,
    /// The same for clients made from the schema, some of which refuse a field in two spellings.
    GeneratedJson,
    /// Binary protobuf.
    Protobuf,
}

impl Form {
    /// The form a request names, parameters such as a character set ignored.
    ///
    /// # Errors
    /// `bad_route` for any other media type, as the API's protocol has it.
    pub fn of(headers: &HeaderMap) -> Result<Self, TwirpError> {
        let kind = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let essence = kind.unwrap_or_default().split(';').next().unwrap_or_default().trim();
        if essence.eq_ignore_ascii_case("application/json") {
            let is_generated = headers.contains_key(TWIRP_VERSION);
            Ok(if is_generated { Self::GeneratedJson } else { Self::Json })
        } else if essence.eq_ignore_ascii_case("application/protobuf") {
            Ok(Self::Protobuf)
        } else {
            Err(TwirpError::bad_route(
                "the content type must be application/json or application/protobuf",
            ))
        }
    }

    /// Reads a message.
    ///
    /// # Errors
    /// `malformed`, saying where the body fails.
    pub fn read<M: Message + Default + DeserializeOwned>(
        self,
        body: &[u8],
    ) -> Result<M, TwirpError> {
        match self {
            Self::Json | Self::GeneratedJson => serde_json::from_slice(body)
                .map_err(|error| TwirpError::malformed(&error.to_string())),
            Self::Protobuf => {
                M::decode(body).map_err(|error| TwirpError::malformed(&error.to_string()))
            }
        }
    }

    /// Writes a message as a whole answer.
    ///
    /// # Errors
    /// `internal`, when the message has no JSON form.
    pub fn write<M: Message + Serialize>(self, message: &M) -> Result<Response, TwirpError> {
        self.write_as(Shape::Other, message)
    }

    /// As [`Self::write`], for a message that is also read without a schema.
    ///
    /// # Errors
    /// `internal`, when the message has no JSON form.
    pub fn write_as<M: Message + Serialize>(
        self,
        shape: Shape,
        message: &M,
    ) -> Result<Response, TwirpError> {
        match self {
            Self::Protobuf => Ok(response("application/protobuf", message.encode_to_vec())),
            Self::Json | Self::GeneratedJson => {
                self.write_json(shape, serde_json::to_value(message))
            }
        }
    }

    fn write_json(
        self,
        shape: Shape,
        answer: serde_json::Result<serde_json::Value>,
    ) -> Result<Response, TwirpError> {
        let mut answer = answer.map_err(|error| {
            // No finding: only a bug can cause it, and the request fails.
            tracing::error!(%error, "could not encode a response as JSON");
            TwirpError::internal()
        })?;
        if self == Self::Json {
            complete(&mut answer, shape);
        }
        Ok(response("application/json", answer.to_string().into_bytes()))
    }
}

fn response(kind: &'static str, body: Vec<u8>) -> Response {
    ([(header::CONTENT_TYPE, HeaderValue::from_static(kind))], body).into_response()
}
