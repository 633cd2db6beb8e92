//! Where the history of an imported member begins (`Rule::HistoryFromJoinedAt`).
//!
//! A member sees a group's messages from a sequence number on, but an import gives a time. Members
//! and messages are imported in either order, so the time is kept, and each import of messages
//! moves the sequence number past those that are earlier. A member without a time of joining has no
//! such row, and sees all that is imported afterwards.

use alloc::vec::Vec;

use proto::{
    im::{ConversationId, GroupId, Sequence, UserId},
    level::Rule,
    time::LogTime,
};

use super::GroupContext;
use crate::{
    community::community_of,
    conversation::counted_at,
    guard::last_stored_by,
    key::{self, table},
    model::{Head, Member},
    tx::{self, Tx},
};

/// Lets a member who has just been imported see the messages from a time on.
pub(super) fn set(tx: &mut Tx<'_>, open: &GroupContext<'_>, user: &UserId, since: LogTime) {
    if !tx.level.has(Rule::HistoryFromJoinedAt) || open.group.rules.open_history {
        return;
    }
    let row = key::member(&open.conversation, user);
    let Some(member) = tx.read(&row) else { return };

    let visible_from = first_since(tx, &open.conversation, &open.head, since);
    tx.put(row, &Member { visible_from, ..member });
    tx.put(key::history_start(open.id, user), &since);
    follow_community(tx, open, user);
}

/// Hides from a channel's new member what was written before they joined its community.
pub(super) fn follow_community(tx: &mut Tx<'_>, open: &GroupContext<'_>, user: &UserId) {
    if !tx.level.has(Rule::HistoryFromJoinedAt) {
        return;
    }
    let Some(community) = community_of(tx, open.id) else { return };
    let Some(since) = tx.read(&key::history_start(&community, user)) else { return };
    if has_open_history(tx, &community) {
        return;
    }

    let row = key::history_start(open.id, user);
    let since = tx.read(&row).map_or(since, |own| own.max(since));
    tx.put(row, &since);
    hide_earlier(tx, &open.conversation, &open.head, user, since);
}

/// Hides imported messages, of which the oldest has the time `oldest`, from the members who joined
/// after them. The work is bounded by the group's size.
pub(crate) fn on_history_imported(tx: &mut Tx<'_>, id: &GroupId, head: &Head, oldest: LogTime) {
    if !tx.level.has(Rule::HistoryFromJoinedAt) || has_open_history(tx, id) {
        return;
    }

    let conversation = ConversationId::Group(id.clone());
    let prefix = key::of_group(table::HISTORY_START, id);
    let starts: Vec<(UserId, LogTime)> = tx::rows(tx, &prefix, usize::MAX, |rest| rest.user());
    for (user, since) in starts.into_iter().filter(|(_, since)| *since > oldest) {
        hide_earlier(tx, &conversation, head, &user, since);
    }
}

/// Removes the row of a member who leaves.
pub(super) fn remove(tx: &mut Tx<'_>, id: &GroupId, user: &UserId) {
    let row = key::history_start(id, user);
    if tx.level.has(Rule::HistoryFromJoinedAt) && tx.has(&row) {
        tx.remove(row);
    }
}

fn has_open_history(tx: &Tx<'_>, id: &GroupId) -> bool {
    tx.read(&key::group(id)).is_some_and(|group| group.rules.open_history)
}

/// The hidden messages count as read, as they do for any newcomer.
fn hide_earlier(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    head: &Head,
    user: &UserId,
    since: LogTime,
) {
    let visible_from = first_since(tx, conversation, head, since);
    let row = key::member(conversation, user);
    let Some(mut member) = tx.read(&row).filter(|member| member.visible_from < visible_from) else {
        return;
    };

    member.visible_from = visible_from;
    let last_hidden = visible_from.previous();
    if member.read < last_hidden {
        member.read = last_hidden;
        member.read_counted = counted_at(tx, conversation, head, last_hidden);
        member.delivered = member.delivered.max(last_hidden);
    }
    tx.put(row, &member);
}

/// The first message that was written at or after a time, or else the next message.
fn first_since(
    tx: &Tx<'_>,
    conversation: &ConversationId,
    head: &Head,
    since: LogTime,
) -> Sequence {
    let just_before = LogTime(since.0.saturating_sub(1));
    last_stored_by(tx, conversation, head, head.head, just_before).next()
}
