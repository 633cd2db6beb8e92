//! The trait of messages that have a JSON form.

use crate::shape::Shape;

/// A message that is read from JSON and written as such.
pub trait Json: Sized {
    /// Its name in the schema, and in the OpenAPI document.
    const NAME: &'static str;

    /// Its fields.
    fn shape() -> Shape;

    /// Reads a whole text.
    ///
    /// # Errors
    /// It is no JSON, or not this message.
    fn from_bytes(json: &[u8]) -> serde_json::Result<Self>;

    /// Reads a value.
    ///
    /// # Errors
    /// The value is not this message.
    fn from_value(json: serde_json::Value) -> serde_json::Result<Self>;

    /// Writes a text.
    ///
    /// # Errors
    /// None that a message of this schema can cause.
    fn to_bytes(&self) -> serde_json::Result<Vec<u8>>;
}

/// Implements [`Json`] for messages whose fields are in the static `$shapes`.
///
/// This compiles their JSON in the crate that declares them. Generic code would be compiled again
/// wherever it is used.
#[macro_export]
macro_rules! impl_json {
    ($shapes:ident: $($name:ident),*) => {$(
        impl $crate::Json for $name {
            const NAME: &'static str = stringify!($name);

            fn shape() -> $crate::shape::Shape {
                $shapes.of(Self::NAME)
            }

            fn from_bytes(json: &[u8]) -> serde_json::Result<Self> {
                serde_json::from_slice(json)
            }

            fn from_value(json: serde_json::Value) -> serde_json::Result<Self> {
                serde_json::from_value(json)
            }

            fn to_bytes(&self) -> serde_json::Result<Vec<u8>> {
                serde_json::to_vec(self)
            }
        }
    )*};
}
