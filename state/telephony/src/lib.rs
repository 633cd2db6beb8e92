//! The replicated domains of the telephone: [`trunks`] with their dispatch rules, and
//! [`sip_calls`].
//!
//! `state-machine` says what a domain is, and `state-registry` lists them all. This crate has no
//! I/O, clock or randomness.
#![no_std]
extern crate alloc;

pub mod sip_calls;
pub mod trunks;
