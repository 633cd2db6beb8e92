//! The replicated domains of live streams.
//!
//! `state-machine` says what a domain is, and `state-registry` lists them all. This crate has no
//! I/O, clock or randomness.
#![no_std]
extern crate alloc;
#[cfg(test)]
extern crate std;

pub mod forwarding;
pub mod links;
pub mod mixes;
pub mod recordings;
pub mod stream_bans;
pub mod stream_details;
pub mod stream_sessions;
pub mod stream_viewers;
