//! The rules of whole nodes and clusters, tested in one process on a paused clock.
//!
//! [`harness`] says how. Tests that need a browser, a public SDK, FFmpeg or a killed process are in
//! the repository's folder `tests`.

#![cfg(test)]

mod applications;
mod backups;
mod callbacks;
mod chat;
mod current_reads;
mod files;
mod findings;
mod harness;
mod library;
mod nesting;
mod openapi;
mod operators;
mod push;
mod refused_settings;
mod rights;
mod rooms;
mod sealed_values;
mod simulation;
mod sms;
mod streams;
mod updates;
mod upkeep;
