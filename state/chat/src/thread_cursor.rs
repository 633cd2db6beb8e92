//! Users' cursors in threads: how far they have read, and whether they follow.
//!
//! Only those who take part in a thread have a cursor, so a reply writes for its sender, the root's
//! author and those whom it names, and never for all members.

use alloc::{collections::BTreeSet, vec::Vec};

use proto::{
    im::{ConversationId, Sequence, UserId},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::{
    conversation::first_visible,
    expiry::{self, ExpiryTask},
    key::{self, Key, Rest, table},
    model::{ChatEvent, Entity, limit::THREAD_CURSORS_MAX, message::Mentions},
    thread::{OpenThread, Thread, follows_by_default},
    tx::{self, Tx},
};

/// About how many rows it takes to create or remove one cursor.
pub(crate) const ROWS_EACH: usize = 8;

/// Where a user stands in a thread.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ThreadCursor {
    /// The user has read the replies up to here.
    pub read: Sequence,
    /// Whether the user follows the thread.
    pub following: bool,
    /// When it was last written.
    pub(crate) at: LogTime,
}

/// A user's cursors in the threads of a conversation, by root.
pub(crate) fn in_conversation(
    view: &dyn View,
    user: &UserId,
    conversation: &ConversationId,
) -> Vec<(Sequence, ThreadCursor)> {
    tx::rows(view, &prefix(user, conversation), THREAD_CURSORS_MAX as usize, |rest| rest.sequence())
}

/// How far a user has read a thread; 0 without a cursor.
pub(crate) fn read_up_to(
    view: &dyn View,
    user: &UserId,
    conversation: &ConversationId,
    root: Sequence,
) -> Sequence {
    let cursor = tx::read(view, &key::thread_cursor(user, conversation, root));
    cursor.map_or(Sequence(0), |cursor| cursor.read)
}

fn prefix(user: &UserId, conversation: &ConversationId) -> Vec<u8> {
    Key::of(table::THREAD_CURSOR).user(user).conversation(conversation).bytes()
}

/// Changes a user's cursor at the user's own request.
pub(crate) fn update(
    tx: &mut Tx<'_>,
    open: &OpenThread<'_>,
    user: &UserId,
    change: impl FnOnce(&mut ThreadCursor),
) {
    if !write(tx, open, user, change) {
        return;
    }

    // Retention finds the cursors through this row.
    if open.thread.is_none() {
        tx.put(key::thread(open.conversation, open.root), &Thread::default());
    }
    // Its count of unread replies may have changed, and no head moved.
    tx.changed(user, Entity::Conversation(open.conversation.clone()));
}

/// Moves the sender's cursor up to `read`, and has those follow whom the reply concerns.
pub(crate) fn on_reply(
    tx: &mut Tx<'_>,
    open: &OpenThread<'_>,
    sender: &UserId,
    read: Sequence,
    mentions: &Mentions,
) {
    let is_member = |tx: &Tx<'_>, user| tx.has(&key::own(user, open.conversation));
    if is_member(tx, sender) {
        write(tx, open, sender, |cursor| {
            cursor.read = cursor.read.max(read);
            cursor.following = true;
        });
    }

    on_mention(tx, open, sender, &mentions.users, open.last_reply());

    // The first reply gives a cursor to who follows by default, unless that user has unfollowed.
    let peer = open.conversation.pair().and_then(|pair| pair.other(sender));
    if let Some(user) = peer.or_else(|| open.author())
        && open.last_reply().is_none()
        && is_member(tx, user)
    {
        write(tx, open, user, |_| {});
    }
}

/// Has the members follow whom a reply names. `past` is the last message that does not concern
/// them.
pub(crate) fn on_mention(
    tx: &mut Tx<'_>,
    open: &OpenThread<'_>,
    sender: &UserId,
    mentioned: &BTreeSet<UserId>,
    past: Option<Sequence>,
) {
    for user in mentioned {
        if !tx.has(&key::own(user, open.conversation)) || tx.has(&key::block(user, sender)) {
            continue;
        }
        // Who is called into a thread need not read its past.
        let is_new = !tx.has(&key::thread_cursor(user, open.conversation, open.root));
        write(tx, open, user, |cursor| {
            cursor.read = past.filter(|_| is_new).unwrap_or(cursor.read);
            cursor.following = true;
        });
    }
}

/// Changes or creates a cursor; returns whether anything was written.
fn write(
    tx: &mut Tx<'_>,
    open: &OpenThread<'_>,
    user: &UserId,
    change: impl FnOnce(&mut ThreadCursor),
) -> bool {
    let OpenThread { conversation, root, .. } = *open;
    let before = tx.read(&key::thread_cursor(user, conversation, root));
    // In a thread that has begun, a default follower lacks a cursor only if it was evicted.
    let following =
        open.last_reply().is_none() && follows_by_default(conversation, open.author(), user);
    let mut cursor = before.unwrap_or(ThreadCursor { read: Sequence(0), following, at: tx.at });
    change(&mut cursor);
    match before {
        Some(before) if before == cursor => return false,
        Some(before) => tx.remove(key::thread_cursor_age(user, before.at, conversation, root)),
        None => {
            make_room(tx, user);
            let count = tx.read(&key::thread_cursor_count(user)).unwrap_or_default();
            tx.put(key::thread_cursor_count(user), &(count + 1));
            tx.put(key::thread_reader(conversation, root, user), &());
        }
    }

    cursor.at = tx.at;
    tx.put(key::thread_cursor(user, conversation, root), &cursor);
    tx.put(key::thread_cursor_age(user, cursor.at, conversation, root), &());
    tx.changed(user, Entity::Thread(conversation.clone(), root));
    true
}

/// Forgets the oldest cursor of a user who has as many as there may be. A refusal would fail the
/// replies of others.
fn make_room(tx: &mut Tx<'_>, user: &UserId) {
    if tx.read(&key::thread_cursor_count(user)).unwrap_or_default() < THREAD_CURSORS_MAX {
        return;
    }

    let thread = |rest: &mut Rest<'_>| {
        rest.number()?;
        rest.conversation().zip(rest.sequence())
    };
    let oldest = tx::keys(tx, &key::of_user(table::THREAD_CURSOR_AGE, user), 1, thread).pop();
    if let Some((conversation, root)) = oldest {
        remove(tx, user, &conversation, root);
        tx.changed(user, Entity::Conversation(conversation));
        tx.emit(ChatEvent::ThreadCursorEvicted);
    }
}

fn remove(tx: &mut Tx<'_>, user: &UserId, conversation: &ConversationId, root: Sequence) {
    let Some(cursor) = tx.read(&key::thread_cursor(user, conversation, root)) else { return };
    tx.remove(key::thread_cursor(user, conversation, root));
    tx.remove(key::thread_reader(conversation, root, user));
    tx.remove(key::thread_cursor_age(user, cursor.at, conversation, root));
    match tx.read(&key::thread_cursor_count(user)).unwrap_or_default() {
        0 | 1 => tx.remove(key::thread_cursor_count(user)),
        count => tx.put(key::thread_cursor_count(user), &(count - 1)),
    }

    // Who has left was told that the whole conversation is gone.
    if tx.has(&key::own(user, conversation)) {
        tx.changed(user, Entity::Thread(conversation.clone(), root));
    }
}

/// A user has left or cleared a conversation: has housekeeping look at the user's cursors in it.
pub(crate) fn schedule_cleanup(tx: &mut Tx<'_>, user: &UserId, conversation: &ConversationId) {
    if !tx::keys(tx, &prefix(user, conversation), 1, |rest| rest.sequence()).is_empty() {
        let task =
            ExpiryTask::ThreadCursors { user: user.clone(), conversation: conversation.clone() };
        expiry::schedule(tx, tx.at, &task);
    }
}

/// Removes a user's cursors in the threads of a conversation of which the user sees nothing.
/// Returns how many rows that took, and whether it is done.
pub(crate) fn forget_unseen(
    tx: &mut Tx<'_>,
    user: &UserId,
    conversation: &ConversationId,
    budget: usize,
) -> (usize, bool) {
    let first = (|| {
        let head = tx.read(&key::head(conversation))?;
        let member = tx.read(&key::member(conversation, user))?;
        Some(first_visible(&head, &member, &tx.read(&key::own(user, conversation))?))
    })();
    let is_seen = |root: Sequence, first: Sequence| {
        let thread = || tx.read(&key::thread(conversation, root)).unwrap_or_default();
        root >= first || thread().has_reply_from(first)
    };

    let count = (budget / ROWS_EACH).max(1);
    let roots = in_conversation(tx, user, conversation).into_iter().map(|(root, _)| root);
    let unseen = roots.filter(|root| !first.is_some_and(|first| is_seen(*root, first)));
    let unseen: Vec<Sequence> = unseen.take(count).collect();

    unseen.iter().for_each(|root| remove(tx, user, conversation, *root));
    (unseen.len() * ROWS_EACH, unseen.len() < count)
}

/// Removes the cursors in a thread that has ended. Returns how many rows that took, and whether it
/// is done.
pub(crate) fn forget_thread(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    root: Sequence,
    budget: usize,
) -> (usize, bool) {
    let count = (budget / ROWS_EACH).max(1);
    let readers = key::in_thread(table::THREAD_READER, conversation, root).bytes();
    let readers = tx::keys(tx, &readers, count, |rest| rest.user());

    readers.iter().for_each(|user| remove(tx, user, conversation, root));
    (readers.len() * ROWS_EACH, readers.len() < count)
}
