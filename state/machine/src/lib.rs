//! The replicated state machine: one [`Domain`] for each capability, under one applied index.
//!
//! A domain states its commands, outputs and events, and applies a command within a
//! [`Transaction`]. This crate has no I/O, clock or randomness and does not know raft:
//! `platform-log` submits commands and delivers the results. docs/capabilities.md shows how to add
//! a domain.
//!
//! Codemap: `domain` the trait and the command encoding; `machine` dispatch by tag; `transaction`;
//! `table` typed rows; `snapshot` the state kept in memory; `growth` what a full disk refuses; then
//! one module for each domain.
#![no_std]
extern crate alloc;
#[cfg(test)]
extern crate std;

mod agent_model;
mod agent_table;
pub mod agents;
pub mod audience;
pub mod backups;
pub mod blobs;
pub mod board;
pub mod call_history;
pub mod callbacks;
pub mod certificates;
pub mod chat;
pub mod chat_invitations;
pub mod data_blobs;
mod domain;
mod door_model;
mod door_table;
pub mod doors;
pub mod egress;
pub mod envelopes;
pub mod erasures;
pub mod exports;
pub mod files;
pub mod forwarding;
pub mod gifts;
mod growth;
pub mod ingress;
pub mod jobs;
pub mod joins;
pub mod library;
pub mod links;
mod losses;
mod machine;
mod makers;
pub mod mixes;
pub mod notes;
pub mod objects;
pub mod operators;
pub mod outbox;
pub mod push;
pub mod recordings;
pub mod reports;
pub mod rooms;
pub mod shares;
pub mod sms;
mod snapshot;
mod standing_table;
pub mod standings;
pub mod stream_bans;
pub mod stream_cards;
pub mod stream_sessions;
pub mod stream_viewers;
mod table;
pub mod tasks;
#[cfg(test)]
mod tests;
pub mod trail;
mod transaction;

pub use state_rooms::RestoreError;

use self::machine::Registration;
pub use self::{
    domain::{Domain, Tick, Unreadable, encode},
    growth::Growth,
    machine::{Applied, Machine, due, rehearse},
    snapshot::State,
    table::{Table, key},
    transaction::{Events, Transaction},
};

/// Every domain, in the order in which they follow room events. The outbox comes first, so that the
/// webhook of a cause precedes those of its effects.
const DOMAINS: &[Registration] = &[
    Registration::of::<outbox::Outbox>(),
    Registration::of::<rooms::Rooms>(),
    Registration::of::<rooms::RoomTransactions>(),
    Registration::of::<chat::Chat>(),
    Registration::of::<egress::Egresses>(),
    Registration::of::<ingress::Ingresses>(),
    Registration::of::<jobs::Jobs>(),
    Registration::of::<notes::Notes>(),
    Registration::of::<certificates::Certificates>(),
    Registration::of::<joins::Joins>(),
    Registration::of::<callbacks::Callbacks>(),
    Registration::of::<push::Push>(),
    Registration::of::<files::Files>(),
    Registration::of::<sms::Sms>(),
    Registration::of::<blobs::Blobs>(),
    Registration::of::<objects::Objects>(),
    Registration::of::<library::Library>(),
    Registration::of::<recordings::Recordings>(),
    Registration::of::<tasks::Tasks>(),
    Registration::of::<links::Links>(),
    Registration::of::<mixes::Mixes>(),
    Registration::of::<agents::Agents>(),
    Registration::of::<data_blobs::DataBlobs>(),
    Registration::of::<board::Boards>(),
    Registration::of::<stream_sessions::StreamSessions>(),
    Registration::of::<stream_viewers::StreamViewers>(),
    Registration::of::<stream_bans::StreamBans>(),
    Registration::of::<stream_cards::StreamCards>(),
    Registration::of::<operators::Operators>(),
    Registration::of::<trail::Trail>(),
    Registration::of::<call_history::CallHistory>(),
    Registration::of::<doors::Doors>(),
    Registration::of::<chat_invitations::ChatInvitations>(),
    Registration::of::<reports::Reports>(),
    Registration::of::<gifts::Gifts>(),
    Registration::of::<envelopes::Envelopes>(),
    Registration::of::<backups::Backups>(),
    Registration::of::<shares::ParticipantEgresses>(),
    Registration::of::<shares::ParticipantIngresses>(),
    Registration::of::<exports::Exports>(),
    Registration::of::<erasures::Erasures>(),
];
