//! Messages of the chat socket and of chat's REST API: protobuf types with ProtoJSON, generated
//! from `proto/schema/stoa/im/v1`.
//!
//! It completes the package `stoa.im.v1`, of which `proto-schema` generates the bodies of the other
//! products. Those are exported here too, and the constants describe the whole package.
//!
//! Codemap: `custom` the data of custom messages; [`nesting`] the bound on nested batches.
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

pub use proto_schema::*;

include!(concat!(env!("OUT_DIR"), "/stoa.im.v1.rs"));
include!(concat!(env!("OUT_DIR"), "/stoa.im.v1.serde.rs"));
include!(concat!(env!("OUT_DIR"), "/json.rs"));

/// JSON schemas of every message and enumeration of the package, by name, as a JSON object.
pub const JSON_SCHEMAS: &str = include_str!(concat!(env!("OUT_DIR"), "/schemas.json"));

/// The `.proto` files of the package: the path by which they import each other, and the text.
pub const PROTO_FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/sources.rs"));

/// The fields of every message, for callers that know a message only by its name.
pub static SHAPES: shape::Shapes = shape::Shapes::new(JSON_SCHEMAS);
