//! What waiting events keep of an erased person.

use alloc::{
    collections::BTreeSet,
    string::{String, ToString as _},
};

use proto::im::UserId;
use serde_json::{Map, Value};

/// The fields that name whose words an event may have.
const AUTHORS: [&str; 3] = ["user", "sender", "reporter"];
/// The fields whose texts are ids or Stoa's own words. So a new field goes unless it is named here.
const KEPT: &[&str] = &[
    "amount",
    "cmid",
    "conversation",
    "envelope",
    "error",
    "file",
    "group",
    "member",
    "outcome",
    "part",
    "peer",
    "provider",
    "reason",
    "report",
    "rest",
    "room",
    "seq",
    "users",
    "who",
];

/// The JSON object of an event without words, if it is about one of the `people`.
pub(super) fn without_words(fields: &str, people: &BTreeSet<UserId>) -> Option<String> {
    let mut fields: Map<String, Value> = serde_json::from_str(fields).ok()?;
    let mut authors = AUTHORS.iter().filter_map(|name| fields.get(*name)?.as_str());
    if !authors.any(|id| UserId::try_from(id).is_ok_and(|user| people.contains(&user))) {
        return None;
    }

    fields.retain(|name, value| {
        let is_id = AUTHORS.contains(&name.as_str()) || KEPT.contains(&name.as_str());
        is_id || value.is_boolean() || value.is_number()
    });
    Some(Value::Object(fields).to_string())
}
