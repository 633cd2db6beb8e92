//! The replicated domains of the media library.
//!
//! `state-machine` says what a domain is, and `state-registry` lists them all. This crate has no
//! I/O, clock or randomness.
#![no_std]
extern crate alloc;

pub mod library;
pub mod tasks;
