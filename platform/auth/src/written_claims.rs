//! Claims as issuers write them, and their one form that [`Token`] reads.
//!
//! LiveKit's server reads a token with Go's `encoding/json`: names match in any letter case, null
//! is a type's zero, and a date may be in quotes. `roomConfig` follows ProtoJSON. Of a claim that
//! is written twice Go takes the last; here it never grants more than either.

use std::{fmt, marker::PhantomData};

use serde::{
    Deserialize, Deserializer,
    de::{MapAccess, Visitor},
};
use serde_json::{Map, Number, Value, map::Entry};

use super::{AuthError, Token, invalid_claim, key_grants::LIBRARY_CLAIM};

/// LiveKit's claims that mean something here. Stoa's own have one spelling.
const TOKEN_CLAIMS: &[&str] = &[
    "attributes",
    "exp",
    "iat",
    "iss",
    "jti",
    "kind",
    "metadata",
    "name",
    "nbf",
    "roomConfig",
    "sha256",
    "sub",
    "video",
];
/// The same within `video`.
const VIDEO_CLAIMS: &[&str] = &[
    "agent",
    "canPublish",
    "canPublishData",
    "canPublishSources",
    "canSubscribe",
    "canUpdateOwnMetadata",
    "destinationRoom",
    "hidden",
    "ingressAdmin",
    "recorder",
    "room",
    "roomAdmin",
    "roomCreate",
    "roomJoin",
    "roomList",
    "roomRecord",
];
/// The numbers of `roomConfig`, in both of ProtoJSON's spellings.
const ROOM_CONFIG_NUMBERS: &[&str] = &[
    "departureTimeout",
    "departure_timeout",
    "emptyTimeout",
    "empty_timeout",
    "maxParticipants",
    "max_participants",
    "maxPlayoutDelay",
    "max_playout_delay",
    "minPlayoutDelay",
    "min_playout_delay",
];

/// The payload of a token.
#[derive(Deserialize)]
pub(super) struct WrittenClaims(Members<WrittenClaim>);

#[derive(Deserialize)]
#[serde(untagged)]
enum WrittenClaim {
    Object(Members<Value>),
    Other(Value),
}

/// The members of an object in their order, repeated names included.
struct Members<T>(Vec<(String, T)>);

impl WrittenClaims {
    pub(super) fn into_token(self) -> Result<Token, AuthError> {
        let mut claims = Map::new();
        for (name, claim) in self.0.0 {
            let name = usual_name(name, TOKEN_CLAIMS);
            let value = match claim {
                WrittenClaim::Object(members) if name == "video" => video_grant(members)?,
                WrittenClaim::Object(Members(members)) => members.into_iter().collect(),
                WrittenClaim::Other(value) => value,
            };
            insert(&mut claims, name, value)?;
        }

        let claims = Value::Object(claims);
        Token::deserialize(&claims)
            .map_err(|_| invalid_claim::find(&claims).unwrap_or(AuthError::Malformed))
    }
}

fn video_grant(Members(members): Members<Value>) -> Result<Value, AuthError> {
    let mut grant = Map::new();
    for (name, value) in members {
        insert(&mut grant, usual_name(name, VIDEO_CLAIMS), value)?;
    }
    Ok(Value::Object(grant))
}

fn usual_name(written: String, known: &[&str]) -> String {
    let usual = known.iter().find(|usual| usual.eq_ignore_ascii_case(&written));
    usual.filter(|usual| **usual != written).map_or(written, |usual| (*usual).to_owned())
}

fn insert(
    claims: &mut Map<String, Value>,
    name: String,
    mut value: Value,
) -> Result<(), AuthError> {
    match (name.as_str(), &mut value) {
        ("exp" | "nbf" | "iat", date) => unquote_number(date),
        ("attributes", Value::Object(attributes)) => attributes.values_mut().for_each(null_to_text),
        ("canPublishSources", Value::Array(sources)) => sources.iter_mut().for_each(null_to_text),
        ("roomConfig", config) => mend_room_config(config),
        _ => {}
    }

    match claims.entry(name) {
        Entry::Vacant(entry) => {
            entry.insert(value);
        }
        Entry::Occupied(mut entry) => {
            let earlier = entry.get_mut().take();
            let lesser = lesser_claim(entry.key(), earlier, value)?;
            entry.insert(lesser);
        }
    }
    Ok(())
}

/// Of two values of one claim, that which grants no more than the other.
fn lesser_claim(name: &str, earlier: Value, later: Value) -> Result<Value, AuthError> {
    let is_known =
        TOKEN_CLAIMS.contains(&name) || VIDEO_CLAIMS.contains(&name) || name == LIBRARY_CLAIM;
    match (name, &earlier, &later) {
        _ if earlier == later => Ok(later),
        (_, Value::Bool(_), _) | (_, _, Value::Bool(_)) => Ok(Value::Bool(false)),
        (_, Value::Null, _) => Ok(later),
        (_, Value::String(_), Value::Null) => Ok(earlier),
        // The earlier time of issue is the one that a revocation reaches.
        ("exp" | "iat", Value::Number(_), Value::Number(_)) => {
            Ok(if earlier.as_f64() < later.as_f64() { earlier } else { later })
        }
        ("name" | "metadata" | "attributes", ..) => Ok(later),
        _ if !is_known => Ok(later),
        _ => Err(AuthError::Claim(format!("{name} is given twice, with different values"))),
    }
}

fn mend_room_config(config: &mut Value) {
    for name in ROOM_CONFIG_NUMBERS {
        if let Some(number) = config.get_mut(name) {
            unquote_number(number);
        }
    }
    mend_message(config);
}

/// In ProtoJSON a field that is null is absent, and a whole number may be written as `10.0`.
fn mend_message(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, field| !field.is_null());
            fields.values_mut().for_each(mend_message);
        }
        Value::Array(items) => items.iter_mut().for_each(mend_message),
        Value::Number(number) if number.is_f64() => {
            // A float is printed without a fraction if it has none.
            if let Some(whole) = number.as_f64().and_then(|float| float.to_string().parse().ok()) {
                *number = whole;
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

fn unquote_number(value: &mut Value) {
    if let Some(number) = value.as_str().and_then(|text| text.parse::<Number>().ok()) {
        *value = Value::Number(number);
    }
}

fn null_to_text(value: &mut Value) {
    if value.is_null() {
        *value = Value::String(String::new());
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Members<T> {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        input.deserialize_map(MembersVisitor(PhantomData))
    }
}

struct MembersVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for MembersVisitor<T> {
    type Value = Members<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<Members<T>, A::Error> {
        let mut members = Vec::new();
        while let Some(member) = object.next_entry()? {
            members.push(member);
        }
        Ok(Members(members))
    }
}
