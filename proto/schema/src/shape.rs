//! What the fields of messages hold, for code that reads JSON before it has a type.
//!
//! It is parsed from the JSON schemas of the OpenAPI document, so the two agree.

use std::{collections::BTreeMap, sync::OnceLock};

use serde_json::{Map, Value};

/// The fields of a message, by their names in JSON.
pub type Fields = BTreeMap<String, Kind>;

/// The messages of one crate. Their schemas are parsed at the first use.
#[derive(Debug)]
pub struct Shapes {
    json_schemas: &'static str,
    messages: OnceLock<BTreeMap<String, Fields>>,
}

/// One message, with the way to those that it contains.
#[derive(Clone, Copy, Debug)]
pub struct Shape {
    /// Its name in the schema.
    pub name: &'static str,
    all: &'static Shapes,
}

/// What a field holds.
#[derive(Debug, PartialEq, Eq)]
pub enum Kind {
    /// A string, or a floating-point number.
    Text,
    /// Bytes, in base64.
    Bytes,
    /// A boolean.
    Flag,
    /// An integer between two bounds, both included.
    Number { least: i128, most: i128 },
    /// One of the `names` of an enumeration.
    Name { enumeration: String, names: Vec<String> },
    /// The message of this name.
    Message(String),
    /// A list of these.
    List(Box<Self>),
    /// An object with these as its values.
    Map(Box<Self>),
}

impl Shapes {
    /// The messages in a JSON object of schemas.
    #[must_use]
    pub const fn new(json_schemas: &'static str) -> Self {
        Self { json_schemas, messages: OnceLock::new() }
    }

    /// The message of this name.
    #[must_use]
    pub const fn of(&'static self, name: &'static str) -> Shape {
        Shape { name, all: self }
    }

    fn parse(&self) -> BTreeMap<String, Fields> {
        let all: Map<String, Value> = serde_json::from_str(self.json_schemas).unwrap_or_default();
        let fields = |schema: &Value| {
            let properties = schema.get("properties")?.as_object()?.iter();
            Some(properties.map(|(name, of)| (name.clone(), Kind::of(&all, of))).collect())
        };
        all.iter().filter_map(|(name, schema)| Some((name.clone(), fields(schema)?))).collect()
    }
}

impl Shape {
    /// Its fields; `None` if the schema has no such message.
    #[must_use]
    pub fn fields(self) -> Option<&'static Fields> {
        self.all.messages.get_or_init(|| self.all.parse()).get(self.name)
    }

    /// The message that a [`Kind::Message`] among its fields names.
    #[must_use]
    pub const fn inner(self, name: &'static str) -> Self {
        self.all.of(name)
    }
}

impl Kind {
    /// How an error message names it.
    #[must_use]
    pub const fn words(&self) -> &'static str {
        match self {
            Self::Text => "text",
            Self::Bytes => "text in base64",
            Self::Flag => "true or false",
            Self::Number { .. } => "a whole number",
            Self::Name { .. } => "the name of an enumeration",
            Self::Message(_) | Self::Map(_) => "an object",
            Self::List(_) => "a list",
        }
    }

    fn of(all: &Map<String, Value>, schema: &Value) -> Self {
        let text = |name: &str| schema.get(name).and_then(Value::as_str);
        if let Some(name) = text("$ref").and_then(|path| path.rsplit('/').next()) {
            let names = all.get(name).and_then(|schema| schema.get("enum")?.as_array());
            let names = names.map(|names| names.iter().filter_map(Value::as_str));
            return names.map_or_else(
                || Self::Message(name.to_owned()),
                |names| Self::Name {
                    enumeration: name.to_owned(),
                    names: names.map(ToOwned::to_owned).collect(),
                },
            );
        }
        let inner = |name: &str| Box::new(Self::of(all, schema.get(name).unwrap_or(&Value::Null)));
        let bound = |name: &str| schema.get(name).and_then(Value::as_i64).map_or(0, i128::from);
        match (text("type"), text("pattern"), text("contentEncoding")) {
            (Some("boolean"), ..) => Self::Flag,
            (Some("array"), ..) => Self::List(inner("items")),
            (Some("object"), ..) => Self::Map(inner("additionalProperties")),
            (Some("integer"), ..) => {
                Self::Number { least: bound("minimum"), most: bound("maximum") }
            }
            (_, Some(pattern), _) if pattern.contains("-?") => {
                Self::Number { least: i64::MIN.into(), most: i64::MAX.into() }
            }
            (_, Some(_), _) => Self::Number { least: 0, most: u64::MAX.into() },
            (_, None, Some(_)) => Self::Bytes,
            (_, None, None) => Self::Text,
        }
    }
}
