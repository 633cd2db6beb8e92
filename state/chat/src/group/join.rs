//! Group joins: direct, by approval and by invitation.

use alloc::{collections::BTreeSet, string::String, vec, vec::Vec};

use proto::{
    im::{
        GroupId, Reject, Role, Sequence, UserId,
        account::Allowed,
        reject::{LimitKind, Part},
    },
    level::Rule,
    time::LogTime,
};

use super::GroupContext;
use crate::{
    actor::{VerifiedActor, active},
    check, community,
    expiry::{self, ExpiryTask},
    key, member_index, message,
    model::{
        ChatEvent, ChatReply, Entity, Member, UserConversation,
        event::{GroupPart, RequestOutcome},
        group::{InviteRule, JoinRequest, JoinRule},
        limit::{
            CONVERSATIONS_MAX, GROUPS_MAX, IMPORT_MAX, JOIN_REQUESTS_MAX, PAGE_MAX,
            REQUEST_BYTES_MAX,
        },
        message::SystemMessage,
    },
    mute::is_banned,
    relation,
    tx::{self, Tx},
};

/// How many of those who came are named in the conversation.
const NAMED_MAX: usize = 20;

/// The acting user comes in, or asks to.
pub(crate) fn join(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    words: &str,
) -> Result<ChatReply, Reject> {
    let user = open.actor.user()?;
    check::within(Part::Request, words.len(), REQUEST_BYTES_MAX)?;
    let is_in = ChatReply::Request(RequestOutcome::Accepted);
    if open.member.is_some() {
        return Ok(is_in);
    }
    check_eligible(tx, open, user)?;
    match open.group.rules.join {
        JoinRule::Free => {}
        _ if open.actor.backend => {}
        JoinRule::Closed => return Err(Reject::JoinClosed),
        JoinRule::Approval => return ask(tx, open, user, words),
    }
    check_capacity(tx, open, user)?;
    admit(tx, open, vec![user.clone()], None);
    Ok(is_in)
}

/// The acting user comes in by an invitation link.
pub(crate) fn join_by_link(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    maker: Option<&UserId>,
) -> Result<ChatReply, Reject> {
    open.actor.backend_only()?;
    let user = open.actor.user()?;
    active(tx, user)?;
    let reply = join(tx, open, "")?;

    // The conversation is told that the user joined, not that the maker added them.
    if open.member.is_none() {
        let member = Member { inviter: maker.cloned(), ..open.member_of(tx, user)? };
        tx.put(key::member(&open.conversation, user), &member);
    }
    Ok(reply)
}

/// Refuses who is banned, and for a channel who is not in its community.
fn check_eligible(tx: &Tx<'_>, open: &GroupContext<'_>, user: &UserId) -> Result<(), Reject> {
    match is_banned(tx, open.id, user) {
        Some(until) => Err(Reject::Banned { user: user.clone(), until }),
        None => community::check_in_community(tx, open.id, user),
    }
}

/// Refuses if group or user have no place for another.
pub(super) fn check_capacity(
    tx: &Tx<'_>,
    open: &GroupContext<'_>,
    user: &UserId,
) -> Result<(), Reject> {
    check::room(LimitKind::Members, open.head.members, open.group.rules.members_max)?;
    let counts = tx.account_counts(user);
    check::room(LimitKind::Groups, counts.groups, GROUPS_MAX)?;
    check::room(LimitKind::Conversations, counts.conversations, CONVERSATIONS_MAX)
}

fn ask(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    user: &UserId,
    words: &str,
) -> Result<ChatReply, Reject> {
    let row = key::join_request(open.id, user);
    let task = ExpiryTask::JoinRequest { group: open.id.clone(), user: user.clone() };
    match tx.read(&row) {
        Some(before) => expiry::unschedule(tx, before.expires_at, &task),
        None => {
            check::room(LimitKind::Requests, open.head.waiting, JOIN_REQUESTS_MAX)?;
            open.head.waiting += 1;
        }
    }
    let expires_at = tx.at + tx::settings(tx).request_lives;
    tx.put(row, &JoinRequest { message: String::from(words), at: tx.at, expires_at });
    expiry::schedule(tx, expires_at, &task);
    tx.changed(user, Entity::JoinRequest(open.id.clone()));
    open.changed(tx, GroupPart::Requests, Some(user));
    Ok(ChatReply::Request(RequestOutcome::Waits))
}

/// Removes a request to join, if there is one, and emits an event; returns whether there was.
pub(super) fn remove_request(tx: &mut Tx<'_>, open: &mut GroupContext<'_>, user: &UserId) -> bool {
    let row = key::join_request(open.id, user);
    let Some(request) = tx.read(&row) else {
        return false;
    };
    let task = ExpiryTask::JoinRequest { group: open.id.clone(), user: user.clone() };
    expiry::unschedule(tx, request.expires_at, &task);
    tx.remove(row);
    open.head.waiting -= 1;
    tx.changed(user, Entity::JoinRequest(open.id.clone()));
    open.changed(tx, GroupPart::Requests, Some(user));
    true
}

/// A request to join ends without an answer.
pub(crate) fn drop_request(tx: &mut Tx<'_>, group: &GroupId, user: &UserId) {
    let actor = VerifiedActor::backend();
    if let Ok(mut open) = GroupContext::new(tx, &actor, group) {
        remove_request(tx, &mut open, user);
        open.save(tx);
    }
}

/// The acting user takes its request back.
pub(crate) fn cancel(tx: &mut Tx<'_>, open: &mut GroupContext<'_>) -> Result<ChatReply, Reject> {
    let user = open.actor.user()?;
    if remove_request(tx, open, user) { Ok(ChatReply::Done) } else { Err(Reject::RequestNotFound) }
}

/// An administrator accepts or rejects a join request.
pub(crate) fn answer(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    user: &UserId,
    accept: bool,
) -> Result<ChatReply, Reject> {
    open.at_least(Role::Admin)?;
    let request = tx.read(&key::join_request(open.id, user));
    let live = request.is_some_and(|request| request.expires_at > tx.at);
    if !live {
        return Err(Reject::RequestNotFound);
    }
    if accept {
        active(tx, user)?;
        check_eligible(tx, open, user)?;
        check_capacity(tx, open, user)?;
        admit(tx, open, vec![user.clone()], None);
    } else {
        remove_request(tx, open, user);
    }
    Ok(ChatReply::Done)
}

/// A member brings users in.
pub(crate) fn invite(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    users: &BTreeSet<UserId>,
) -> Result<ChatReply, Reject> {
    open.members_only()?;
    let limit = if open.actor.backend { IMPORT_MAX } else { PAGE_MAX };
    check::within(Part::List, users.len(), limit)?;
    match open.group.rules.invite {
        _ if open.actor.backend => {}
        InviteRule::Members => {}
        InviteRule::Admins => open.at_least(Role::Admin)?,
        InviteRule::Nobody => return Err(Reject::JoinClosed),
    }
    admit_each(tx, open, users)
}

/// Brings users in who can be; the others are named in the reply.
pub(crate) fn admit_each(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    users: &BTreeSet<UserId>,
) -> Result<ChatReply, Reject> {
    let mut failed = Vec::new();
    let mut admitted = Vec::new();
    let before = open.head.members;
    for user in users {
        match check_invited(tx, open, user) {
            Ok(()) => {
                // Counted before the rows are written, so that the next one finds the group as full
                // as it will be.
                open.head.members += 1;
                admitted.push(user.clone());
            }
            Err(reject) => failed.push((user.clone(), reject)),
        }
    }
    open.head.members = before;
    let done = u32::try_from(admitted.len()).unwrap_or(u32::MAX);
    let inviter = open.actor.by().cloned();
    admit(tx, open, admitted, inviter.as_ref());
    Ok(ChatReply::Members { done, failed })
}

pub(super) fn check_invited(
    tx: &Tx<'_>,
    open: &GroupContext<'_>,
    user: &UserId,
) -> Result<(), Reject> {
    let rules = active(tx, user)?.rules;
    if tx.has(&key::member(&open.conversation, user)) {
        return Err(Reject::AlreadyMember { user: user.clone() });
    }
    check_eligible(tx, open, user)?;
    check_capacity(tx, open, user)?;
    let Some(inviter) = open.actor.by().filter(|_| !open.actor.backend) else {
        return Ok(());
    };
    relation::check_blocks(tx, inviter, user)?;
    let takes = match rules.invitations {
        Allowed::Anyone => true,
        Allowed::Friends => relation::are_friends(tx, user, inviter),
        Allowed::Nobody => false,
    };
    if takes { Ok(()) } else { Err(Reject::ContactRefused { user: user.clone() }) }
}

/// The one who makes a group comes in.
pub(crate) fn admit_owner(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    owner: &UserId,
    joined_at: LogTime,
) -> Result<(), Reject> {
    check_capacity(tx, open, owner)?;
    let member = Member { role: Role::Owner, joined_at, ..Member::default() };
    write_member(tx, open, owner, &Member { visible_from: Sequence(1), ..member });
    tx.emit(ChatEvent::Joined { group: open.id.clone(), users: vec![owner.clone()] });
    Ok(())
}

/// Writes members and announces their joining. All were validated before.
fn admit(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    users: Vec<UserId>,
    inviter: Option<&UserId>,
) {
    if users.is_empty() {
        return;
    }
    let visible_from =
        if open.group.rules.open_history { Sequence(1) } else { open.head.head.next() };
    let member = Member {
        joined_at: tx.at,
        visible_from,
        read: open.head.head,
        read_counted: open.head.counted,
        delivered: open.head.head,
        inviter: inviter.cloned(),
        ..Member::default()
    };
    for user in &users {
        remove_request(tx, open, user);
        write_member(tx, open, user, &member);
    }
    open.head.version += 1;
    open.head.at = tx.at;
    tx.emit(ChatEvent::Joined { group: open.id.clone(), users: users.clone() });
    if open.policy.tips {
        let count = u32::try_from(users.len()).unwrap_or(u32::MAX);
        let named = users.into_iter().take(NAMED_MAX).collect();
        let joined = SystemMessage::Joined { users: named, count, by: inviter.cloned() };
        message::append_system_message(tx, &open.conversation, &mut open.head, joined);
    }
}

/// Writes both indexes of a membership. A user who left while muted is still muted.
pub(super) fn write_member(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    user: &UserId,
    member: &Member,
) {
    let mut muted_until = member.muted_until;
    let mute = key::mute(open.id, user);
    if let Some(until) = tx.read(&mute) {
        muted_until = muted_until.max(until);
        tx.remove(mute);
    }
    tx.put(key::member(&open.conversation, user), &Member { muted_until, ..member.clone() });
    // Its position in the user's list, until the next message.
    let since = if tx.level.has(Rule::ImportBackdates) { member.joined_at } else { tx.at };
    let own = UserConversation { since, ..UserConversation::default() };
    tx.put(key::own(user, &open.conversation), &own);
    tx.count(user, |counts| {
        counts.conversations += 1;
        counts.groups += 1;
    });
    open.head.members += 1;
    super::history_start::follow_community(tx, open, user);
    member_index::update(tx, open.id, user);
    tx.changed(user, Entity::Conversation(open.conversation.clone()));
}
