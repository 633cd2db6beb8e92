//! Messages of the protobuf schema as JSON, read as leniently as clients write them.
//!
//! It is apart from `platform-http`, so that a change of the schema recompiles only the services
//! whose bodies it describes.
//!
//! Codemap: [`pb`] the messages; [`message`] reads them from requests; [`normalise`] mends lenient
//! JSON and names what is wrong with it.

pub mod message;
pub mod normalise;

/// Types generated from the schema.
pub use im_schema as pb;
