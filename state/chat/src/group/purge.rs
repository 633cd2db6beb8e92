//! Incremental purge of dismissed groups and deleted accounts.

use alloc::{vec, vec::Vec};
use core::cmp::Reverse;

use proto::{
    im::{ConversationId, GroupId, Role, UserId},
    level::Rule,
    store::{Direction, ScanControl, View},
};

use super::{
    GroupContext, channel, import, info,
    member::{emit_left, remove_membership, remove_rows, set_owner},
};
use crate::{
    actor::{VerifiedActor, active},
    blocking,
    community::community_of,
    conversation,
    key::{self, Rest, table},
    model::{Entity, Member, UserConversation},
    relation, scheduled, thread_cursor,
    tx::{self, Tx},
};

/// About how many rows the end of one relation or membership touches.
const ROWS_EACH: usize = 12;
/// How many members [`next_owner_among_first`] looks at.
const HEIRS_MAX: usize = 200;

/// Forgets a dismissed group; returns how many rows that took, and whether it is done.
pub(crate) fn group(tx: &mut Tx<'_>, id: &GroupId, budget: usize) -> (usize, bool) {
    let conversation = ConversationId::Group(id.clone());
    let count = (budget / ROWS_EACH).max(1);
    let members = users(tx, &key::of_conversation(table::MEMBER, &conversation), count);
    if !members.is_empty() {
        members.iter().for_each(|user| remove_rows(tx, id, user));
        return (members.len() * ROWS_EACH, false);
    }
    let waiting = users(tx, &key::of_group(table::JOIN_REQUEST, id), count);
    if !waiting.is_empty() {
        for user in &waiting {
            tx.remove(key::join_request(id, user));
            tx.changed(user, Entity::JoinRequest(id.clone()));
        }
        return (waiting.len() * ROWS_EACH, false);
    }
    tx.remove(key::attributes(id));
    tx.remove(key::counters(id));
    import::close(tx, id);
    if tx.has(&key::member_index(id)) {
        tx.remove(key::member_index(id));
    }
    let of_messages = [
        table::MESSAGE,
        table::EDIT,
        table::REACTION,
        table::PIN,
        table::REVISION,
        table::MENTION,
        table::GONE,
        table::SENT_LATER,
        table::OWN_UNREAD,
        table::SENDER_INDEX,
        table::THREAD,
        table::THREAD_ORDER,
        table::REPLY,
        table::REPLY_GONE,
    ];
    let prefixes = of_messages.map(|table| key::of_conversation(table, &conversation));
    let of_users = [table::BAN, table::MUTE, table::SLOW_MODE, table::LAST_SENT]
        .map(|table| key::of_group(table, id));
    let mut used = 0;
    for prefix in of_users.into_iter().chain(prefixes) {
        used += tx.remove_prefix(&prefix, budget.saturating_sub(used));
    }
    (used, used < budget)
}

/// Forgets a deleted account; returns how many rows that took, and whether it is done.
pub(crate) fn account(tx: &mut Tx<'_>, user: &UserId, budget: usize) -> (usize, bool) {
    let count = (budget / ROWS_EACH).max(1);
    let mut unsent = scheduled::keys(tx, user);
    if !unsent.is_empty() {
        unsent.truncate(count);
        unsent.iter().for_each(|key| scheduled::remove(tx, user, *key));
        return (unsent.len() * scheduled::ROWS_EACH, false);
    }
    let ended = end_relations(tx, user, count);
    if ended > 0 {
        return (ended * ROWS_EACH, false);
    }
    let prefix = key::of_user(table::OWN, user);
    let own: Vec<(ConversationId, UserConversation)> =
        tx::rows(tx, &prefix, count, |rest| rest.conversation());
    if !own.is_empty() {
        let mut used = 0;
        for (conversation, own) in &own {
            used += ROWS_EACH;
            if let Some(id) = conversation.group() {
                used += channel::rows_of_leaving(tx, id) + rows_of_succession(tx, user, id);
            }
            end_conversation(tx, user, conversation, own);
            if used >= budget {
                break;
            }
        }
        return (used, false);
    }
    tx.remove(key::friend_groups(user));
    let blocks = key::of_user(table::BLOCK, user);
    for peer in users(tx, &blocks, budget) {
        blocking::on_changed(tx, user, &peer);
    }
    let mut used = tx.remove_prefix(&blocks, budget);
    if used > 0 {
        let ended = u32::try_from(used).unwrap_or(u32::MAX);
        tx.count(user, |counts| counts.blocks = counts.blocks.saturating_sub(ended));
    }
    for table in [table::HIDDEN, table::PEER_MOVED, table::CHANGE, table::CHANGED_AT] {
        used += tx.remove_prefix(&key::of_user(table, user), budget.saturating_sub(used));
    }
    for table in [table::REQUEST_KEY_RANGE, table::REQUEST_KEY_ORDER, table::REQUEST_KEY] {
        used += tx.remove_prefix(&key::of_user(table, user), budget.saturating_sub(used));
    }
    let is_done = used < budget;
    if is_done {
        tx.remove(key::change_head(user));
        tx.remove(key::account_counts(user));
    }
    (used, is_done)
}

/// Ends up to `count` friendships, requests and follows of one sort; returns how many.
fn end_relations(tx: &mut Tx<'_>, user: &UserId, count: usize) -> usize {
    let sorts =
        [table::FRIEND, table::REQUEST_IN, table::REQUEST_OUT, table::FOLLOWING, table::FOLLOWER];
    for sort in sorts {
        let peers = users(tx, &key::of_user(sort, user), count);
        for peer in &peers {
            match sort {
                table::FRIEND => relation::end_friendship(tx, user, peer),
                table::REQUEST_IN => relation::drop_request(tx, peer, user),
                table::REQUEST_OUT => relation::drop_request(tx, user, peer),
                table::FOLLOWING => {
                    relation::unfollow(tx, user, peer);
                    true
                }
                _ => {
                    relation::unfollow(tx, peer, user);
                    true
                }
            };
        }
        if !peers.is_empty() {
            return peers.len();
        }
    }
    0
}

/// Takes a deleted account out of a conversation. Private ones stay with the other.
fn end_conversation(
    tx: &mut Tx<'_>,
    user: &UserId,
    conversation: &ConversationId,
    own: &UserConversation,
) {
    let Some(id) = conversation.group() else {
        conversation::count_pinned(tx, user, own.settings.pinned, false);
        tx.remove(key::own(user, conversation));
        thread_cursor::schedule_cleanup(tx, user, conversation);
        tx.count(user, |counts| counts.conversations -= 1);
        return;
    };
    // The community chooses the next owner, also for its channels.
    if let Some(community) = community_of(tx, id) {
        end_membership(tx, user, &community);
        channel::follow(tx, id, &[]);
    }
    end_membership(tx, user, id);
}

fn end_membership(tx: &mut Tx<'_>, user: &UserId, id: &GroupId) {
    if !tx.has(&key::own(user, &ConversationId::Group(id.clone()))) {
        return;
    }
    let actor = VerifiedActor::backend();
    let Ok(mut open) = GroupContext::new(tx, &actor, id) else {
        remove_rows(tx, id, user);
        return;
    };
    if let Ok(member) = open.member_of(tx, user) {
        retire(tx, &mut open, user, member);
        open.save(tx);
    }
}

/// Takes a member out of a group that goes on with another owner, if it must have one.
fn retire(tx: &mut Tx<'_>, open: &mut GroupContext<'_>, user: &UserId, mut member: Member) {
    let needs_heir = member.role == Role::Owner && !open.policy.owner_may_leave;
    let was_ownerless = is_ownerless(tx, open);
    let heir = needs_heir.then(|| next_owner(tx, open, user)).flatten();
    let stays_ownerless =
        was_ownerless || heir.as_ref().is_some_and(|heir| !channel::may_inherit(tx, open, heir));
    if let Some(heir) = heir.filter(|_| !stays_ownerless) {
        set_owner(tx, open, &heir);
        member.role = Role::Member;
    }
    remove_membership(tx, open, user, &member);
    emit_left(tx, open, vec![user.clone()], None);

    let needs_owner = !open.policy.owner_may_leave && !stays_ownerless;
    if needs_owner && open.group.owner.is_none() && open.head.members > 0 {
        info::end(tx, open);
    }
}

/// Whether a group goes on without an owner. Below [`Rule::PrivateChannelsNotInherited`], only a
/// restore leaves a group so that needs one, and a channel only with its community.
fn is_ownerless(tx: &Tx<'_>, open: &GroupContext<'_>) -> bool {
    let community = community_of(tx, open.id).and_then(|id| tx.read(&key::group(&id)));
    open.group.owner.is_none()
        && (tx.level.has(Rule::PrivateChannelsNotInherited)
            || community.is_none_or(|community| community.owner.is_none()))
}

/// How many rows [`next_owner`] reads when a user leaves a group, or its community. They count
/// against the budget, so that one command searches at most one large group.
fn rows_of_succession(tx: &Tx<'_>, user: &UserId, id: &GroupId) -> usize {
    if !tx.level.has(Rule::ActiveSuccessor) {
        return 0;
    }

    let group = ConversationId::Group(community_of(tx, id).unwrap_or_else(|| id.clone()));
    match tx.read(&key::member(&group, user)) {
        Some(Member { role: Role::Owner, .. }) => {
            tx.read(&key::head(&group)).map_or(0, |head| head.members as usize)
        }
        Some(_) | None => 0,
    }
}

/// The next owner, of all members. An active account counts most, then the role, then not being
/// muted, and then the longest membership.
fn next_owner(tx: &Tx<'_>, open: &GroupContext<'_>, owner: &UserId) -> Option<UserId> {
    let prefix = key::of_conversation(table::MEMBER, &open.conversation);
    if !tx.level.has(Rule::ActiveSuccessor) {
        return next_owner_among_first(tx, &prefix, owner);
    }

    let mut heirs = Vec::new();
    tx.scan_prefix(&prefix, Direction::Up, &mut |key, row| {
        if let Some(user) = Rest::of(key, &prefix).user().filter(|user| user != owner) {
            let member: Member = tx::decode(row);
            let rank = (Reverse(member.role), member.muted_until > tx.at, member.joined_at);
            heirs.push((rank, user));
        }
        ScanControl::Continue
    });
    heirs.sort_unstable();

    let first_active = heirs.iter().find(|(_, user)| active(tx, user).is_ok());
    first_active.or_else(|| heirs.first()).map(|(_, user)| user.clone())
}

/// The next owner without [`Rule::ActiveSuccessor`]: an administrator, or else a member, among the
/// first by id.
fn next_owner_among_first(tx: &Tx<'_>, prefix: &[u8], owner: &UserId) -> Option<UserId> {
    let mut members: Vec<(UserId, Member)> = tx::rows(tx, prefix, HEIRS_MAX, |rest| rest.user());
    members.retain(|(user, _)| user != owner);
    members.sort_by_key(|(_, member)| Reverse(member.role));
    members.into_iter().next().map(|(user, _)| user)
}

/// Up to `limit` users whose rows have a prefix.
fn users(tx: &Tx<'_>, prefix: &[u8], limit: usize) -> Vec<UserId> {
    tx::keys(tx, prefix, limit, |rest| rest.user())
}
