//! The core of the replicated state machine, which has one [`Domain`] for each capability.
//!
//! A domain states its commands, outputs and events, and applies a command within a
//! [`Transaction`]. This crate has no I/O, clock or randomness and does not know raft:
//! `cluster-log` submits commands and delivers the results. docs/capabilities.md shows how to add
//! a domain.
//!
//! An edit here recompiles most of the program. So it has only the domains that those of several
//! parts call. The others are in the crates beside it, and `state-registry` lists them all.
//!
//! Codemap:
//! - The machine: `domain` the trait and the command encoding; `machine` dispatch by tag;
//!   `transaction`; `table` typed rows; `snapshot` the state kept in memory; `growth` what a full
//!   disk refuses; `restore` what an older backup takes from a later one; `field_length` and
//!   `dates` helpers; `testing` a replica for tests.
//! - The domains: `rooms`, `egress`, `ingress`, `jobs`, `outbox`, `blobs`, `usage`, `path_claims`,
//!   `endings` with the `withdrawals`, `api_keys`, and `applications` with their
//!   `application_limits`, `reservations` and `application_sweep`.
//! - Views of the state: `meeting` a main room with its breakout rooms and people; `hosting` its
//!   rules and hosts; `standings` whether a token still holds; `shown_room` a room as others see
//!   it.
//! - The other modules have rows and types, of these domains or of those elsewhere, which the state
//!   in memory or a second domain needs.
#![no_std]
extern crate alloc;
#[cfg(test)]
extern crate std;

pub mod admission_model;
pub mod admission_table;
pub mod agent_model;
pub mod agent_table;
pub mod api_key_table;
pub mod api_keys;
pub mod application_limits;
pub mod application_sweep;
pub mod application_table;
pub mod applications;
pub mod backup_table;
pub mod blobs;
pub mod callback_kind;
pub mod callback_table;
pub mod chat_files;
pub mod chat_table;
pub mod dates;
mod domain;
pub mod egress;
mod egress_empty_rooms;
mod egress_room_table;
pub mod endings;
pub mod erasure_table;
mod field_length;
mod growth;
pub mod hosting;
pub mod ingress;
pub mod ingress_sessions;
pub mod jobs;
pub mod losses;
mod machine;
pub mod makers;
pub mod meeting;
pub mod mix_room;
pub mod moved_participants;
pub mod operator_table;
pub mod outbox;
pub mod owned_room_table;
pub mod path_claims;
pub mod reservations;
pub mod restore;
pub mod rooms;
mod shown_room;
pub mod snapshot;
pub mod standing_table;
pub mod standings;
pub mod table;
pub mod testing;
mod transaction;
pub mod usage;
pub mod usage_table;
pub mod web_push;
pub mod withdrawal_table;
pub mod withdrawals;

pub use state_rooms::RestoreError;

pub use self::{
    domain::{Domain, Tick, Unreadable, encode},
    field_length::{check_length, check_size},
    growth::Growth,
    machine::{Applied, Machine, Registration, Registry, due, rehearse},
    snapshot::State,
    table::{Table, key},
    transaction::{Events, Transaction},
};

/// The domains of this crate, for its unit tests, which cannot link `state-registry`. A test in
/// which other domains must follow belongs to that crate.
#[cfg(test)]
const CORE_DOMAINS: Registry = &[
    Registration::of::<outbox::Outbox>(),
    Registration::of::<rooms::Rooms>(),
    Registration::of::<rooms::RoomTransactions>(),
    Registration::of::<egress::Egresses>(),
    Registration::of::<ingress::Ingresses>(),
    Registration::of::<jobs::Jobs>(),
    Registration::of::<blobs::Blobs>(),
];
