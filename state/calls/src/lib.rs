//! The replicated domains of calls.
//!
//! `state-machine` says what a domain is, and `state-registry` lists them all. This crate has no
//! I/O, clock or randomness.
#![no_std]
extern crate alloc;

pub mod admissions;
pub mod agents;
pub mod board;
pub mod call_history;
pub mod data_blobs;
pub mod notes;
pub mod owned_rooms;
pub mod shares;
