//! The fields of a request's body. These routes hand out rights, so a field that they do not know
//! is refused: a misspelt `grants` must not make a key with all of them.

use cluster_http::{Error, json};
use serde_json::{Map, Value};

/// A body whose names have been checked.
pub(super) struct Fields<'a>(&'a Map<String, Value>);

impl<'a> Fields<'a> {
    pub(super) fn of(body: &'a Map<String, Value>, known: &[&str]) -> Result<Self, Error> {
        match body.keys().find(|name| !known.contains(&name.as_str())) {
            Some(name) => {
                let cause = format!("there is no such field; known are {}", known.join(", "));
                Err(Error::field(&json::quoted(name), cause))
            }
            None => Ok(Self(body)),
        }
    }

    pub(super) fn text(&self, name: &str) -> Result<Option<&'a str>, Error> {
        self.read(name, "text", Value::as_str)
    }

    pub(super) fn flag(&self, name: &str) -> Result<Option<bool>, Error> {
        self.read(name, "true or false", Value::as_bool)
    }

    pub(super) fn number(&self, name: &str) -> Result<Option<u64>, Error> {
        self.read(name, "a whole number from 0", Value::as_u64)
    }

    pub(super) fn texts(&self, name: &str) -> Result<Option<Vec<String>>, Error> {
        self.read(name, "a list of texts", |value| {
            value.as_array()?.iter().map(|text| Some(text.as_str()?.trim().to_owned())).collect()
        })
    }

    pub(super) fn object(&self, name: &str) -> Result<Option<&'a Map<String, Value>>, Error> {
        self.read(name, "an object", Value::as_object)
    }

    /// `None`: the field is absent or null.
    fn read<T>(
        &self,
        name: &str,
        expected: &str,
        convert: fn(&'a Value) -> Option<T>,
    ) -> Result<Option<T>, Error> {
        let Some(value) = self.0.get(name).filter(|value| !value.is_null()) else {
            return Ok(None);
        };
        convert(value).map(Some).ok_or_else(|| Error::field(name, format!("it must be {expected}")))
    }
}
