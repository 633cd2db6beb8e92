//! Diagnostics for token issuers: finds the invalid claim in a correctly signed token.

use serde_json::{Map, Value};

use super::{AuthError, Token};

/// Longest name of a claim that is repeated in a message.
const NAME_BYTES_MAX: usize = 64;

/// The first claim that does not fit.
pub(super) fn find(claims: &Value) -> Option<AuthError> {
    claims.as_object()?.iter().find_map(|(name, value)| first_invalid(name, value))
}

fn first_invalid(name: &str, value: &Value) -> Option<AuthError> {
    let fits = |value: Value| {
        let claims = Map::from_iter([(name.to_owned(), value)]);
        serde_json::from_value::<Token>(Value::Object(claims)).is_ok()
    };
    if fits(value.clone()) {
        return None;
    }
    let fields = value.as_object().filter(|_| fits(Value::Object(Map::new())));
    let inner = fields.into_iter().flatten().find(|(field, value)| {
        !fits(Value::Object(Map::from_iter([((*field).clone(), (*value).clone())])))
    });
    let (path, value) = match inner {
        Some((field, value)) => (format!("{name}.{field}"), value),
        None => (name.to_owned(), value),
    };
    let end = path.floor_char_boundary(NAME_BYTES_MAX);
    let path = path.get(..end).unwrap_or_default();
    Some(AuthError::Claim(format!("{path} cannot be {}", kind_of(value))))
}

const fn kind_of(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "true or false",
        Value::Number(_) => "a number",
        Value::String(_) => "text",
        Value::Array(_) => "a list like this",
        Value::Object(_) => "an object",
    }
}
