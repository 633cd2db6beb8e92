//! Shared types: ids, units, time, media types, error codes, and the commands and events of rooms.
//!
//! This crate is not a protocol implementation: wire dialects live in `rooms-signal`, state
//! machines in `state-rooms`, packet decisions in `sfu-core`. It has no IO, clock, randomness or
//! threads, and no std.
//!
//! ```
//! use proto::id::{Identity, RoomName};
//! let room: RoomName = "standup".into();
//! let who = Identity::from("ada");
//! assert_eq!(format!("{room}/{who}"), "standup/ada");
//! ```
//!
//! Codemap: [`id`] identifiers; [`time`] log time and media time; [`mod@unit`] bit rates; [`media`]
//! RTP newtypes, kinds, codecs, layers; [`grant`] what a token allows; [`room`] the replicated
//! model, its commands, events and refusals; [`im`] the ids, accounts and refusals of chat;
//! [`egress`] rooms sent out as streams; [`ingress`] streams that come into rooms; [`store`]
//! ordered rows and their changes; [`recorded_file`] recordings and screenshots; [`lease`] leases
//! of jobs; [`level`] feature levels; [`cluster`] whose data something is; [`error`] stable codes;
//! [`backoff`] delays of retries; [`application`] who owns a name; [`link_keys`] what signs URLs;
//! [`folding`] how search compares texts; [`bits`] a reader for the headers of codecs; [`utc`]
//! dates as text.
#![no_std]
extern crate alloc;

pub mod application;
pub mod backoff;
pub mod bits;
pub mod cluster;
pub mod egress;
pub mod error;
pub mod folding;
pub mod grant;
pub mod id;
pub mod im;
pub mod ingress;
pub mod lease;
pub mod level;
pub mod link_keys;
pub mod media;
pub mod recorded_file;
pub mod room;
pub mod store;
pub mod time;
pub mod unit;
pub mod utc;
