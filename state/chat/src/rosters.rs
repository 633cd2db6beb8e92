//! The import of a roster: a list of people with their groups, such as a school's.
//!
//! A roster needs many commands of chat, and marks its teachers as owners of rooms. This domain
//! applies all of them or none. It also remembers under which name each account and group was
//! listed, so that a later list finds them again after they were renamed.

use alloc::vec::Vec;
use core::any::Any;

use proto::{
    error::{ErrorCode, NodeError},
    im::{AccountState, GroupId, UserId},
    level::Rule,
    store::{Batch, Overlay, View},
};
use serde::{Deserialize, Serialize};
use state_calls::owned_rooms::{OwnedRoomCommand, OwnedRooms};
use state_machine::{Domain, Growth, Table, Transaction};

use crate::{
    ChatRows, NameDigest,
    domain::{Chat, ChatChange},
    model::{ChatCommand, ChatEvent, ChatReply, event::ImportResult},
};

/// Most groups of rosters that a later roster finds again.
pub const LISTED_GROUPS_MAX: usize = 20_000;

/// By group.
const LISTED_GROUPS: Table<(GroupId, NameDigest)> = Table::of::<Rosters>(0);

/// All that a roster changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RosterCommand {
    /// They make accounts and groups. Each row of an import among them must be new.
    pub steps: Vec<ChatCommand>,
    /// The accounts that get the mark of an owner of rooms.
    pub room_owners: Vec<UserId>,
    pub listed_people: Vec<(UserId, NameDigest)>,
    pub listed_groups: Vec<(GroupId, NameDigest)>,
}

/// The domain of rosters.
pub struct Rosters;

impl Domain for Rosters {
    const TAG: u8 = 97;
    const TRACE_NAME: &'static str = "state::rosters::Rosters";
    type Command = RosterCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: RosterCommand) -> Result<(), NodeError> {
        rehearse(tx, &command)?;

        for step in command.steps {
            Chat::apply(tx, step)?;
        }
        for user in command.room_owners {
            OwnedRooms::apply(tx, OwnedRoomCommand::Mark { user, is_marked: true })?;
        }
        for (user, name) in &command.listed_people {
            crate::mark_listed(tx.batch, user, name);
        }
        for listed in &command.listed_groups {
            LISTED_GROUPS.put(tx, listed.0.as_str().as_bytes(), listed);
        }
        Ok(())
    }

    fn follow_chat(tx: &mut Transaction<'_>, change: &dyn Any) {
        let change = ChatChange::of(change);
        if !tx.level.has(Rule::RosterImport) {
            return;
        }
        for event in &change.events {
            if let ChatEvent::Dismissed { group } = event {
                LISTED_GROUPS.remove(tx, group.as_str().as_bytes());
            }
        }
    }
}

impl Growth for RosterCommand {
    fn adds_data(&self) -> bool {
        true
    }
}

/// The groups of rosters, with the names under which they were listed.
#[must_use]
pub fn listed_groups(rows: &dyn View) -> Vec<(GroupId, NameDigest)> {
    LISTED_GROUPS.list(rows, &[], LISTED_GROUPS_MAX)
}

/// Tries the command on rows that are thrown away, because a refusal does not undo earlier steps.
fn rehearse(tx: &Transaction<'_>, command: &RosterCommand) -> Result<(), NodeError> {
    let mut scratch = Batch::new();
    for step in &command.steps {
        let output = crate::apply_at_level(tx, tx.at, tx.level, step, &mut scratch)?;
        if let ChatReply::Imported(results) = output.reply {
            results.into_iter().try_for_each(check_is_new)?;
        }
    }

    let after = Overlay { base: tx, batch: &scratch };
    let people = command.listed_people.iter().map(|(user, _)| user);
    for user in people.chain(&command.room_owners) {
        let account = ChatRows(&after).account(user);
        if account.is_none_or(|account| account.state == AccountState::Deleted) {
            return Err(ErrorCode::AccountNotFound.into());
        }
    }
    Ok(())
}

fn check_is_new(result: ImportResult) -> Result<(), NodeError> {
    match result {
        ImportResult::Created => Ok(()),
        ImportResult::Refused(reject) => Err(reject.into()),
        _ => {
            let message = "an account or a member of the list was added meanwhile; send it again";
            Err(NodeError::new(ErrorCode::AccountExists, message))
        }
    }
}
