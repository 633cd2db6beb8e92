//! The fields `noCallbacks` and `context`, which every change may have in its body or its query.

use cluster_http::{Error, rest::pairs};
use serde_json::{Map, Value};

use crate::review::ReviewOptions;

/// The longest `context`, in characters.
const CONTEXT_CHARS_MAX: usize = 1_000;

/// Takes them out of a request.
pub(super) fn take(
    fields: &mut Map<String, Value>,
    query: Option<&str>,
    is_backend: bool,
) -> Result<ReviewOptions, Error> {
    let query = pairs(query)?;
    let mut take = |names: &[&str]| {
        let in_body = names.iter().find_map(|name| fields.remove(*name));
        let in_query = query.iter().find(|(name, _)| names.contains(&name.as_str()));
        in_body.or_else(|| in_query.map(|(_, text)| text.as_str().into())).unwrap_or_default()
    };
    let is_skipped = flag(&take(&["noCallbacks", "no_callbacks"]))?;
    if is_skipped && !is_backend {
        return Err(Error::GrantMissing("imAdmin"));
    }
    // From users it is an unknown key, so that back ends can trust it.
    let context = if is_backend { context(take(&["context"]))? } else { String::new() };
    Ok(ReviewOptions { is_skipped, context, ..ReviewOptions::default() })
}

fn flag(value: &Value) -> Result<bool, Error> {
    match (value, value.as_str()) {
        (Value::Bool(true), _) | (_, Some("true")) => Ok(true),
        (Value::Bool(false) | Value::Null, _) | (_, Some("false")) => Ok(false),
        _ => Err(Error::field("noCallbacks", "this is neither true nor false")),
    }
}

fn context(value: Value) -> Result<String, Error> {
    let text = match value {
        Value::Null => String::new(),
        Value::String(text) => text,
        other => other.to_string(),
    };
    if text.chars().count() > CONTEXT_CHARS_MAX {
        return Err(Error::field(
            "context",
            format!("it is longer than {CONTEXT_CHARS_MAX} characters"),
        ));
    }
    Ok(text)
}
