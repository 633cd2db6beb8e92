//! Reads the merged values into the configuration's structs, with the errors of `Figment::extract`.
//!
//! That function compiles the reader of every struct six times, for kinds of values that we do not
//! use, which makes six megabytes of a development build.

use std::{collections::btree_map, iter::Enumerate, slice};

use figment::{
    Error, Figment,
    value::{Dict, Value},
};
use serde::de::{
    DeserializeOwned, DeserializeSeed, Deserializer, IntoDeserializer as _, MapAccess, SeqAccess,
    Visitor, value::MapAccessDeserializer,
};

use super::files::redacted;

/// Reads all values. An error names the key and its source, and quotes no secret.
pub(super) fn extract<T: DeserializeOwned>(figment: &Figment) -> anyhow::Result<T> {
    // The empty path leads to the root.
    let root = figment.find_value("").map_err(redacted)?;
    T::deserialize(ValueReader { figment, value: &root }).map_err(redacted)
}

#[derive(Clone, Copy)]
struct ValueReader<'a> {
    figment: &'a Figment,
    value: &'a Value,
}

impl<'a> ValueReader<'a> {
    fn table(self, entries: &'a Dict) -> TableReader<'a> {
        TableReader { figment: self.figment, entries: entries.iter(), current: None }
    }

    fn array(self, items: &'a [Value]) -> ArrayReader<'a> {
        ArrayReader { figment: self.figment, items: items.iter().enumerate() }
    }

    /// Adds this value's key to the path of an error that arose within it.
    fn locate(self, key: &str, mut error: Error) -> Error {
        error.path.insert(0, key.to_owned());
        // A table has values from several sources, so the innermost value names the source.
        if error.metadata.is_none() {
            error.metadata = self.figment.get_metadata(self.value.tag()).cloned();
            error.profile = Some(self.figment.profile().clone());
        }
        error
    }
}

impl<'de> Deserializer<'de> for ValueReader<'_> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.value {
            Value::String(_, text) => visitor.visit_str(text),
            Value::Char(_, letter) => visitor.visit_char(*letter),
            Value::Bool(_, flag) => visitor.visit_bool(*flag),
            Value::Num(_, number) => number.deserialize_any(visitor),
            Value::Empty(_, empty) => empty.deserialize_any(visitor),
            Value::Dict(_, entries) => visitor.visit_map(self.table(entries)),
            Value::Array(_, items) => visitor.visit_seq(self.array(items)),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.value {
            Value::Empty(_, empty) => empty.deserialize_any(visitor),
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        match self.value {
            Value::Dict(_, entries) => {
                visitor.visit_enum(MapAccessDeserializer::new(self.table(entries)))
            }
            // The name or the number of a variant has nothing within it to locate.
            plain => plain.deserialize_enum(name, variants, visitor),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    serde::forward_to_deserialize_any! {
        bool u8 u16 u32 u64 i8 i16 i32 i64 f32 f64 char str string bytes byte_buf
        seq tuple tuple_struct map struct unit unit_struct identifier ignored_any
    }
}

struct TableReader<'a> {
    figment: &'a Figment,
    entries: btree_map::Iter<'a, String, Value>,
    /// The entry whose key was read, and whose value is next.
    current: Option<(&'a str, ValueReader<'a>)>,
}

impl<'de> MapAccess<'de> for TableReader<'_> {
    type Error = Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, Error> {
        let Some((key, value)) = self.entries.next() else { return Ok(None) };
        let reader = ValueReader { figment: self.figment, value };
        self.current = Some((key, reader));

        let read = seed.deserialize(key.as_str().into_deserializer());
        read.map(Some).map_err(|error| reader.locate(key, error))
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Error> {
        let Some((key, reader)) = self.current.take() else {
            return Err("a value was read before its key".into());
        };
        seed.deserialize(reader).map_err(|error| reader.locate(key, error))
    }
}

struct ArrayReader<'a> {
    figment: &'a Figment,
    items: Enumerate<slice::Iter<'a, Value>>,
}

impl<'de> SeqAccess<'de> for ArrayReader<'_> {
    type Error = Error;

    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, Error> {
        let Some((index, value)) = self.items.next() else { return Ok(None) };
        let reader = ValueReader { figment: self.figment, value };
        seed.deserialize(reader).map(Some).map_err(|error| reader.locate(&index.to_string(), error))
    }
}

#[cfg(test)]
mod tests {
    use std::net::IpAddr;

    use figment::providers::{Format as _, Serialized, Toml};
    use serde::Deserialize;

    use super::*;

    #[derive(Debug, Default, PartialEq, Deserialize)]
    #[serde(default)]
    struct Settings {
        port: u16,
        bind: Option<IpAddr>,
        mode: Option<Mode>,
        section: Option<Server>,
        servers: Vec<Server>,
    }

    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Server {
        name: String,
        weight: Option<f32>,
    }

    #[derive(Debug, PartialEq, Deserialize)]
    enum Mode {
        Off,
        Limited(u8),
    }

    #[test]
    fn values_and_errors_are_those_of_the_library() {
        for text in [
            "port = 80\nbind = '::1'\nmode = 'Off'\nsection.weight = 1\nservers = [{ name = 'b' }]",
            "port = 70000",
            "port = 'eighty'",
            "port = ",
            "bind = 'nowhere'",
            "mode = 0",
            "mode = 'On'",
            "mode = true",
            "mode.Limited = 3",
            "mode.Limited = -3",
            "section.name = 1.5",
            "section.nmae = 'b'",
            "servers = [{ name = 'b' }, { weight = 2 }]",
            "servers = [['b', 'heavy']]",
        ] {
            let defaults = Figment::from(Serialized::default("section.name", "a"));
            let figment = defaults.merge(Toml::string(text));

            let ours = extract::<Settings>(&figment).map_err(|error| error.to_string());
            let theirs = figment.extract().map_err(|error| redacted(error).to_string());
            assert_eq!(ours, theirs, "{text}");
        }
    }
}
