//! AMF0 values (Adobe AMF0 specification), as RTMP commands and FLV metadata carry them.
//!
//! Parsing is bounded: [`DEPTH_MAX`] nesting levels, [`VALUES_MAX`] values in total; strings are
//! never longer than the input.

mod read;
mod write;

pub use read::{AmfError, read_all};
pub use write::write_all;

#[cfg(test)]
mod tests;

/// Values inside each other that are read. The deepest of a real command is 3.
pub const DEPTH_MAX: usize = 16;
/// Values that are read from one message. Real metadata has 20 to 40.
pub const VALUES_MAX: usize = 4_096;

/// A value.
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    /// A number.
    Number(f64),
    /// True or false.
    Bool(bool),
    /// A text; what is not UTF-8 in it was replaced.
    Text(String),
    /// Named values, in order.
    Object(Vec<(String, Self)>),
    /// The same as an "ECMA array": how metadata is sent.
    Map(Vec<(String, Self)>),
    /// Values in order.
    List(Vec<Self>),
    /// Milliseconds since 1970.
    Date(f64),
    /// AMF0 `null`.
    Null,
    /// AMF0 `undefined`; also stands for types that are unused in practice.
    Undefined,
}

impl Value {
    /// The text, if it is one.
    #[must_use]
    pub const fn as_text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text.as_str()),
            _ => None,
        }
    }

    /// The number, if it is one.
    #[must_use]
    pub const fn as_number(&self) -> Option<f64> {
        match self {
            Self::Number(number) => Some(*number),
            _ => None,
        }
    }

    /// The value of this name, if this is an object or map that has one.
    #[must_use]
    pub fn field(&self, name: &str) -> Option<&Self> {
        match self {
            Self::Object(fields) | Self::Map(fields) => {
                fields.iter().find(|(key, _)| key == name).map(|(_, value)| value)
            }
            _ => None,
        }
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl From<f64> for Value {
    fn from(number: f64) -> Self {
        Self::Number(number)
    }
}

impl From<u32> for Value {
    fn from(number: u32) -> Self {
        Self::Number(number.into())
    }
}

impl From<bool> for Value {
    fn from(bool: bool) -> Self {
        Self::Bool(bool)
    }
}

/// Named values as fields of an object or map.
pub fn fields<const N: usize>(fields: [(&str, Value); N]) -> Vec<(String, Value)> {
    fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}
