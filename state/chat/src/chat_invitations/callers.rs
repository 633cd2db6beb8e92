//! Who has been given a token for the call of a conversation. They keep it only while they may be
//! in that conversation, and send only while they may write in it.

use alloc::{string::ToString as _, vec::Vec};
use core::time::Duration;

use proto::{
    grant::Permission,
    id::{Identity, RoomName},
    im::{AccountState, ConversationId, Role, UserId, id::SessionId},
    level::Rule,
    room,
    room::{
        LeaveReason,
        command::{ParticipantAction, RoomAction},
    },
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain as _, Table, Transaction, key,
    rooms::Rooms,
    standing_table::{self, StandingTier},
};

use super::ChatInvitations;
use crate::{
    ChatRows,
    model::{ChatEvent, Entity, event::GroupPart},
};

/// A call has no hosts and no links, and its tokens last minutes.
const STANDING_KEPT_FOR: Duration = Duration::from_secs(3_600);

/// By conversation and user.
const BY_CONVERSATION: Table<Caller> = Table::of::<ChatInvitations>(6);
/// By user and conversation.
const BY_USER: Table<Caller> = Table::of::<ChatInvitations>(7);

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Caller {
    conversation: ConversationId,
    user: UserId,
    room: RoomName,
    /// The logins that have fetched a token. `None` stands for all that a back end has signed.
    logins: Vec<Option<SessionId>>,
}

/// What a user may do in the call of a conversation. Who is muted in the group only listens.
/// `None`: the user may not be in it.
#[must_use]
pub fn permission(
    rows: &dyn View,
    now: LogTime,
    conversation: &ConversationId,
    user: &UserId,
) -> Option<Permission> {
    super::calls::check_may_enter(rows, conversation, user).ok()?;
    let rows = ChatRows(rows);
    rows.account(user).filter(|account| account.state == AccountState::Active)?;
    // A dismissed group has no head, while its members are purged later.
    let head = rows.head(conversation);
    if head.is_none() && conversation.group().is_some() {
        return None;
    }

    let are_all_muted = head.is_some_and(|head| head.muted);
    let is_muted = rows.member(conversation, user).is_none_or(|member| {
        member.muted_until > now || (are_all_muted && member.role == Role::Member)
    });
    Some(Permission {
        can_publish: !is_muted,
        can_publish_data: !is_muted,
        can_update_metadata: !is_muted,
        ..Permission::default()
    })
}

/// Notes that a user gets a token for a call.
pub(super) fn add(
    tx: &mut Transaction<'_>,
    conversation: &ConversationId,
    room: &RoomName,
    user: &UserId,
) {
    if !tx.level.has(Rule::ChatCallRights) {
        return;
    }
    let logins = find(tx, conversation, user).map(|before| before.logins).unwrap_or_default();
    let caller = Caller {
        conversation: conversation.clone(),
        user: user.clone(),
        room: room.clone(),
        logins,
    };
    save(tx, &caller);
    // A mute may have run out, of which no event tells.
    review(tx, &[caller]);
}

/// Notes by which login a user has just got a token. The end of any of them puts the user out,
/// since the call knows only users. There are no more than an account can have at once.
pub(super) fn note_login(
    tx: &mut Transaction<'_>,
    conversation: &ConversationId,
    user: &UserId,
    login: Option<SessionId>,
) {
    if let Some(mut caller) = find(tx, conversation, user)
        && !caller.logins.contains(&login)
    {
        caller.logins.push(login);
        save(tx, &caller);
    }
}

/// Ends the tokens of a call that has ended. They would open its room again, where nothing that
/// happens in the conversation could reach them.
pub(super) fn clear(tx: &mut Transaction<'_>, conversation: &ConversationId) {
    for caller in of_conversation(tx, conversation) {
        standing_table::end(tx, &caller.room, &caller.identity());
        forget(tx, &caller);
    }
}

pub(super) fn follow_chat(tx: &mut Transaction<'_>, events: &[ChatEvent]) {
    for event in events {
        match event {
            // Its tokens are revoked. A login that is spared, as by a new password, stays.
            ChatEvent::AccountChanged { user, state, .. } => {
                let is_active = *state == AccountState::Active;
                put_out_of_calls(tx, user, |caller| !is_active || caller.logins.contains(&None));
            }
            ChatEvent::SessionEnded { user, session, .. } => {
                put_out_of_calls(tx, user, |caller| caller.logins.contains(&Some(*session)));
            }
            ChatEvent::Changed { entity: Entity::Block(blocked), .. } => {
                let callers = BY_USER.list(tx, &key(&[blocked.as_str()]), usize::MAX);
                review(tx, &callers);
            }
            ChatEvent::GroupChanged {
                group, part: GroupPart::Members, user: Some(user), ..
            } => {
                let caller = find(tx, &ConversationId::Group(group.clone()), user);
                review(tx, caller.as_slice());
            }
            ChatEvent::Left { group, .. }
            | ChatEvent::Dismissed { group }
            | ChatEvent::GroupChanged {
                group, part: GroupPart::Info | GroupPart::Members, ..
            } => {
                let callers = of_conversation(tx, &ConversationId::Group(group.clone()));
                review(tx, &callers);
            }
            _ => {}
        }
    }
}

fn review(tx: &mut Transaction<'_>, callers: &[Caller]) {
    for caller in callers {
        let Caller { conversation, user, .. } = caller;
        match permission(tx, tx.at, conversation, user) {
            Some(permission) => update_permission(tx, caller, permission),
            None => put_out(tx, caller),
        }
    }
}

fn put_out_of_calls(tx: &mut Transaction<'_>, user: &UserId, is_meant: impl Fn(&Caller) -> bool) {
    let callers = BY_USER.list(tx, &key(&[user.as_str()]), usize::MAX);
    for caller in callers.iter().filter(|caller| is_meant(caller)) {
        put_out(tx, caller);
    }
}

fn put_out(tx: &mut Transaction<'_>, caller: &Caller) {
    forget(tx, caller);
    standing_table::end(tx, &caller.room, &caller.identity());
    caller.act(tx, ParticipantAction::Leave { reason: LeaveReason::Removed });
    standing_table::keep_only_for(tx, &caller.room, &caller.identity(), STANDING_KEPT_FOR);
}

fn update_permission(tx: &mut Transaction<'_>, caller: &Caller, permission: Permission) {
    let identity = caller.identity();
    let standing = tx.state().standings.get(&caller.room, &identity);
    let kept = standing.and_then(|standing| standing.permission.as_ref());
    // What a back end has changed in the call stays, unless the group has muted the user.
    if kept.map_or(permission.can_publish, |kept| *kept == permission) {
        return;
    }

    standing_table::change(tx, &caller.room, &identity, StandingTier::Decision, |standing| {
        standing.permission = Some(permission.clone());
    });
    caller.act(tx, ParticipantAction::SetPermission { permission });
}

fn find(rows: &dyn View, conversation: &ConversationId, user: &UserId) -> Option<Caller> {
    BY_CONVERSATION.get(rows, &key(&[&conversation.to_string(), user.as_str()]))
}

fn save(tx: &mut Transaction<'_>, caller: &Caller) {
    let id = caller.conversation.to_string();
    BY_CONVERSATION.put(tx, &key(&[&id, caller.user.as_str()]), caller);
    BY_USER.put(tx, &key(&[caller.user.as_str(), &id]), caller);
}

fn forget(tx: &mut Transaction<'_>, caller: &Caller) {
    let id = caller.conversation.to_string();
    BY_CONVERSATION.remove(tx, &key(&[&id, caller.user.as_str()]));
    BY_USER.remove(tx, &key(&[caller.user.as_str(), &id]));
    standing_table::keep_only_for(tx, &caller.room, &caller.identity(), STANDING_KEPT_FOR);
}

fn of_conversation(rows: &dyn View, conversation: &ConversationId) -> Vec<Caller> {
    BY_CONVERSATION.list(rows, &key(&[&conversation.to_string()]), usize::MAX)
}

impl Caller {
    fn identity(&self) -> Identity {
        self.user.as_str().into()
    }

    /// Changes the user's participant, if there is one.
    fn act(&self, tx: &mut Transaction<'_>, action: ParticipantAction) {
        let identity = self.identity();
        if tx.state().rooms.participant(&self.room, &identity).is_some() {
            let action = RoomAction::Participant { identity, sid: None, action };
            let _is_there = Rooms::apply(tx, room::RoomCommand { room: self.room.clone(), action });
        }
    }
}
