//! Messages of the chat socket and of the REST API: protobuf types with ProtoJSON, generated from
//! `stoa/im/v1`.
//!
//! They are a separate crate because a megabyte of generated code would otherwise be compiled with
//! every change of the gateway, and once more for its tests.
#![expect(
    clippy::allow_attributes_without_reason,
    clippy::large_enum_variant,
    clippy::use_self,
    clippy::useless_borrows_in_formatting,
    clippy::too_many_lines,
    unused_qualifications,
    reason = "generated"
)]

mod custom;
pub mod nesting;

include!(concat!(env!("OUT_DIR"), "/stoa.im.v1.rs"));
include!(concat!(env!("OUT_DIR"), "/stoa.im.v1.serde.rs"));

/// JSON schemas of every message and enumeration, by name, as a JSON object.
pub const JSON_SCHEMAS: &str = include_str!(concat!(env!("OUT_DIR"), "/schemas.json"));

/// The `.proto` files: the path by which they import each other, and the text.
pub const PROTO_FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/sources.rs"));

/// A message that is read from JSON and written as such.
pub trait Json: Sized {
    /// Its name in [`JSON_SCHEMAS`].
    const NAME: &'static str;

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

macro_rules! json {
    ($($name:ident),*) => {$(
        impl Json for $name {
            const NAME: &'static str = stringify!($name);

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

include!(concat!(env!("OUT_DIR"), "/json.rs"));
