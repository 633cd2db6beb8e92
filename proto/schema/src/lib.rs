//! REST bodies of calls, streams and operators: protobuf types with ProtoJSON, generated from
//! `stoa/im/v1`.
//!
//! That folder also has the files of chat, which belong to the same published package. `proto-chat`
//! generates those, so that a new field of chat does not recompile the users of this crate.
//!
//! Codemap: [`Json`] reads and writes a message; [`shape`] says what its fields hold;
//! `generate.rs`, beside the manifest, is the generator of both crates.
#![expect(
    clippy::allow_attributes_without_reason,
    clippy::use_self,
    clippy::useless_borrows_in_formatting,
    clippy::too_many_lines,
    unused_qualifications,
    reason = "generated"
)]

use serde::{Deserialize, Serialize};

mod json;
pub mod shape;

pub use self::json::Json;

include!(concat!(env!("OUT_DIR"), "/stoa.im.v1.rs"));
include!(concat!(env!("OUT_DIR"), "/stoa.im.v1.serde.rs"));
include!(concat!(env!("OUT_DIR"), "/json.rs"));

static SHAPES: shape::Shapes =
    shape::Shapes::new(include_str!(concat!(env!("OUT_DIR"), "/schemas.json")));

/// Success without a result: `{}`.
///
/// The schema declares it in `im.proto`, which this crate does not read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Done {}

impl_json!(SHAPES: Done);
