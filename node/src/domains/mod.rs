//! The replicated state machine: rooms, egress, ingress and chat under one applied index.
//!
//! It only routes each command to its domain. `room_domains` holds all but chat, one row per
//! object.

mod room_domains;

use proto::{
    egress, im, ingress, room,
    store::{Batch, View},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

pub(crate) use self::room_domains::{DomainCommand, DomainOutput, RoomDomains};

/// A command in the log. Variants are append-only.
#[derive(Debug, Serialize, Deserialize)]
enum Entry {
    Room(room::Command),
    Chat(im::Command),
    Egress(egress::Command),
    Ingress(ingress::Command),
}

/// The bytes of a command about a room.
///
/// # Errors
/// The command cannot be written, which no command is.
pub(crate) fn room_entry(command: &room::Command) -> postcard::Result<Vec<u8>> {
    // Borrowed, so that the caller keeps its command; the layout is that of `Entry::Room`.
    postcard::to_stdvec(&(0_u8, command))
}

/// The bytes of a chat command.
///
/// # Errors
/// As [`room_entry`].
pub(crate) fn chat_entry(command: im::Command) -> postcard::Result<Vec<u8>> {
    // Most are shorter; a vector that grows is copied each time.
    postcard::to_extend(&Entry::Chat(command), Vec::with_capacity(512))
}

/// The bytes of a command about an egress.
///
/// # Errors
/// As [`room_entry`].
pub(crate) fn egress_entry(command: &egress::Command) -> postcard::Result<Vec<u8>> {
    // As above, for `Entry::Egress`.
    postcard::to_stdvec(&(2_u8, command))
}

/// The bytes of a command about an ingress.
///
/// # Errors
/// As [`room_entry`].
pub(crate) fn ingress_entry(command: &ingress::Command) -> postcard::Result<Vec<u8>> {
    // As above, for `Entry::Ingress`.
    postcard::to_stdvec(&(3_u8, command))
}

/// The result of an entry.
#[derive(Debug)]
pub(crate) enum Outcome {
    /// A room, egress or ingress command. The consumer applies it to its own copy.
    RoomDomains {
        /// How many such commands there were, this one included.
        count: u64,
        /// The command.
        command: DomainCommand,
    },
    /// The result of a chat command.
    Chat(Result<im::CommandOutput, im::Reject>),
    /// The entry was written by a newer version.
    UnknownCommand,
}

/// Everything that is replicated.
#[derive(Debug, Default)]
pub(crate) struct Domains {
    room_domains: RoomDomains,
}

impl Domains {
    fn apply_room_domains(
        &mut self,
        at: LogTime,
        command: DomainCommand,
        batch: &mut Batch,
    ) -> Outcome {
        // Consumers compute the output themselves; only the rows matter here.
        let became = self.room_domains.apply(at, &command);
        self.room_domains.write(&command, &became, batch);
        Outcome::RoomDomains { count: self.room_domains.position.count, command }
    }
}

impl cluster::StateMachine for Domains {
    type Outcome = Outcome;

    #[expect(clippy::panic, reason = "a replica whose rows are damaged must not go on")]
    fn restore(&mut self, view: &dyn View) {
        match RoomDomains::read(view) {
            Ok(room_domains) => *self = Self { room_domains },
            Err(error) => panic!("room state is corrupt: {error}"),
        }
    }

    fn apply(
        &mut self,
        view: &dyn View,
        at: LogTime,
        command: &[u8],
        batch: &mut Batch,
    ) -> Outcome {
        match postcard::from_bytes(command) {
            Ok(Entry::Room(command)) => {
                self.apply_room_domains(at, DomainCommand::Room(Box::new(command)), batch)
            }
            Ok(Entry::Egress(command)) => {
                self.apply_room_domains(at, DomainCommand::Egress(Box::new(command)), batch)
            }
            Ok(Entry::Ingress(command)) => {
                self.apply_room_domains(at, DomainCommand::Ingress(Box::new(command)), batch)
            }
            Ok(Entry::Chat(command)) => Outcome::Chat(::im::apply(view, at, &command, batch)),
            Err(_) => Outcome::UnknownCommand,
        }
    }
}

#[cfg(test)]
mod tests;
