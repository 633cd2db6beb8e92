//! Reads the merged values into the configuration's structs. Its errors name the key, show a right
//! value, and quote no wrong one, which may be a secret.
//!
//! No section may use `#[serde(flatten)]`: serde would read it from a copy of its own, and an error
//! would name the section instead of the key.

use std::{fmt, iter::Enumerate, slice};

use serde::de::{
    self, DeserializeOwned, DeserializeSeed, Deserializer, Expected, IntoDeserializer as _,
    MapAccess, SeqAccess, Unexpected, Visitor,
};
use serde_json::{Map, Value, map};

use super::{unknown_keys::nearest, values::Quantity};

/// A value that its key does not take. It is boxed because every key of every section has code
/// that passes it on.
#[derive(Debug, thiserror::Error)]
#[error("{} {}", self.key(), self.complaint())]
pub(super) struct WrongValue(Box<Fault>);

#[derive(Debug)]
struct Fault {
    /// Names and indexes, the innermost first.
    path: Vec<Step>,
    cause: Cause,
}

#[derive(Debug)]
enum Step {
    Name(String),
    Index(usize),
}

#[derive(Debug)]
enum Cause {
    /// What serde says that the field's type expects.
    Expected(String),
    /// The rest of a sentence that begins with the key.
    Complaint(String),
}

pub(super) fn read<T: DeserializeOwned>(root: &Value) -> Result<T, WrongValue> {
    T::deserialize(ValueReader(root))
}

impl WrongValue {
    /// Such as `sms.carriers[0].rate`.
    pub(super) fn key(&self) -> String {
        let steps = self.0.path.iter().rev().map(|step| match step {
            Step::Name(name) => format!(".{name}"),
            Step::Index(index) => format!("[{index}]"),
        });
        steps.collect::<String>().trim_start_matches('.').to_owned()
    }

    /// The rest of a sentence that begins with the key.
    pub(super) fn complaint(&self) -> String {
        let name = self.0.path.iter().find_map(|step| match step {
            Step::Name(name) => Some(name.as_str()),
            Step::Index(_) => None,
        });
        let name = name.unwrap_or_default();
        let expected = match &self.0.cause {
            Cause::Expected(expected) => expected,
            Cause::Complaint(complaint) => return complaint.clone(),
        };

        let number = |most: &str| match Quantity::of(name) {
            Some(quantity) => format!("{}{most}", quantity.description()),
            None => format!("a whole number such as 10{most}"),
        };
        let right = match expected.as_str() {
            "u8" => number(", at most 255"),
            "u16" => number(", at most 65535"),
            "a nonzero u16" => number(", from 1 to 65535: the node cannot do without it"),
            "u32" => number(", at most 4294967295"),
            "u64" | "usize" | "i32" | "i64" => number(""),
            "f32" | "f64" => "a number such as 0.5".to_owned(),
            "a boolean" => "true or false".to_owned(),
            "a string" if matches!(self.0.path.last(), Some(Step::Name(first)) if first == "keys") => {
                "a secret in quotes; a setting belongs above the first section".to_owned()
            }
            "a string" | "path string" => format!("a text in quotes, as in {name} = \"text\""),
            "a sequence" => format!("a list, as in {name} = [\"one\", \"two\"]"),
            "IP address" if name == "node_ips" => {
                format!("{}; a name belongs in domain", Quantity::IpAddress.description())
            }
            "IP address" => Quantity::IpAddress.description(),
            "socket address" => "an address with a port, such as \"192.0.2.11:7882\"".to_owned(),
            table if table == "a map" || table.starts_with("struct ") => {
                "a section, with a key and its value on each line".to_owned()
            }
            other => other.to_owned(),
        };
        format!("must be {right}")
    }

    fn new(cause: Cause) -> Self {
        Self(Box::new(Fault { path: Vec::new(), cause }))
    }

    fn within(mut self, step: Step) -> Self {
        self.0.path.push(step);
        self
    }
}

impl de::Error for WrongValue {
    fn custom<T: fmt::Display>(message: T) -> Self {
        let message = message.to_string();
        let of_address = message.strip_prefix("invalid ").and_then(|it| it.strip_suffix(" syntax"));
        Self::new(match of_address {
            Some(address) => Cause::Expected(address.to_owned()),
            None if message.starts_with("must ") => Cause::Complaint(message),
            None => Cause::Complaint(format!("is wrong: {message}")),
        })
    }

    fn invalid_type(_found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        Self::new(Cause::Expected(expected.to_string()))
    }

    fn invalid_value(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        Self::invalid_type(found, expected)
    }

    fn unknown_variant(_found: &str, variants: &'static [&'static str]) -> Self {
        Self::new(Cause::Expected(one_of(variants)))
    }

    fn unknown_field(name: &str, known: &'static [&'static str]) -> Self {
        let hint = match nearest(name, known.iter().copied()) {
            Some(near) => format!("did you mean {near}?"),
            None => format!("its keys are {}", known.join(", ")),
        };
        Self::new(Cause::Complaint(format!("has the unknown key {name}; {hint}")))
    }

    fn missing_field(name: &'static str) -> Self {
        Self::new(Cause::Complaint(format!("lacks the key {name}")))
    }
}

fn one_of(variants: &[&str]) -> String {
    format!("one of \"{}\"", variants.join("\", \""))
}

#[derive(Clone, Copy)]
struct ValueReader<'a>(&'a Value);

impl<'de> Deserializer<'de> for ValueReader<'_> {
    type Error = WrongValue;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, WrongValue> {
        match self.0 {
            Value::Null => visitor.visit_unit(),
            Value::Bool(flag) => visitor.visit_bool(*flag),
            Value::String(text) => visitor.visit_str(text),
            Value::Number(number) => match (number.as_u64(), number.as_i64()) {
                (Some(whole), _) => visitor.visit_u64(whole),
                (None, Some(negative)) => visitor.visit_i64(negative),
                (None, None) => visitor.visit_f64(number.as_f64().unwrap_or(f64::NAN)),
            },
            Value::Array(items) => visitor.visit_seq(ListReader(items.iter().enumerate())),
            Value::Object(entries) => {
                visitor.visit_map(TableReader { entries: entries.iter(), current: None })
            }
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, WrongValue> {
        if self.0.is_null() { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    /// Serde would also fill a struct from a list, by position, which doubles each section's code.
    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        _fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, WrongValue> {
        let no_keys = Map::new();
        let entries = match self.0 {
            Value::Object(entries) => entries,
            Value::Array(items) if items.is_empty() => &no_keys,
            _ => return Err(de::Error::invalid_type(Unexpected::Other("a value"), &visitor)),
        };
        visitor.visit_map(TableReader { entries: entries.iter(), current: None })
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, WrongValue> {
        match self.0 {
            Value::String(name) => visitor.visit_enum(name.as_str().into_deserializer()),
            _ => Err(WrongValue::new(Cause::Expected(one_of(variants)))),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        visitor: V,
    ) -> Result<V::Value, WrongValue> {
        visitor.visit_newtype_struct(self)
    }

    serde::forward_to_deserialize_any! {
        bool u8 u16 u32 u64 i8 i16 i32 i64 f32 f64 char str string bytes byte_buf
        seq tuple tuple_struct map unit unit_struct identifier ignored_any
    }
}

struct TableReader<'a> {
    entries: map::Iter<'a>,
    /// The entry whose key was read, and whose value is next.
    current: Option<(&'a String, &'a Value)>,
}

impl<'de> MapAccess<'de> for TableReader<'_> {
    type Error = WrongValue;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, WrongValue> {
        self.current = self.entries.next();
        let Some((name, _)) = self.current else { return Ok(None) };
        seed.deserialize(name.as_str().into_deserializer()).map(Some)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(
        &mut self,
        seed: V,
    ) -> Result<V::Value, WrongValue> {
        let Some((name, value)) = self.current.take() else {
            return Err(de::Error::custom("a value was read before its key"));
        };
        seed.deserialize(ValueReader(value)).map_err(|error| error.within(Step::Name(name.clone())))
    }
}

struct ListReader<'a>(Enumerate<slice::Iter<'a, Value>>);

impl<'de> SeqAccess<'de> for ListReader<'_> {
    type Error = WrongValue;

    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, WrongValue> {
        let Some((index, value)) = self.0.next() else { return Ok(None) };
        let read = seed.deserialize(ValueReader(value));
        read.map(Some).map_err(|error| error.within(Step::Index(index)))
    }
}
