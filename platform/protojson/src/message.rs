//! Request bodies as messages of the schema.

use axum::{extract::Request, http::request::Parts};
use platform_http::{Error, rest::object};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use crate::{
    normalise::{self, Transport},
    pb,
};

/// The body of an unauthenticated request, as a message of the schema: `name`.
///
/// # Errors
/// The body is missing, too large, or not that message.
pub async fn message<T: DeserializeOwned>(
    request: Request,
    name: &str,
) -> Result<(Parts, T), Error> {
    let (parts, fields, bytes) = object(request).await?;
    Ok((parts, read(name, fields, &bytes)?))
}

/// A message of the schema, from a body that must not be missing.
///
/// # Errors
/// The body is missing, or not that message.
pub fn read<T: DeserializeOwned>(
    name: &str,
    fields: Map<String, Value>,
    bytes: &[u8],
) -> Result<T, Error> {
    if bytes.is_empty() {
        return Err(Error::Malformed("the body is missing"));
    }
    parse(name, fields)
}

/// A message of the schema.
///
/// # Errors
/// A field has the wrong type, or looks misspelt.
pub fn parse<T: DeserializeOwned>(name: &str, fields: Map<String, Value>) -> Result<T, Error> {
    normalise::read(name, fields, Transport::Rest).map_err(Error::Field)
}

/// A message of the schema that changes `present`: a field that is absent or null stays.
///
/// # Errors
/// As [`parse`].
pub fn parse_over<T: pb::Json + DeserializeOwned>(
    present: &T,
    fields: Map<String, Value>,
) -> Result<T, Error> {
    normalise::typed(normalised_over(T::NAME, present.to_bytes(), fields)?).map_err(Error::Field)
}

/// The fields of the message `name`, in the form that its type takes.
pub(crate) fn normalised(
    name: &str,
    mut fields: Map<String, Value>,
) -> Result<Map<String, Value>, Error> {
    normalise::normalise_fields(name, &mut fields, Transport::Rest).map_err(Error::Field)?;
    Ok(fields)
}

/// The same, laid over those of an encoded message.
pub(crate) fn normalised_over(
    name: &str,
    present: serde_json::Result<Vec<u8>>,
    fields: Map<String, Value>,
) -> Result<Map<String, Value>, Error> {
    // First alone, because a misspelt key is noticed only while its field is absent.
    let fields = normalised(name, fields)?;
    let present = present.and_then(|json| serde_json::from_slice(&json));
    let mut whole: Map<String, Value> = present.map_err(|_| Error::Internal)?;
    whole.extend(fields);
    Ok(whole)
}
