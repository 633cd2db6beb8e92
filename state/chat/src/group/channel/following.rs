//! Keeping channels equal to their communities.
//!
//! Every command's events pass [`follow_events`], so no way of changing a community is missed. Only
//! coming in may be left to housekeeping: leaving, roles and mutes reach the channels at once.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};

use proto::{
    im::{
        ConversationId, GroupId, Reject, Role, Sequence, UserId,
        reject::{LimitKind, Part},
    },
    level::Rule,
    time::LogTime,
};

use super::rules;
use crate::{
    ChatRows,
    actor::VerifiedActor,
    check,
    community::{channels_of, community_of},
    conversation::counted_at,
    expiry::{self, ExpiryTask},
    group::{GroupContext, info, join, member},
    guard::last_stored_by,
    key,
    model::{
        ChatEvent, Entity, Member,
        event::GroupPart,
        group::Channel,
        limit::{GROUPS_MAX, IMPORT_MAX},
    },
    tx::Tx,
};

/// About how many rows a new membership touches.
const ROWS_EACH: usize = 12;
/// Most memberships of channels that one command makes for the new members of a community.
const JOINS_AT_ONCE_MAX: usize = IMPORT_MAX;
/// Most memberships of channels that one removal ends.
const REMOVALS_AT_ONCE_MAX: usize = 1_000;

/// Whom a command has changed in a group.
#[derive(Default)]
struct ChangedUsers {
    joined: Vec<UserId>,
    others: BTreeSet<UserId>,
}

/// When members of a community come into an open channel that lacks them.
#[derive(Clone, Copy)]
enum Arrival {
    /// By a task of housekeeping, which knows since when they belong there.
    Later,
    /// After the channel's last message.
    Now,
    /// As of their joining, but not before this time, since an import may name any date.
    Backdated { earliest: LogTime },
}

/// Has channels follow what a command did to them or to their communities.
pub(crate) fn follow_events(tx: &mut Tx<'_>) {
    if !tx.level.has(Rule::Channels) {
        return;
    }

    let mut groups: BTreeMap<GroupId, ChangedUsers> = BTreeMap::new();
    for event in tx.events() {
        match event {
            ChatEvent::Joined { group, users } => {
                groups.entry(group.clone()).or_default().joined.extend(users.iter().cloned());
            }
            ChatEvent::Left { group, users, .. } => {
                groups.entry(group.clone()).or_default().others.extend(users.iter().cloned());
            }
            ChatEvent::GroupChanged {
                group,
                part: GroupPart::Info | GroupPart::Members,
                user,
                ..
            } => groups.entry(group.clone()).or_default().others.extend(user.clone()),
            ChatEvent::Dismissed { group } => _ = groups.entry(group.clone()).or_default(),
            _ => {}
        }
    }

    for (group, users) in groups {
        if tx.has(&key::channel(&group)) {
            follow(tx, &group, &users.joined);
        } else {
            follow_community(tx, &group, users);
        }
    }
}

fn follow_community(tx: &mut Tx<'_>, community: &GroupId, users: ChangedUsers) {
    let channels = channels_of(tx, community);
    let Some(at_once) = JOINS_AT_ONCE_MAX.checked_div(channels.len()) else { return };

    let mut joined = users.joined.into_iter();
    let now: Vec<UserId> = joined.by_ref().take(at_once).collect();
    let others: Vec<UserId> = users.others.into_iter().collect();
    for channel in &channels {
        follow_and_admit(tx, channel, &now, Arrival::Now);
        if !others.is_empty() {
            follow(tx, channel, &others);
        }
    }
    for user in joined {
        let added_at = tx.at;
        tx.put(key::waiting_member(community, &user), &added_at);
        let task = ExpiryTask::JoinChannels { community: community.clone(), user };
        expiry::schedule(tx, added_at, &task);
    }
}

/// Moves the channels of a community that was renamed, since their conversations carry its name.
pub(crate) fn follow_name(tx: &mut Tx<'_>, community: &GroupId) {
    if !tx.level.has(Rule::CommunityInChannels) {
        return;
    }

    let backend = VerifiedActor::backend();
    for id in channels_of(tx, community) {
        if let Ok(mut open) = GroupContext::new(tx, &backend, &id) {
            open.changed(tx, GroupPart::Info, None);
            open.save(tx);
        }
    }
}

/// When a member was added to a community, if that was at `since` or later and they still wait for
/// its channels.
fn waiting_since(
    tx: &Tx<'_>,
    community: &GroupId,
    user: &UserId,
    since: LogTime,
) -> Option<LogTime> {
    tx.read(&key::waiting_member(community, user)).filter(|added_at| *added_at >= since)
}

/// Refuses a removal that would keep everybody else waiting, since it reaches all channels at once.
pub(crate) fn check_removal(tx: &Tx<'_>, group: &GroupId, users: usize) -> Result<(), Reject> {
    let limit = REMOVALS_AT_ONCE_MAX.checked_div(channels_of(tx, group).len());
    limit.map_or(Ok(()), |limit| check::within(Part::List, users, limit))
}

/// Refuses a new owner who has no room for the group's channels, since an owner is in all of them.
pub(crate) fn check_new_owner(tx: &Tx<'_>, group: &GroupId, user: &UserId) -> Result<(), Reject> {
    let mut groups = tx.account_counts(user).groups;
    for channel in channels_of(tx, group) {
        if !tx.has(&key::member(&ConversationId::Group(channel), user)) {
            check::room(LimitKind::Groups, groups, GROUPS_MAX)?;
            groups += 1;
        }
    }
    Ok(())
}

/// Whether a member may take over a group whose owner's account was deleted.
///
/// An owner is in all private channels, and anybody may have joined the community. So its heir is
/// an administrator, or is in these channels already. A channel has no heir of its own.
pub(crate) fn may_inherit(tx: &Tx<'_>, open: &GroupContext<'_>, heir: &UserId) -> bool {
    if !tx.level.has(Rule::PrivateChannelsNotInherited) {
        return true;
    }
    if tx.has(&key::channel(open.id)) {
        return false;
    }

    let is_admin = open.member_of(tx, heir).is_ok_and(|member| member.role == Role::Admin);
    let is_closed_to_heir = |id: GroupId| {
        tx.read(&key::channel(&id)).is_some_and(|channel| channel.is_private)
            && !tx.has(&key::member(&ConversationId::Group(id), heir))
    };
    is_admin || !channels_of(tx, open.id).into_iter().any(is_closed_to_heir)
}

/// About how many rows of channels change when a deleted account leaves a group, or its community.
pub(crate) fn rows_of_leaving(tx: &Tx<'_>, group: &GroupId) -> usize {
    let community = community_of(tx, group);
    channels_of(tx, community.as_ref().unwrap_or(group)).len() * ROWS_EACH
}

/// Brings a member of a community into its channels, as of the time `at` of the command that added
/// them. Returns how many rows that took.
pub(crate) fn join_all(tx: &mut Tx<'_>, community: &GroupId, user: &UserId, at: LogTime) -> usize {
    let channels = channels_of(tx, community);
    for channel in &channels {
        let arrival = Arrival::Backdated { earliest: at };
        follow_and_admit(tx, channel, core::slice::from_ref(user), arrival);
    }

    // A member who was removed and added again meanwhile has a later task as well.
    let waiting = key::waiting_member(community, user);
    if tx.read(&waiting) == Some(at) {
        tx.remove(waiting);
    }
    channels.len() * ROWS_EACH
}

/// Brings some members of its community into a new channel, and schedules the rest. Returns how
/// many rows that took.
pub(crate) fn fill(tx: &mut Tx<'_>, id: &GroupId, after: Option<&UserId>, budget: usize) -> usize {
    let Some(channel) = tx.read(&key::channel(id)) else { return 1 };
    let Some(group) = tx.read(&key::group(id)) else { return 1 };
    let count = (budget / ROWS_EACH).max(1);
    let community = channel.community;
    let users = ChatRows(tx).members(&ConversationId::Group(community.clone()), after, count);

    // Later members are left to their own tasks, which know when they really came.
    let is_later = |user: &UserId| waiting_since(tx, &community, user, group.created_at).is_some();
    let earlier: Vec<UserId> = users.iter().filter(|user| !is_later(user)).cloned().collect();
    follow_and_admit(tx, id, &earlier, Arrival::Backdated { earliest: group.created_at });
    if let Some(last) = users.last().filter(|_| users.len() == count) {
        let task = ExpiryTask::FillChannel { channel: id.clone(), after: last.clone() };
        expiry::schedule(tx, tx.at, &task);
    }
    users.len() * ROWS_EACH
}

/// Gives a channel its community's end, owner, rules and mute, and updates or ends these users'
/// memberships. It changes nothing that is equal already.
pub(crate) fn follow(tx: &mut Tx<'_>, id: &GroupId, users: &[UserId]) {
    follow_and_admit(tx, id, users, Arrival::Later);
}

fn follow_and_admit(tx: &mut Tx<'_>, id: &GroupId, users: &[UserId], arrival: Arrival) {
    let Some(channel) = tx.read(&key::channel(id)) else { return };
    let backend = VerifiedActor::backend();
    let Ok(mut open) = GroupContext::new(tx, &backend, id) else {
        return unlink(tx, id, &channel);
    };
    let Ok(community) = GroupContext::new(tx, &backend, &channel.community) else {
        info::end(tx, &mut open);
        open.save(tx);
        return unlink(tx, id, &channel);
    };

    follow_owner(tx, &mut open, &community, channel.is_private);
    follow_mute(tx, &mut open, &channel);
    let rules = rules(&community.group, channel.is_private);
    if open.group.rules != rules {
        open.group.rules = rules;
        info::apply_retention(tx, &mut open);
        open.changed(tx, GroupPart::Info, None);
    }
    follow_members(tx, &mut open, &community, users, channel.is_private, arrival);

    // In a community without an owner, a private channel can lose its last member.
    let has_ended = open.group.dismissed_at.is_some();
    open.save(tx);
    if has_ended && tx.level.has(Rule::PrivateChannelsNotInherited) {
        unlink(tx, id, &channel);
    }
}

fn unlink(tx: &mut Tx<'_>, id: &GroupId, channel: &Channel) {
    tx.remove(key::channel(id));
    tx.remove(key::community_channel(&channel.community, id));
}

/// A channel is muted while it or its community says so.
pub(super) fn follow_mute(tx: &mut Tx<'_>, open: &mut GroupContext<'_>, channel: &Channel) {
    let community = tx.read(&key::head(&ConversationId::Group(channel.community.clone())));
    let is_muted = channel.is_muted || community.is_some_and(|head| head.muted);
    if open.head.muted != is_muted {
        open.head.muted = is_muted;
        open.changed(tx, GroupPart::Info, None);
    }
}

/// A group cannot be without its owner, who therefore is in private channels too.
fn follow_owner(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    community: &GroupContext<'_>,
    is_private: bool,
) {
    let is_new = community.group.owner != open.group.owner;
    let Some(owner) = community.group.owner.as_ref().filter(|_| is_new) else { return };
    let Ok(original) = community.member_of(tx, owner) else { return };

    if open.member_of(tx, owner).is_err() {
        let waits_since = if is_private {
            None
        } else {
            waiting_since(tx, community.id, owner, open.group.created_at)
        };
        let last = waits_since
            .and_then(|earliest| last_before(tx, open, &original, Arrival::Backdated { earliest }));
        let mut new = new_member(tx, open, &original, last.unwrap_or(open.head.head));
        if last.is_none() && original.joined_at <= open.group.created_at {
            new.visible_from = Sequence(1);
        }
        add(tx, open, owner, &Member { role: Role::Member, ..new });
        emit_joined(tx, open, Vec::from([owner.clone()]));
    }
    member::set_owner(tx, open, owner);
}

fn follow_members(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    community: &GroupContext<'_>,
    users: &[UserId],
    is_private: bool,
    arrival: Arrival,
) {
    let mut joined = Vec::new();
    let mut left = Vec::new();
    for user in users {
        match (community.member_of(tx, user), open.member_of(tx, user)) {
            (Ok(original), Ok(copy)) => update(tx, open, user, &original, &copy),
            // Who is in too many groups can join later, as in any group.
            (Ok(original), Err(_))
                if !is_private && join::check_capacity(tx, open, user).is_ok() =>
            {
                if let Some(last) = last_before(tx, open, &original, arrival) {
                    let new = new_member(tx, open, &original, last);
                    add(tx, open, user, &new);
                    joined.push(user.clone());
                }
            }
            (Err(_), Ok(copy)) => {
                member::remove_membership(tx, open, user, &copy);
                left.push(user.clone());
            }
            (_, Err(_)) => {}
        }
    }

    if !joined.is_empty() {
        emit_joined(tx, open, joined);
    }
    if !left.is_empty() {
        member::emit_left(tx, open, left, None);
    }
}

/// A channel's member with what the community says of them.
fn with_standing(copy: Member, original: &Member) -> Member {
    Member {
        role: original.role,
        muted_until: original.muted_until,
        card: original.card.clone(),
        custom: original.custom.clone(),
        ..copy
    }
}

/// A channel's last message before a member's arrival. `None`: they do not come in yet.
fn last_before(
    tx: &Tx<'_>,
    open: &GroupContext<'_>,
    original: &Member,
    arrival: Arrival,
) -> Option<Sequence> {
    let joined_at = match arrival {
        Arrival::Later => return None,
        Arrival::Now => return Some(open.head.head),
        Arrival::Backdated { earliest } => original.joined_at.max(earliest),
    };
    if joined_at <= open.group.created_at {
        return Some(Sequence(0));
    }
    Some(last_stored_by(tx, &open.conversation, &open.head, open.head.head, joined_at))
}

/// A channel's copy of a member who arrives after the message `last`.
fn new_member(tx: &Tx<'_>, open: &GroupContext<'_>, original: &Member, last: Sequence) -> Member {
    let new = Member {
        joined_at: original.joined_at.max(open.group.created_at),
        visible_from: if open.group.rules.open_history { Sequence(1) } else { last.next() },
        read: last,
        read_counted: counted_at(tx, &open.conversation, &open.head, last),
        delivered: last,
        ..Member::default()
    };
    with_standing(new, original)
}

fn add(tx: &mut Tx<'_>, open: &mut GroupContext<'_>, user: &UserId, new: &Member) {
    // A mute from an earlier membership may have been lifted in the community since.
    tx.remove(key::mute(open.id, user));
    join::write_member(tx, open, user, new);
    open.head.admins += u32::from(new.role == Role::Admin);
}

fn update(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    user: &UserId,
    original: &Member,
    copy: &Member,
) {
    let updated = with_standing(copy.clone(), original);
    if updated == *copy {
        return;
    }

    open.head.admins += u32::from(updated.role == Role::Admin);
    open.head.admins -= u32::from(copy.role == Role::Admin);
    tx.put(key::member(&open.conversation, user), &updated);
    open.changed(tx, GroupPart::Members, Some(user));
    tx.changed(user, Entity::Conversation(open.conversation.clone()));
}

fn emit_joined(tx: &mut Tx<'_>, open: &mut GroupContext<'_>, users: Vec<UserId>) {
    open.head.version += 1;
    open.head.at = tx.at;
    tx.emit(ChatEvent::Joined { group: open.id.clone(), users });
}
