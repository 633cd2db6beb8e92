//! JSON as clients really write it: byte-order marks, lone surrogates and misspelt keys, and how an
//! error repeats what it got.

use std::borrow::Cow;

use platform_auth::surrogates::replace_lone_surrogates;
use serde_json::Value;

/// Windows writes it before UTF-8.
const BYTE_ORDER_MARK: &[u8] = b"\xEF\xBB\xBF";
/// Longest text of a request that is repeated in an error, in letters.
const QUOTED_MAX: usize = 40;

/// Reads JSON.
///
/// # Errors
/// The input is not JSON.
pub fn parse(bytes: &[u8]) -> serde_json::Result<Value> {
    let bytes = bytes.strip_prefix(BYTE_ORDER_MARK).unwrap_or(bytes);
    serde_json::from_slice(bytes).or_else(|error| match replace_lone_surrogates(bytes) {
        Cow::Owned(mended) => serde_json::from_slice(&mended),
        Cow::Borrowed(_) => Err(error),
    })
}

/// Whether a key looks like a misspelt field. Words differ from others by a letter or two as well:
/// the shorter a name is, the less may be wrong with it.
pub fn is_typo(key: &str, field: &str) -> bool {
    let plain = |name: &str| name.replace(['_', '-'], "").to_ascii_lowercase();
    // Nothing longer is a typo, and comparing costs the product of both lengths.
    if is_own(key) || key.len() > field.len() + 4 {
        return false;
    }
    let (key, field) = (plain(key), plain(field));
    let most = match field.len() {
        0..=2 => 0,
        3..=7 => 1,
        _ => 2,
    };
    // `unblocked` for `unblock`.
    let forms = [Some(&*key), key.strip_suffix("ed")];
    forms.into_iter().flatten().any(|key| strsim::osa_distance(key, &field) <= most)
}

/// Whether a key is one that programs add for themselves, such as `_id`, `__typename` and `@type`.
pub fn is_own(key: &str) -> bool {
    !key.starts_with(|letter: char| letter.is_alphanumeric())
}

/// What a request holds, short enough to be repeated.
pub fn quoted(text: &str) -> String {
    match text.char_indices().nth(QUOTED_MAX) {
        Some((end, _)) => format!("{}..", text.split_at(end).0),
        None => text.to_owned(),
    }
}

/// What a value of JSON is.
pub const fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "true or false",
        Value::Number(_) => "a number",
        Value::String(_) => "text",
        Value::Array(_) => "a list",
        Value::Object(_) => "an object",
    }
}
