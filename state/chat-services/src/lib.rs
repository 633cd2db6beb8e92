//! The replicated domains of chat's services.
//!
//! `state-machine` says what a domain is, and `state-registry` lists them all. This crate has no
//! I/O, clock or randomness.
#![no_std]
extern crate alloc;
#[cfg(test)]
extern crate std;

pub mod audience;
pub mod chat_invitations;
pub mod envelopes;
pub mod erasures;
pub mod exports;
pub mod gifts;
pub mod oidc_bindings;
pub mod push;
pub mod reports;
pub mod sms;
