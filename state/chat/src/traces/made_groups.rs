//! Groups that a spammer made to show their names to the people put into them.
//!
//! No row says who made a group, and its owner may have left or changed. But each membership names
//! its inviter. A group is one user's doing if that user put every other member in. One member who
//! asked to join, or whom somebody else invited, makes it a real group, which stays as it is.
//!
//! Such a group is dismissed only if nothing in it is another user's. If somebody has answered, it
//! stays, and loses only its profile. An account that is not disabled keeps all its groups, since a
//! quiet class or team looks the same.

use alloc::vec::Vec;

use proto::{
    im::{ConversationId, GroupId, UserId},
    store::{Direction, ScanControl, View},
    time::LogTime,
};

use super::{is_disabled, renaming_in};
use crate::{
    actor::VerifiedActor,
    community::channels_of,
    group::{self, GroupContext},
    key::{self, table},
    model::{
        Body, Group, Member, Message, command::GroupAction, event::GroupPart, group::GroupInfo,
        limit::MEMBERS_MAX,
    },
    tx::{self, Tx},
};

/// Most messages that are read to learn that a group has only its maker's. One with more stays.
const MESSAGES_READ_MAX: usize = 10_000;

/// The only user who can have made and filled a group, judged by its first member.
pub(super) fn likely_maker(rows: &dyn View, conversation: &ConversationId) -> Option<UserId> {
    let is_dismissed = tx::read(rows, &key::head(conversation)).is_none();
    if is_dismissed || tx::read(rows, &key::channel(conversation.group()?)).is_some() {
        return None;
    }

    let (user, member) = members(rows, conversation, 1).pop()?;
    Some(member.inviter.unwrap_or(user))
}

/// Dismisses a group that `maker` made up to `until`, or removes its profile.
pub(super) fn remove(tx: &mut Tx<'_>, id: &GroupId, maker: &UserId, until: LogTime) -> Option<()> {
    let group = tx.read(&key::group(id))?;
    if !is_disabled(tx, maker) || group.created_at > until || !is_filled_by(tx, id, maker) {
        return None;
    }

    let mut parts = channels_of(tx, id);
    parts.push(id.clone());
    let mut budget = MESSAGES_READ_MAX;
    if parts.iter().all(|part| has_only_words_of(tx, part, maker, &mut budget)) {
        let backend = VerifiedActor::backend();
        return tx.attempt(|tx| group::act(tx, &backend, id, &GroupAction::Dismiss)).ok().map(drop);
    }

    // Another owner, or an administrator, answers for the profile and may have written it.
    let has_admins = tx.read(&key::head(&ConversationId::Group(id.clone())))?.admins > 0;
    let is_handed_over = group.owner.is_some_and(|owner| owner != *maker);
    if has_admins || is_handed_over {
        return None;
    }
    parts.iter().for_each(|part| _ = clear_profile(tx, part, maker));
    Some(())
}

fn members(rows: &dyn View, conversation: &ConversationId, limit: usize) -> Vec<(UserId, Member)> {
    tx::rows(rows, &key::of_conversation(table::MEMBER, conversation), limit, |rest| rest.user())
}

/// Whether the user was in the group from its beginning, or has left, and put all others in.
fn is_filled_by(rows: &dyn View, id: &GroupId, maker: &UserId) -> bool {
    let conversation = ConversationId::Group(id.clone());
    let is_small =
        tx::read(rows, &key::head(&conversation)).is_some_and(|head| head.members <= MEMBERS_MAX);
    let is_makers =
        |(user, member): &(UserId, Member)| member.inviter.as_ref().unwrap_or(user) == maker;
    is_small && members(rows, &conversation, usize::MAX).iter().all(is_makers)
}

/// Whether no other user's announcement, message or name is in a group. Each message that is read
/// takes one from `budget`.
fn has_only_words_of(rows: &dyn View, id: &GroupId, maker: &UserId, budget: &mut usize) -> bool {
    let is_others = |user: &UserId| user != maker;
    let has_others_notice = |group: Group| {
        !group.info.notice.text.is_empty() && group.info.notice.by.as_ref().is_none_or(is_others)
    };
    // Attributes have no author.
    let has_attributes = tx::read(rows, &key::attributes(id)).is_some_and(|all| !all.is_empty());
    if has_attributes || tx::read(rows, &key::group(id)).is_some_and(has_others_notice) {
        return false;
    }

    let mut is_all_makers = true;
    let prefix = key::of_conversation(table::MESSAGE, &ConversationId::Group(id.clone()));
    rows.scan_prefix(&prefix, Direction::Up, &mut |_, row| {
        let message: Message = tx::decode(row);
        let author = message.sender.as_ref().or_else(|| Some(renaming_in(&message)?.0));
        let has_content = matches!(message.body, Body::Content(_));
        if *budget == 0 || (has_content && author.is_some_and(is_others)) {
            is_all_makers = false;
            return ScanControl::Stop;
        }
        *budget -= 1;
        ScanControl::Continue
    });
    is_all_makers
}

/// Empties a group's profile but for the announcement, which is a trace of its own. A group that
/// another user has renamed keeps it.
fn clear_profile(tx: &mut Tx<'_>, id: &GroupId, maker: &UserId) -> Option<()> {
    let backend = VerifiedActor::backend();
    let mut open = GroupContext::new(tx, &backend, id).ok()?;
    let cleared = GroupInfo { notice: open.group.info.notice.clone(), ..GroupInfo::default() };
    if open.group.info == cleared || is_renamed_by_another(tx, &open, maker) {
        return None;
    }

    open.group.info = cleared;
    open.changed(tx, GroupPart::Info, None);
    open.save(tx);
    Some(())
}

/// Only a group with system messages records that. One too long to read counts as renamed.
fn is_renamed_by_another(rows: &dyn View, open: &GroupContext<'_>, maker: &UserId) -> bool {
    if !open.policy.tips {
        return false;
    }

    let mut messages_read = 0;
    let mut is_renamed = false;
    let prefix = key::of_conversation(table::MESSAGE, &open.conversation);
    rows.scan_prefix(&prefix, Direction::Down, &mut |_, row| {
        messages_read += 1;
        let message: Message = tx::decode(row);
        let by_another = renaming_in(&message).is_some_and(|(user, _)| user != maker);
        is_renamed = by_another || messages_read > MESSAGES_READ_MAX;
        if is_renamed { ScanControl::Stop } else { ScanControl::Continue }
    });
    is_renamed
}
