//! Invitations between chat users: to a call in a conversation, and by link into a group.

pub mod callers;
pub mod calls;
pub mod links;
#[cfg(test)]
pub(crate) mod tests;

use alloc::vec::Vec;

use proto::{
    error::NodeError,
    im::{UserId, id::SessionId},
    level::Level,
    room,
};
use serde::{Deserialize, Serialize};

use crate::{Domain, Tick, Transaction, chat::ChatChange};

/// A change of a call or a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    /// About a conversation's call.
    Call(calls::Command),
    /// About a group's link.
    Link(links::Command),
    /// As `Call`, for a user who enters, and stays only while their login lasts.
    CallByLogin {
        /// Starts, answers or joins.
        command: calls::Command,
        /// The user.
        user: UserId,
        /// The login; `None` with a token of the back end.
        login: Option<SessionId>,
    },
}

/// The domain of calls and links.
pub struct ChatInvitations;

impl Domain for ChatInvitations {
    const TAG: u8 = 33;
    type Command = Command;
    /// The call after the command, if it is about one.
    type Output = Option<calls::Call>;
    type Reject = NodeError;
    type Event = calls::Event;

    fn level(command: &Command) -> Level {
        match command {
            Command::Call(_) | Command::Link(_) => Level::STORE,
            Command::CallByLogin { .. } => Level::RELEASE_0_4,
        }
    }

    fn apply(tx: &mut Transaction<'_>, command: Command) -> Result<Self::Output, NodeError> {
        match command {
            Command::Call(command) => calls::apply(tx, command).map(Some),
            Command::Link(command) => links::apply(tx, command).map(|()| None),
            Command::CallByLogin { command, user, login } => {
                let call = calls::apply(tx, command)?;
                callers::note_login(tx, &call.conversation, &user, login);
                Ok(Some(call))
            }
        }
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::Event]) {
        calls::follow_rooms(tx, events);
    }

    fn follow_chat(tx: &mut Transaction<'_>, change: &ChatChange<'_>) {
        if tx.level >= Level::RELEASE_0_4 {
            callers::follow_chat(tx, change.events);
        }
        links::follow_chat(tx, change);
    }

    fn due(tick: &Tick<'_>) -> Vec<Command> {
        calls::due(tick).map(Command::Call).collect()
    }
}
