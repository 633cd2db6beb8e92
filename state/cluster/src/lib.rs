//! The replicated domains of the cluster itself.
//!
//! `state-machine` says what a domain is, and `state-registry` lists them all. This crate has no
//! I/O, clock or randomness.
#![no_std]
extern crate alloc;

pub mod audit_log;
pub mod backups;
pub mod certificates;
pub mod joins;
pub mod objects;
pub mod operators;
