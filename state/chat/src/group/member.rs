//! Member management: leaving, removal, bans, mutes and roles.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    string::String,
    vec,
    vec::Vec,
};

use proto::{
    im::{
        GroupId, Reject, Role, UserId,
        reject::{LimitKind, Part},
    },
    level::Rule,
    time::LogTime,
};

use super::{GroupContext, Rank, channel, history_start, import, info};
use crate::{
    check,
    community::channels_of,
    conversation, key, member_index, message,
    model::{
        ChatEvent, ChatReply, Entity, Member,
        event::GroupPart,
        group::Ban,
        limit::{ADMINS_MAX, LABEL_BYTES_MAX, MEMBER_FIELDS_MAX, PAGE_MAX},
        message::SystemMessage,
    },
    mute::is_banned,
    relation, thread_cursor,
    tx::Tx,
};

/// How many of those who were removed are named in the conversation.
const NAMED_MAX: usize = 20;

/// The acting user leaves.
pub(crate) fn leave(tx: &mut Tx<'_>, open: &mut GroupContext<'_>) -> Result<ChatReply, Reject> {
    let user = open.actor.user()?.clone();
    let member = open.member_of(tx, &user)?;
    if member.role == Role::Owner && !open.policy.owner_may_leave {
        return Err(Reject::OwnerStays);
    }
    if open.policy.tips {
        let left = SystemMessage::Left { user: user.clone() };
        message::append_system_message(tx, &open.conversation, &mut open.head, left);
    }
    remove_membership(tx, open, &user, &member);
    emit_left(tx, open, vec![user], None);
    Ok(ChatReply::Done)
}

/// Announces departed members; a group left empty is dismissed.
pub(crate) fn emit_left(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    users: Vec<UserId>,
    by: Option<UserId>,
) {
    announce_departure(tx, open, users, by);
    if open.head.members == 0 {
        info::end(tx, open);
    }
}

/// Announces departed members, and keeps the group even if it is empty.
pub(super) fn announce_departure(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    users: Vec<UserId>,
    by: Option<UserId>,
) {
    open.head.version += 1;
    open.head.at = tx.at;
    tx.emit(ChatEvent::Left { group: open.id.clone(), users, by });
    import::close(tx, open.id);
}

/// Removes both indexes of a membership. A mute holds until it ends, also for who comes in again.
pub(crate) fn remove_membership(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    user: &UserId,
    member: &Member,
) {
    remove_rows(tx, open.id, user);
    if tx.level.has(Rule::MuteOutlastsLeaving) && member.muted_until > tx.at {
        tx.put(key::mute(open.id, user), &member.muted_until);
    }
    open.head.members -= 1;
    match member.role {
        Role::Member => {}
        Role::Admin => open.head.admins -= 1,
        Role::Owner => remove_owner(tx, open),
    }
}

/// A group that goes on without an owner is unmuted, since no member could do that later.
fn remove_owner(tx: &mut Tx<'_>, open: &mut GroupContext<'_>) {
    open.group.owner = None;
    let goes_on = open.policy.owner_may_leave && open.head.members > 0;
    if tx.level.has(Rule::NoOrphanedMutes) && goes_on && open.head.muted {
        open.head.muted = false;
        open.changed(tx, GroupPart::Info, None);
    }
}

/// Removes both rows of a membership, and keeps count.
pub(crate) fn remove_rows(tx: &mut Tx<'_>, group: &GroupId, user: &UserId) {
    let conversation = proto::im::ConversationId::Group(group.clone());
    tx.remove(key::member(&conversation, user));
    member_index::update(tx, group, user);
    history_start::remove(tx, group, user);
    let row = key::own(user, &conversation);
    if let Some(own) = tx.read(&row) {
        conversation::count_pinned(tx, user, own.settings.pinned, false);
    }
    tx.remove(row);
    tx.count(user, |counts| {
        counts.conversations -= 1;
        counts.groups -= 1;
    });
    thread_cursor::schedule_cleanup(tx, user, &conversation);
    tx.changed(user, Entity::Conversation(conversation));
}

/// Removes members, and bans them if asked to.
pub(crate) fn remove(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    users: &BTreeSet<UserId>,
    ban_until: Option<LogTime>,
) -> Result<ChatReply, Reject> {
    open.at_least(Role::Admin)?;
    check::within(Part::List, users.len(), PAGE_MAX)?;
    channel::check_removal(tx, open.id, users.len())?;
    let mut failed = Vec::new();
    let mut removed = Vec::new();
    for user in users {
        match open.subordinate(tx, user) {
            Ok(member) if is_only_owner(open, &member) => {
                failed.push((user.clone(), Reject::OwnerStays));
            }
            Ok(member) => {
                remove_membership(tx, open, user, &member);
                removed.push(user.clone());
            }
            Err(reject) => failed.push((user.clone(), reject)),
        }
    }
    let done = u32::try_from(removed.len()).unwrap_or(u32::MAX);
    let by = open.actor.by().cloned();
    if let Some(until) = ban_until {
        let until = (until < LogTime(u64::MAX)).then_some(until);
        let ban = Ban { by: by.clone(), at: tx.at, until };
        removed.iter().for_each(|user| tx.put(key::ban(open.id, user), &ban));
        for (user, _) in &failed {
            ban_if_absent(tx, open, user, until);
        }
    }
    if !removed.is_empty() {
        if open.policy.tips {
            let users = removed.iter().take(NAMED_MAX).cloned().collect();
            let tip = SystemMessage::Removed { users, count: done, by: by.clone() };
            message::append_system_message(tx, &open.conversation, &mut open.head, tip);
        }
        note_removal(tx, open, &removed);
        emit_left(tx, open, removed, by);
    }
    Ok(ChatReply::Members { done, failed })
}

/// Notes a removal also in the private channels that lose these users by it, since joining the
/// community again does not bring them back there.
fn note_removal(tx: &mut Tx<'_>, open: &GroupContext<'_>, users: &[UserId]) {
    open.note_withdrawal(tx);
    for id in channels_of(tx, open.id) {
        if tx.read(&key::channel(&id)).is_some_and(|channel| channel.is_private)
            && let Ok(channel) = GroupContext::new(tx, open.actor, &id)
            && users.iter().any(|user| channel.member_of(tx, user).is_ok())
        {
            channel.note_withdrawal(tx);
        }
    }
}

/// Leaving just before a removal does not escape its ban. A ban that lasts longer is kept.
fn ban_if_absent(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    user: &UserId,
    until: Option<LogTime>,
) {
    if tx.level.has(Rule::BanAfterLeaving) && is_longer_ban(tx, open.id, user, until) {
        // It refuses the members who stay and unknown accounts. The reply lists them already.
        let _ = ban(tx, open, user, until);
    }
}

/// Whether a ban would keep a user out for longer than they are now.
fn is_longer_ban(tx: &Tx<'_>, group: &GroupId, user: &UserId, until: Option<LogTime>) -> bool {
    let end = |until: Option<LogTime>| until.unwrap_or(LogTime(u64::MAX));
    end(until) > is_banned(tx, group, user).map_or(tx.at, end)
}

/// Whether the group would have no owner without this member, and must have one.
fn is_only_owner(open: &GroupContext<'_>, member: &Member) -> bool {
    member.role == Role::Owner && !open.policy.owner_may_leave
}

/// Bans a user. A member is removed too.
pub(crate) fn ban(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    user: &UserId,
    until: Option<LogTime>,
) -> Result<ChatReply, Reject> {
    open.at_least(Role::Admin)?;
    if tx.has(&key::member(&open.conversation, user)) {
        return ban_member(tx, open, user, until);
    }
    crate::actor::existing(tx, user)?;
    let ban = Ban { by: open.actor.by().cloned(), at: tx.at, until };
    let row = key::ban(open.id, user);
    let is_news = tx.read(&row).is_none_or(|before| before.until != until);
    if is_news {
        if is_longer_ban(tx, open.id, user, until) {
            open.note_withdrawal(tx);
        }
        tx.put(row, &ban);
        open.changed(tx, GroupPart::Bans, Some(user));
    }
    Ok(ChatReply::Done)
}

fn ban_member(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    user: &UserId,
    until: Option<LogTime>,
) -> Result<ChatReply, Reject> {
    if !tx.level.has(Rule::BanRemoves) {
        return Err(Reject::AlreadyMember { user: user.clone() });
    }
    if is_only_owner(open, &open.subordinate(tx, user)?) {
        return Err(Reject::OwnerStays);
    }

    remove(tx, open, &BTreeSet::from([user.clone()]), None)?;
    tx.put(key::ban(open.id, user), &Ban { by: open.actor.by().cloned(), at: tx.at, until });
    Ok(ChatReply::Done)
}

/// Lifts a ban.
pub(crate) fn unban(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    user: &UserId,
) -> Result<ChatReply, Reject> {
    open.at_least(Role::Admin)?;
    let row = key::ban(open.id, user);
    if tx.has(&row) {
        tx.remove(row);
        open.changed(tx, GroupPart::Bans, Some(user));
    }
    Ok(ChatReply::Done)
}

/// Makes a member an administrator, or no longer.
pub(crate) fn set_role(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    user: &UserId,
    role: Role,
) -> Result<ChatReply, Reject> {
    open.at_least(Role::Owner)?;
    if !open.is_ruled_by_owner(tx) {
        return Err(Reject::KindForbids);
    }
    let mut member = open.member_of(tx, user)?;
    if role == Role::Owner || member.role == Role::Owner {
        return Err(Reject::NotPermitted);
    }
    if member.role == role {
        return Ok(ChatReply::Done);
    }
    if role == Role::Admin {
        check::room(LimitKind::Admins, open.head.admins, ADMINS_MAX)?;
        open.head.admins += 1;
    } else {
        open.head.admins -= 1;
        open.note_withdrawal(tx);
    }
    member.role = role;
    tx.put(key::member(&open.conversation, user), &member);
    open.changed(tx, GroupPart::Members, Some(user));
    if open.policy.tips {
        let tip = SystemMessage::RoleChanged { user: user.clone(), role };
        message::append_system_message(tx, &open.conversation, &mut open.head, tip);
    }
    Ok(ChatReply::Done)
}

/// Gives the group to a member; the old owner stays as a member.
pub(crate) fn transfer(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    to: &UserId,
) -> Result<ChatReply, Reject> {
    open.at_least(Role::Owner)?;
    open.member_of(tx, to)?;
    if open.group.owner.as_ref() == Some(to) {
        return Ok(ChatReply::Done);
    }
    if tx.level.has(Rule::ActiveSuccessor) {
        crate::actor::active(tx, to)?;
    }
    // An owner cannot simply leave, so a block stops this as it stops an invitation.
    if let Some(owner) = open.actor.by().filter(|_| !open.actor.backend)
        && tx.level.has(Rule::BlockStopsTransfer)
    {
        relation::check_blocks(tx, owner, to)?;
    }
    channel::check_new_owner(tx, open.id, to)?;
    if open.group.owner.is_some() {
        open.note_withdrawal(tx);
    }
    set_owner(tx, open, to);
    Ok(ChatReply::Done)
}

/// Makes a member the owner.
pub(crate) fn set_owner(tx: &mut Tx<'_>, open: &mut GroupContext<'_>, to: &UserId) {
    let conversation = open.conversation.clone();
    let row = |user: &UserId| key::member(&conversation, user);
    if let Some(mut heir) = tx.read(&row(to)) {
        if heir.role == Role::Admin {
            open.head.admins -= 1;
        }
        // No member outranks the owner, so none could lift the mute.
        if tx.level.has(Rule::NoOrphanedMutes) && heir.muted_until > tx.at {
            heir.muted_until = LogTime(0);
            tx.changed(to, Entity::Conversation(conversation.clone()));
        }
        heir.role = Role::Owner;
        tx.put(row(to), &heir);
    }
    let before = open.group.owner.replace(to.clone()).map(|old| row(&old));
    if let Some((row, mut member)) = before.and_then(|row| tx.read(&row).map(|old| (row, old))) {
        member.role = Role::Member;
        tx.put(row, &member);
    }
    open.changed(tx, GroupPart::Info, Some(to));
    if open.policy.tips {
        let tip = SystemMessage::OwnerChanged { to: to.clone() };
        message::append_system_message(tx, &open.conversation, &mut open.head, tip);
    }
}

/// Mutes a member until a time. Also changes the mute of a user who left while muted.
pub(crate) fn mute(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    user: &UserId,
    until: LogTime,
) -> Result<ChatReply, Reject> {
    let left = key::mute(open.id, user);
    if let Some(muted_until) = tx.read(&left) {
        open.at_least(Role::Admin)?;
        if until > muted_until.max(tx.at) {
            open.note_withdrawal(tx);
        }
        if until > tx.at {
            tx.put(left, &until);
        } else {
            tx.remove(left);
        }
        return Ok(ChatReply::Done);
    }
    let mut member = open.subordinate(tx, user)?;
    if until > member.muted_until.max(tx.at) {
        open.note_withdrawal(tx);
    }
    if member.muted_until != until {
        member.muted_until = until;
        tx.put(key::member(&open.conversation, user), &member);
        open.changed(tx, GroupPart::Members, Some(user));
        tx.changed(user, Entity::Conversation(open.conversation.clone()));
    }
    Ok(ChatReply::Done)
}

/// Changes a member's card and fields.
pub(crate) fn update(
    tx: &mut Tx<'_>,
    open: &mut GroupContext<'_>,
    user: &UserId,
    card: Option<&String>,
    custom: &BTreeMap<String, Option<String>>,
) -> Result<ChatReply, Reject> {
    open.members_only()?;
    let is_own = open.actor.by() == Some(user) && open.rank() != Some(Rank::Backend);
    let before = if is_own { open.member_of(tx, user)? } else { open.subordinate(tx, user)? };
    let mut member = before.clone();
    if let Some(card) = card {
        check::within(Part::Name, card.len(), LABEL_BYTES_MAX)?;
        member.card.clone_from(card);
    }
    check::change_fields(&mut member.custom, custom, MEMBER_FIELDS_MAX)?;
    if member != before {
        tx.put(key::member(&open.conversation, user), &member);
        member_index::update(tx, open.id, user);
        open.changed(tx, GroupPart::Members, Some(user));
    }
    Ok(ChatReply::Done)
}
