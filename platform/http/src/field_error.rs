//! The error of one field of a request.

use std::fmt;

/// An invalid field and its path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldError {
    /// The field, such as `accounts[3].user`; empty for the whole.
    pub path: String,
    /// What is wrong with it.
    pub cause: String,
}

impl FieldError {
    /// A fault of the field at `place`.
    pub fn new(place: impl Into<String>, cause: impl fmt::Display) -> Self {
        Self { path: place.into(), cause: cause.to_string() }
    }

    /// A fault of the value that is being read.
    pub fn here(cause: impl fmt::Display) -> Self {
        Self::new("", cause)
    }

    /// The same, seen from the object or list around it.
    pub fn within(mut self, outer: &str) -> Self {
        let dot = if self.path.is_empty() || self.path.starts_with('[') { "" } else { "." };
        self.path = format!("{outer}{dot}{}", self.path);
        self
    }
}

impl fmt::Display for FieldError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.path.is_empty() {
            return f.write_str(&self.cause);
        }
        write!(f, "{}: {}", self.path, self.cause)
    }
}
