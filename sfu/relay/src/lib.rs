//! RTP between the media threads of two nodes.
//!
//! A [`Link`] joins one shard of each node, over the UDP sockets that clients use. The receiving
//! node keeps an [`Import`] for each track, whose [`TrackRequest`]s travel over the mesh. The
//! sending node keeps [`Exports`], sends the demanded encodings, and reports in a [`Status`] which
//! others it could send. Both repeat themselves, so any single message may be lost.
//!
//! The crate is pure: time is handed in, and datagrams are written into the caller's buffer.
//!
//! Invariants: nothing changes before a datagram is authenticated; none is accepted twice; every
//! queue has a named maximum; sending allocates nothing in steady state, and receiving only the
//! content that subscribers share.
//!
//! Codemap: `link` the entry point; `envelope` header and encryption, `media` and `message` the
//! bodies, `request` what the mesh carries, `reader` their parser; `receiver` replay window and
//! reports; `sender` pacing and retransmission; `estimator` bandwidth; `exports` demand and
//! shedding; `import` the demanding side; `path` address selection; `stats` counters;
//! `data_track` packets of data tracks, which need no demand and take what media leaves of a link.

mod data_track;
mod envelope;
mod estimator;
mod exports;
mod import;
mod link;
mod media;
mod message;
mod path;
mod reader;
mod receiver;
mod request;
mod sender;
mod stats;

pub use envelope::{Endpoint, Refusal, Secret, Transmit, VERSION, VERSION_MIN, is_relay, link_id};
pub use exports::{Change, Exports, Priority};
pub use import::Import;
pub use link::{Link, Received};
pub use media::{Alias, KeyframePart, RelayedPacket};
pub use message::Status;
pub use request::{RequestKind, TrackRequest};
pub use stats::LinkStats;

#[cfg(test)]
mod tests;
