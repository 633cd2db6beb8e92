//! What the endpoints of streams share: checks, refusals and the form of schemas.

use std::net::IpAddr;

use axum::{
    extract::{FromRequest as _, Request},
    http::StatusCode,
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use cluster_http::Error;
use live_core::url_signing::{Network, is_name};
use proto::error::{ErrorCode, NodeError};
use schemars::Schema;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// Why a request about recorded files is refused. An error of a file has its own status.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub(crate) enum Refusal {
    Problem(#[from] Error),
    File(#[from] live_origin::Error),
}

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        match self {
            Self::Problem(error) => error.into_response(),
            Self::File(error) => error.into_response(),
        }
    }
}

/// Receives the body of a request, up to the gateway's limit.
pub(crate) async fn receive_body(request: Request) -> Result<Bytes, Error> {
    Bytes::from_request(request, &()).await.map_err(|rejection| {
        if rejection.status() == StatusCode::PAYLOAD_TOO_LARGE {
            ErrorCode::RequestTooLarge.into()
        } else {
            Error::Malformed("the body broke off")
        }
    })
}

/// Reads a body, whatever type it says it has: `curl -d` says that it is a form.
pub(crate) fn read_body<T: DeserializeOwned>(body: &[u8]) -> Result<T, Error> {
    let read = serde_json::from_slice(body);
    read.map_err(|error| NodeError::new(ErrorCode::MalformedRequest, error).into())
}

pub(crate) fn check_stream_name(stream: &str) -> Result<(), Error> {
    let wrong = Error::Malformed("a stream's name has 1 to 128 letters, digits, _, - and .");
    is_name(stream).then_some(()).ok_or(wrong)
}

/// The subscriber that has an address. An IPv6 one may also be written as its network, as bans
/// show it.
pub(crate) fn subscriber(text: &str) -> Result<Network, Error> {
    let network = text.strip_suffix("/64").filter(|address| address.contains(':'));
    let address = network.unwrap_or(text).parse::<IpAddr>();
    address.map(Network::of_subscriber).map_err(|_| Error::field("address", "is no IP address"))
}

/// The refusal of a name that the client has chosen.
pub(crate) fn unknown(name: &str, cause: &str) -> Error {
    Error::field(&name.chars().take(64).collect::<String>(), cause)
}

/// Gives the schema of a struct the form that generated clients know: no field is required, and
/// none is null.
pub(crate) fn optional_fields(schema: &mut Schema) {
    schema.remove("required");
    let Some(Value::Object(fields)) = schema.get_mut("properties") else { return };
    for kinds in fields.values_mut().filter_map(|field| field.get_mut("type")) {
        // That of an `Option` is a list of its own type and null.
        if let Some(kind) = kinds.get(0).cloned() {
            *kinds = kind;
        }
    }
}

#[cfg(test)]
mod tests {
    use schemars::{JsonSchema, schema_for};
    use serde::Serialize;
    use serde_json::json;

    use super::optional_fields;

    #[test]
    fn a_schema_requires_no_field_and_has_no_null() {
        #[derive(Serialize, JsonSchema)]
        #[schemars(transform = optional_fields)]
        struct Ban {
            stream: String,
            viewer: Option<String>,
        }

        let schema = schema_for!(Ban);
        let text = json!({ "type": "string" });
        assert_eq!(schema.get("required"), None);
        assert_eq!(schema.get("properties"), Some(&json!({ "stream": text, "viewer": text })));
    }
}
