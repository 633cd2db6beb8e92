//! Invitations between chat users: to a call in a conversation, and by link into a group.

pub mod callers;
pub mod calls;
pub mod links;
#[cfg(test)]
pub(crate) mod tests;

use alloc::{boxed::Box, collections::BTreeMap, string::String, vec::Vec};
use core::any::Any;

use proto::{
    error::{ErrorCode, NodeError},
    im::{UserId, id::SessionId},
    level::Rule,
    room,
    store::View,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain, Growth, Tick, Transaction, application_sweep::Sweep, endings::Thing, restore::report,
};

use crate::{
    KeyedRequest,
    domain::{ChatChange, apply_once},
};

/// A change of a call or a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChatInvitationCommand {
    /// About a conversation's call.
    Call(calls::ChatCallCommand),
    /// About a group's link.
    Link(links::GroupLinkCommand),
    /// As `Call`, for a user who enters, and stays only while their login lasts.
    CallByLogin {
        /// Starts, answers or joins.
        command: calls::ChatCallCommand,
        user: UserId,
        /// The login; `None` with a token of the back end.
        login: Option<SessionId>,
    },
    /// Another command, unless this request has succeeded before.
    Once(KeyedRequest, Box<Self>),
}

/// The domain of calls and links.
pub struct ChatInvitations;

impl Domain for ChatInvitations {
    const TAG: u8 = 33;
    const TRACE_NAME: &'static str = "state::chat_invitations::ChatInvitations";
    type Command = ChatInvitationCommand;
    /// The call after the command, if it is about one.
    type Output = Option<calls::Call>;
    type Reject = NodeError;
    type Event = calls::ChatCallEvent;

    fn apply(
        tx: &mut Transaction<'_>,
        command: ChatInvitationCommand,
    ) -> Result<Self::Output, NodeError> {
        match command {
            ChatInvitationCommand::Call(command) => calls::apply(tx, command).map(Some),
            ChatInvitationCommand::Link(command) => links::apply(tx, command).map(|()| None),
            ChatInvitationCommand::CallByLogin { command, user, login } => {
                let call = calls::apply(tx, command)?;
                callers::note_login(tx, &call.conversation, &user, login);
                Ok(Some(call))
            }
            ChatInvitationCommand::Once(request, command) => apply_keyed(tx, &request, *command),
        }
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
        calls::follow_rooms(tx, events);
    }

    fn follow_chat(tx: &mut Transaction<'_>, change: &dyn Any) {
        let change = ChatChange::of(change);
        if tx.level.has(Rule::ChatCallRights) {
            callers::follow_chat(tx, &change.events);
        }
        links::follow_chat(tx, change);
    }

    fn shows_withdrawals(key: &[u8]) -> bool {
        links::is_link_row(key)
    }

    fn repeat_withdrawals(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
        report("links of groups that have ended are removed", links::remove_ended(tx, later))
    }

    fn follow_ending(tx: &mut Transaction<'_>, thing: &Thing) {
        if let Thing::GroupLink(group) = thing {
            links::remove(tx, group);
        }
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        calls::sweep(tx, sweep);
    }

    fn due(tick: &Tick<'_>) -> Vec<ChatInvitationCommand> {
        calls::due(tick).map(ChatInvitationCommand::Call).collect()
    }
}

impl Growth for ChatInvitationCommand {
    fn adds_data(&self) -> bool {
        match self {
            Self::Link(link) => link.code.is_some(),
            Self::Call(_) | Self::CallByLogin { .. } => false,
            Self::Once(_, command) => command.adds_data(),
        }
    }
}

fn apply_keyed(
    tx: &mut Transaction<'_>,
    request: &KeyedRequest,
    command: ChatInvitationCommand,
) -> Result<Option<calls::Call>, NodeError> {
    // Who enters a call gets a token for its room. So a repetition joins that same call again, with
    // the rights and the login that the user has now.
    if let ChatInvitationCommand::CallByLogin { user, login, .. } = &command
        && let Some(Some(first)) = request.first_output::<Option<calls::Call>>(tx)?
    {
        let present = calls::of_conversation(tx, &first.conversation);
        if present.is_none_or(|call| call.room != first.room) {
            return Err(NodeError::new(ErrorCode::NotFound, "the call has ended"));
        }

        let action = calls::ChatCallAction::Join(user.clone());
        let command = calls::ChatCallCommand { conversation: first.conversation, action };
        let join =
            ChatInvitationCommand::CallByLogin { command, user: user.clone(), login: *login };
        return ChatInvitations::apply(tx, join);
    }

    apply_once(tx, request, |tx| {
        // The names of other people's devices are not kept under this user's key.
        let call = ChatInvitations::apply(tx, command)?;
        Ok(call.map(|call| calls::Call { answers: BTreeMap::new(), ..call }))
    })
}
