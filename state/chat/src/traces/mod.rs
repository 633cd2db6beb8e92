//! What a user has left where others see it: finding it, and removing it. An erasure, a removal of
//! a user's messages and an export all take this one walk, and [`TraceKind`] is its one list.
//!
//! No index leads from a user to their messages, because it would cost every send. So the rows are
//! read in pages outside `apply`, and a command names what was found. By then the rows may have
//! changed, so each trace is checked again as it is removed.
//!
//! A removal is also asked for by users who only want their messages gone. What others rely on,
//! such as the name of a group in which they write, therefore goes only with a disabled account.
//!
//! Codemap: `find` the walk; `remove` what becomes of each trace; `made_groups` which groups are
//! nothing but their maker's doing.

mod find;
mod made_groups;
mod remove;

use alloc::string::String;

use proto::{
    im::{
        Account, AccountState, ClientKey, ConversationId, GroupId, Reject, Role, Sequence, UserId,
    },
    level::Level,
    store::{Batch, View},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

pub use self::{
    find::{TracePage, TraceScope, TraceSearch, find_traces},
    remove::remove_traces,
};
use crate::{
    group::GroupContext,
    key,
    model::{Actor, Body, Content, Message, message::SystemMessage},
    moderator::verify_actor,
    tx::{self, Tx},
};

/// Something that a user wrote. It has none of the words, since it enters the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trace {
    /// Who wrote it.
    pub user: UserId,
    /// Where it is. For a friend request or a follow: the conversation with the other user.
    pub conversation: ConversationId,
    pub kind: TraceKind,
}

/// What a [`Trace`] is. Variants are append-only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TraceKind {
    /// The group's announcement.
    Announcement,
    /// A request to join the group.
    JoinRequest,
    /// A message, with its earlier forms.
    Message(Sequence),
    /// The user's reactions to a message.
    Reactions(Sequence),
    /// A friend request that waits.
    FriendRequest,
    /// A follow, by which the user stands in another's list of followers.
    Follow,
    /// A message that is yet to be sent.
    Scheduled(ClientKey),
    /// The user's card and fields as a member.
    Card,
    /// The system message with a name that the user gave to the group.
    Renaming(Sequence),
    /// The group itself, which the user made and filled.
    MadeGroup,
}

impl TraceKind {
    /// Whether it outlasts an erasure. A class keeps its group, and the group its name, when the
    /// teacher who made it is erased.
    #[must_use]
    pub const fn outlasts_erasure(self) -> bool {
        matches!(self, Self::Renaming(_) | Self::MadeGroup)
    }
}

/// Whether an actor may remove all that a user wrote in a group, or everywhere.
///
/// # Errors
/// The group or the user never existed, or the actor does not stand above the user.
pub fn check_may_remove_traces(
    rows: &dyn View,
    at: LogTime,
    level: Level,
    actor: &Actor,
    user: &UserId,
    group: Option<&GroupId>,
) -> Result<(), Reject> {
    let nothing = Batch::new();
    let tx = Tx::new(rows, &nothing, at, level);
    let actor = verify_actor(&tx, actor)?;

    if let Some(group) = group {
        let open = GroupContext::new(&tx, &actor, group)?;
        open.at_least(Role::Admin)?;
        if actor.by() != Some(user) && tx.has(&key::member(&open.conversation, user)) {
            open.subordinate(&tx, user)?;
        }
    } else {
        actor.backend_only()?;
    }
    tx.account(user).map(drop).ok_or_else(|| Reject::AccountNotFound { user: user.clone() })
}

/// Makes an id that no account has count as that of a deleted one, so that nobody gets it.
pub fn retire_id(user: &UserId, at: LogTime, batch: &mut Batch) {
    let account = Account { state: AccountState::Deleted, created_at: at, ..Account::default() };
    batch.put(key::account(user).into_bytes(), tx::encode(&account));
}

/// A message that went before [`proto::level::Rule::BareTombstones`] has kept its options.
fn has_words(message: &Message) -> bool {
    matches!(message.body, Body::Content(_)) || !message.options.data.is_empty()
}

/// Who renamed a group, and to what, if the message tells of that.
fn renaming_in(message: &Message) -> Option<(&UserId, &String)> {
    let Body::Content(Content::Tip(SystemMessage::Renamed { name, by })) = &message.body else {
        return None;
    };
    Some((by.as_ref()?, name))
}

fn is_disabled(rows: &dyn View, user: &UserId) -> bool {
    tx::read(rows, &key::account(user)).is_some_and(|account| account.state != AccountState::Active)
}
