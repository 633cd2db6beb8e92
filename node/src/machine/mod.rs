//! The replicated state machine: rooms, egress, ingress and chat under one applied index.
//!
//! It only routes each command to its domain. `room_domains` holds all but chat, one row per
//! object.

mod venue;

use proto::{
    egress, im, ingress, room,
    store::{Batch, View},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

pub(crate) use self::venue::{Asked, Became, Venue};

/// A command in the log. Variants are append-only.
#[derive(Debug, Serialize, Deserialize)]
enum Entry {
    Room(room::Command),
    Chat(im::Command),
    Mix(egress::Command),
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
pub(crate) fn mix_entry(command: &egress::Command) -> postcard::Result<Vec<u8>> {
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
    Venue {
        /// How many such commands there were, this one included.
        count: u64,
        /// The command.
        asked: Asked,
    },
    /// The result of a chat command.
    Chat(Result<im::CommandOutput, im::Reject>),
    /// The entry was written by a newer version.
    Unreadable,
}

/// Everything that is replicated.
#[derive(Debug, Default)]
pub(crate) struct House {
    venue: Venue,
}

impl House {
    fn apply_venue(&mut self, at: LogTime, asked: Asked, batch: &mut Batch) -> Outcome {
        // Consumers compute the output themselves; only the rows matter here.
        let became = self.venue.apply(at, &asked);
        self.venue.write(&asked, &became, batch);
        Outcome::Venue { count: self.venue.position.count, asked }
    }
}

impl cluster::StateMachine for House {
    type Outcome = Outcome;

    #[expect(clippy::panic, reason = "a replica whose rows are damaged must not go on")]
    fn restore(&mut self, view: &dyn View) {
        match Venue::read(view) {
            Ok(venue) => *self = Self { venue },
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
            Ok(Entry::Room(command)) => self.apply_venue(at, Asked::Room(Box::new(command)), batch),
            Ok(Entry::Mix(command)) => self.apply_venue(at, Asked::Mix(Box::new(command)), batch),
            Ok(Entry::Ingress(command)) => {
                self.apply_venue(at, Asked::Ingress(Box::new(command)), batch)
            }
            Ok(Entry::Chat(command)) => Outcome::Chat(::im::apply(view, at, &command, batch)),
            Err(_) => Outcome::Unreadable,
        }
    }
}

#[cfg(test)]
mod tests;
