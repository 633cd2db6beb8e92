//! Removes from JSON what differs between two nodes that have done the same.

use serde_json::Value;

const MASK: &str = "#";
/// Their texts are random, or cursors. The ids of reports and events count for the whole cluster.
const OPAQUE_FIELDS: &str = "accessToken cmid code epoch heads id next previous \
                             report request_id session streamKey stream_key url";
/// A live chat refreshes these counts by a timer of its own.
const TIMED_FIELDS: [&str; 3] = ["audience", "came", "went"];
/// Larger numbers are times.
const COUNT_MAX: u64 = 1_000_000_000;

/// Masks times, random ids and cursors. Lists are sorted, since some are ordered by random ids.
pub(super) fn masked(value: &Value) -> Value {
    match value {
        Value::Object(fields) => {
            let kept = fields.iter().filter(|(name, _)| !TIMED_FIELDS.contains(&name.as_str()));
            kept.map(|(name, field)| (name.clone(), masked_field(name, field))).collect()
        }
        Value::Array(items) => {
            let mut items: Vec<Value> = items.iter().map(masked).collect();
            items.sort_by_cached_key(Value::to_string);
            items.into()
        }
        Value::String(text) if text.starts_with("2026-") => MASK.into(),
        Value::String(text) => {
            text.split_inclusive(ends_word).map(masked_word).collect::<String>().into()
        }
        _ if value.as_u64() > Some(COUNT_MAX) => MASK.into(),
        _ => value.clone(),
    }
}

fn masked_field(name: &str, field: &Value) -> Value {
    let has_no_name = |text: &str| !text.contains("shop--") && !text.contains("blog--");
    let is_opaque = field.as_str().is_some_and(has_no_name)
        && OPAQUE_FIELDS.split(' ').any(|opaque| opaque == name);
    // A refresh token begins with its user.
    if is_opaque || name == "refreshToken" { MASK.into() } else { masked(field) }
}

/// Masks ids like `RM_…`, and long numbers, whether decimal or hexadecimal.
fn masked_word(word: &str) -> &str {
    let is_id = word.find('_') == Some(2) && word.starts_with(char::is_uppercase);
    let is_number = word.len() >= 10 && word.contains(char::is_numeric);
    if is_id || is_number { MASK } else { word }
}

fn ends_word(character: char) -> bool {
    !character.is_alphanumeric() && character != '_'
}
