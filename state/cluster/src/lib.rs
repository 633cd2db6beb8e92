//! The replicated domains of the cluster itself.
//!
//! `state-machine` says what a domain is, and `state-registry` lists them all. This crate has no
//! I/O, clock or randomness.
//!
//! Codemap: [`joins`] join tokens and the ids of new nodes; [`certificates`] those from an ACME CA;
//! [`backups`] where backups were stored; [`objects`] all stored bytes, and which are lost;
//! [`operators`] their roles and sessions; [`audit_log`] who did what.
#![no_std]
extern crate alloc;

pub mod audit_log;
pub mod backups;
pub mod certificates;
pub mod joins;
pub mod objects;
pub mod operators;
