//! Request bodies as messages of the schema.

use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use crate::{
    Error,
    protojson::{
        normalise::{self, Transport},
        pb,
    },
};

/// A message of the schema that changes `present`: a field that is absent or null stays.
///
/// # Errors
/// A field has the wrong type, or looks misspelt.
pub fn parse_over<T: pb::Json + DeserializeOwned>(
    present: &T,
    fields: Map<String, Value>,
) -> Result<T, Error> {
    normalise::typed(normalised_over(T::shape(), present.to_bytes(), fields)?).map_err(Error::Field)
}

/// The fields of a message, in the form that its type takes.
pub(crate) fn normalised(
    message: pb::shape::Shape,
    mut fields: Map<String, Value>,
) -> Result<Map<String, Value>, Error> {
    normalise::normalise_fields(message, &mut fields, Transport::Rest).map_err(Error::Field)?;
    Ok(fields)
}

/// The same, laid over those of an encoded message.
pub(crate) fn normalised_over(
    message: pb::shape::Shape,
    present: serde_json::Result<Vec<u8>>,
    fields: Map<String, Value>,
) -> Result<Map<String, Value>, Error> {
    // First alone, because a misspelt key is noticed only while its field is absent.
    let fields = normalised(message, fields)?;
    let present = present.and_then(|json| serde_json::from_slice(&json));
    let mut whole: Map<String, Value> = present.map_err(|_| Error::Internal)?;
    whole.extend(fields);
    Ok(whole)
}
