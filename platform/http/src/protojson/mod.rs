//! Messages of the protobuf schema as JSON, read as leniently as clients write them.
//!
//! Codemap: [`pb`] the messages; [`ProtoJson`] one as the body of an endpoint; [`message`] reads
//! them from fields; [`normalise`] mends lenient JSON and names what is wrong with it; [`time`]
//! refuses a moment in the wrong unit.

mod body;
pub mod message;
pub mod normalise;
pub mod time;

/// The bodies of calls, streams and operators. Those of chat are in `proto-chat`.
pub use proto_schema as pb;

pub use self::body::ProtoJson;
