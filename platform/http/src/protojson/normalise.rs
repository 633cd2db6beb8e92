//! Normalisation of lenient JSON for the generated types, with errors that name the field.
//!
//! `null` means absent, an integer may be a string or `1.0`, a string may be an integer, and keys
//! may use the schema's spelling (`ban_until`). The generated types reject unknown keys and enum
//! names, so most unknown keys are removed first: they come from a newer client, from the
//! application, or from a response that is sent back. A key is still rejected if it looks like a
//! misspelt field, or appears where an absent field has an effect.

use std::fmt;

use pbjson::private::BytesDeserialize;
use proto_schema::{
    Json,
    shape::{Fields, Kind, Shape},
};
use serde::{
    Deserialize as _,
    de::{DeserializeOwned, IntoDeserializer as _, value},
};
use serde_json::{Map, Value};

use crate::{
    error::FieldError,
    json::{is_own, is_typo, quoted, type_name},
};

/// Keys without a field in one object that are compared with every field; others are ignored.
const COMPARED_MAX: usize = 32;
/// Most ignored keys that are listed in a report.
const NAMED_MAX: usize = 8;
/// Messages that have an unintended, often permanent effect when none of these fields is given:
/// they lift a mute, remove a role, admit all users, or give an old message today's date. An
/// unknown key may have been meant for one of them.
const DECIDING: &[(&str, &[&str])] = &[
    ("ChannelCreate", &["private"]),
    ("ContactRules", &["friends", "messages", "invitations"]),
    ("ContactRulesSet", &["rules"]),
    ("EditOptions", &["mentions", "clearMentions", "mentionAll", "data"]),
    ("FriendAnswer", &["accept"]),
    ("FriendsImport", &["friends"]),
    ("GroupJoinAnswer", &["accept"]),
    ("GroupMute", &["until"]),
    ("GroupMuteAll", &["on"]),
    ("GroupRole", &["role"]),
    (
        "GroupRules",
        &[
            "join",
            "invite",
            "membersMax",
            "openHistory",
            "retentionMs",
            "membersEdit",
            "discoverable",
            "slowModeMs",
        ],
    ),
    ("GroupsImport", &["groups"]),
    ("Import", &["accounts"]),
    ("LiveRestrain", &["forMs"]),
    ("MembersImport", &["members"]),
    ("MessageImport", &["at"]),
    ("MessagesImport", &["messages"]),
    ("StateSet", &["disabled"]),
];

/// Messages that hold one thing of many. Where it is there, no other key was meant for it.
const ONE_OF: &[&str] = &["ClientFrame", "Content"];

/// Enumerations of which the socket takes an unknown name for the default, as it always did: it
/// does no harm there.
const HARMLESS: &[&str] = &["Platform", "Priority"];

/// Where a message comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Transport {
    /// The socket.
    Socket,
    /// The REST API, which refuses every unknown name of an enumeration.
    Rest,
}

/// Keys that were ignored because no field has them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IgnoredKeys(Vec<String>);

impl IgnoredKeys {
    fn add(&mut self, key: &str) {
        let key = quoted(key);
        if self.0.len() < NAMED_MAX && !self.0.contains(&key) {
            self.0.push(key);
        }
    }

    /// One of them.
    pub fn first(&self) -> Option<&str> {
        self.0.first().map(String::as_str)
    }
}

impl fmt::Display for IgnoredKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ignored, no such fields: {}", self.0.join(", "))
    }
}

/// Brings the fields of a message into the form that its type takes, and reports the ignored keys.
///
/// # Errors
/// The first [`FieldError`].
pub fn normalise_fields(
    message: Shape,
    fields: &mut Map<String, Value>,
    transport: Transport,
) -> Result<IgnoredKeys, FieldError> {
    let mut mender = Normaliser { transport, passed: IgnoredKeys::default() };
    mender.message(message, fields)?;
    Ok(mender.passed)
}

/// Reads a message.
///
/// # Errors
/// The first [`FieldError`].
pub fn read<T: Json + DeserializeOwned>(
    mut fields: Map<String, Value>,
    transport: Transport,
) -> Result<T, FieldError> {
    normalise_fields(T::shape(), &mut fields, transport)?;
    typed(fields)
}

/// What is said of a key that no field of a message has.
pub fn no_field(message: Shape, key: &str) -> FieldError {
    let known = message.fields().into_iter().flatten();
    let names: Vec<&str> = known.map(|(name, _)| name.as_str()).collect();
    let cause = format!("there is no such field; there are {}", names.join(", "));
    FieldError::new(quoted(key), cause)
}

/// Reads fields that were normalised.
///
/// # Errors
/// A [`FieldError`] where two fields exclude each other.
pub fn typed<T: DeserializeOwned>(fields: Map<String, Value>) -> Result<T, FieldError> {
    serde_json::from_value(Value::Object(fields)).map_err(FieldError::here)
}

/// The message of which a list consists.
pub fn rows_of(message: Shape, list: &str) -> Option<Shape> {
    match message.fields()?.get(list)? {
        Kind::List(of) => match of.as_ref() {
            Kind::Message(name) => Some(message.inner(name)),
            _ => None,
        },
        _ => None,
    }
}

/// Writes the keys of a message as JSON has them.
pub fn rename(message: Shape, fields: &mut Map<String, Value>) {
    let Some(known) = message.fields() else { return };
    let other = |key: &&String| !known.contains_key(*key) && known.contains_key(&camel(key));
    let others: Vec<String> = fields.keys().filter(other).cloned().collect();
    for key in others {
        let name = camel(&key);
        if let Some(value) = fields.remove(&key)
            && !fields.contains_key(&name)
        {
            fields.insert(name, value);
        }
    }
}

/// `ban_until` as `banUntil`.
fn camel(name: &str) -> String {
    let mut parts = name.split('_');
    let mut camel = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let mut letters = part.chars();
        camel.extend(letters.next().map(|letter| letter.to_ascii_uppercase()));
        camel.push_str(letters.as_str());
    }
    camel
}

/// A whole number, however it is written.
pub fn whole(value: &Value) -> Option<i128> {
    match value {
        Value::String(text) => text.parse().ok(),
        Value::Number(number) if number.is_f64() => {
            let float = number.as_f64().filter(|float| float.fract() == 0.0)?;
            format!("{float:.0}").parse().ok()
        }
        Value::Number(number) => number.to_string().parse().ok(),
        Value::Null | Value::Bool(_) | Value::Array(_) | Value::Object(_) => None,
    }
}

struct Normaliser {
    transport: Transport,
    passed: IgnoredKeys,
}

impl Normaliser {
    fn message(
        &mut self,
        message: Shape,
        fields: &mut Map<String, Value>,
    ) -> Result<(), FieldError> {
        let Some(known) = message.fields() else { return Ok(()) };
        fields.retain(|_, value| !value.is_null());
        rename(message, fields);
        let odd = |key: &&String| !known.contains_key(*key);
        let odd: Vec<String> = fields.keys().filter(odd).cloned().collect();
        for key in &odd {
            fields.remove(key);
            self.passed.add(key);
        }
        odd.iter().take(COMPARED_MAX).try_for_each(|key| check_odd(message, known, fields, key))?;

        // The schema has bytes there, but JSON has such data as it is.
        let has_text = message.name == "Custom" && fields.get("isText") == Some(&Value::Bool(true));
        for (key, value) in fields {
            let Some(kind) = known.get(key) else { continue };
            let kind = if has_text && *kind == Kind::Bytes { &Kind::Text } else { kind };
            self.value(message, kind, value).map_err(|fault| fault.within(key))?;
        }
        Ok(())
    }

    fn value(
        &mut self,
        within: Shape,
        kind: &'static Kind,
        value: &mut Value,
    ) -> Result<(), FieldError> {
        match (kind, &mut *value) {
            (Kind::Message(name), Value::Object(fields)) => {
                self.message(within.inner(name), fields)
            }
            (Kind::Map(of), Value::Object(entries)) => {
                entries.iter_mut().try_for_each(|(key, value)| {
                    self.value(within, of, value).map_err(|fault| fault.within(&quoted(key)))
                })
            }
            (Kind::List(of), Value::Array(items)) => {
                items.iter_mut().enumerate().try_for_each(|(index, item)| {
                    self.value(within, of, item)
                        .map_err(|fault| fault.within(&format!("[{index}]")))
                })
            }
            (Kind::Text, Value::String(_)) | (Kind::Flag, Value::Bool(_)) => Ok(()),
            (Kind::Text, Value::Number(number)) if !number.is_f64() => {
                *value = Value::String(number.to_string());
                Ok(())
            }
            (Kind::Bytes, Value::String(text)) => check_base64(text),
            (Kind::Number { least, most }, Value::String(_) | Value::Number(_)) => {
                let number = whole(value).filter(|number| (*least..=*most).contains(number));
                let number = number.ok_or_else(|| {
                    let given = quoted(&value.to_string());
                    FieldError::here(format!("{given} is not an integer from {least} to {most}"))
                })?;
                *value = Value::String(number.to_string());
                Ok(())
            }
            (Kind::Name { names, enumeration }, Value::String(name)) if !names.contains(name) => {
                if HARMLESS.contains(&enumeration.as_str()) && self.transport == Transport::Socket {
                    *value = Value::from(0);
                    return Ok(());
                }
                let name = quoted(name);
                Err(FieldError::here(format!("{name} is none of {}", names.join(", "))))
            }
            (Kind::Name { .. }, Value::String(_)) => Ok(()),
            (Kind::Name { names, .. }, Value::Number(number)) => {
                let place = number.as_u64().and_then(|number| usize::try_from(number).ok());
                if place.is_some_and(|place| place < names.len()) {
                    return Ok(());
                }
                Err(FieldError::here(format!("{number} is none of {}", names.join(", "))))
            }
            (kind, other) => Err(FieldError::here(format!(
                "{} is expected, not {}",
                kind.words(),
                type_name(other)
            ))),
        }
    }
}

/// Refuses a key without a field that may have been meant for one that is absent.
fn check_odd(
    message: Shape,
    known: &Fields,
    fields: &Map<String, Value>,
    key: &str,
) -> Result<(), FieldError> {
    let is_body = |field: &String| !["rid", "key", "asOf"].contains(&field.as_str());
    if ONE_OF.contains(&message.name) && fields.keys().any(is_body) {
        return Ok(());
    }
    let mut absent = known.keys().filter(|field| !fields.contains_key(*field));
    if let Some(meant) = absent.find(|field| is_typo(key, field)) {
        let cause = format!("there is no such field; did you mean {meant}?");
        return Err(FieldError::new(quoted(key), cause));
    }
    let deciding =
        DECIDING.iter().find(|(name, _)| *name == message.name).map(|(_, fields)| *fields);
    let acts = |deciding: &[&str]| !deciding.iter().any(|field| fields.contains_key(*field));
    if is_own(key) || !deciding.is_some_and(acts) {
        return Ok(());
    }
    Err(no_field(message, key))
}

fn check_base64(text: &str) -> Result<(), FieldError> {
    let read: Result<BytesDeserialize<Vec<u8>>, value::Error> =
        BytesDeserialize::deserialize(text.into_deserializer());
    read.map(|_| ()).map_err(|_| FieldError::here("this is not base64"))
}
