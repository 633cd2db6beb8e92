//! Invariants of threads and their cursors.

use alloc::{collections::BTreeMap, vec::Vec};

use proto::{
    im::{ConversationId, Sequence, UserId},
    store::View,
};

use super::{Rule, Violation, all, hold, tasks};
use crate::{
    expiry::ExpiryTask,
    key::{self, Key, Rest, table},
    model::{Body, Head, Message, limit::THREAD_CURSORS_MAX},
    thread::{self, Thread},
    thread_cursor::ThreadCursor,
    tx,
};

/// A message, or the thread of which it is the root.
type Place = (ConversationId, Sequence);

pub(super) fn check(view: &dyn View) -> Result<(), Violation> {
    let threads: BTreeMap<Place, Thread> = all(view, table::THREAD, place)?;
    let messages: BTreeMap<Place, Message> = all(view, table::MESSAGE, place)?;
    let mut replies: BTreeMap<Place, Vec<&Message>> =
        threads.keys().map(|root| (root.clone(), Vec::new())).collect();
    for ((conversation, _), message) in &messages {
        if let Some(root) = message.options.thread {
            replies.entry((conversation.clone(), root)).or_default().push(message);
        }
    }

    for (place @ (conversation, root), replies) in &replies {
        // The rows of a dismissed group wait for housekeeping.
        let Some(head) = tx::read(view, &key::head(conversation)) else { continue };
        let holds = match threads.get(place) {
            Some(thread) => agrees(view, place, &head, thread, replies),
            None => *root < head.first && replies.iter().all(|reply| thread::is_removed(reply)),
        };
        hold(Rule::Threads, holds, || key::thread(conversation, *root).into_bytes())?;
    }

    check_indexes(view, &threads, &messages)?;
    check_cursors(view, &threads)
}

fn place(rest: &mut Rest<'_>) -> Option<Place> {
    rest.conversation().zip(rest.sequence())
}

/// Whether a thread's row, and the rows that its replies need, are what the replies make of them.
fn agrees(
    view: &dyn View,
    (conversation, root): &Place,
    head: &Head,
    thread: &Thread,
    replies: &[&Message],
) -> bool {
    let counted_before =
        |reply: &Message| tx::read(view, &key::reply(conversation, *root, reply.seq));
    let listed: Vec<_> = replies.iter().filter(|reply| counted_before(reply).is_some()).collect();
    let is_summed_up = match (&thread.summary, listed.last()) {
        (Some(summary), Some(last)) => {
            summary.last_seq == last.seq
                && summary.last_at == last.at
                && last.sender.as_ref() == Some(&summary.last_sender)
                && summary.replies as usize >= listed.len()
                && tx::read(view, &key::thread_order(conversation, last.seq)) == Some(*root)
        }
        (None, None) => *root >= head.first && thread.counted <= replies.len() as u64,
        (Some(_), None) | (None, Some(_)) => false,
    };

    let mut counted = thread.counted;
    let are_counted = replies.iter().rev().all(|reply| {
        let counts = thread::is_counted(head, &reply.options);
        counted = counted.wrapping_sub(counts.into());
        let is_gone = counts && matches!(reply.body, Body::Gone { .. });
        counted_before(reply).map_or_else(|| thread::is_removed(reply), |before| before == counted)
            && tx::read(view, &key::reply_gone(conversation, *root, reply.seq)).is_some() == is_gone
    });
    is_summed_up && are_counted
}

/// No row of an index outlasts what it points to.
fn check_indexes(
    view: &dyn View,
    threads: &BTreeMap<Place, Thread>,
    messages: &BTreeMap<Place, Message>,
) -> Result<(), Violation> {
    let is_dismissed = |conversation| view.get(key::head(conversation).bytes()).is_none();
    let order: BTreeMap<Place, Sequence> = all(view, table::THREAD_ORDER, place)?;
    for ((conversation, last), root) in &order {
        let summary =
            threads.get(&(conversation.clone(), *root)).and_then(|it| it.summary.as_ref());
        let holds = is_dismissed(conversation) || summary.is_some_and(|it| it.last_seq == *last);
        hold(Rule::Threads, holds, || key::thread_order(conversation, *last).into_bytes())?;
    }

    for table in [table::REPLY, table::REPLY_GONE] {
        let rows: BTreeMap<(Place, Sequence), ()> =
            all(view, table, |rest| place(rest).zip(rest.sequence()))?;
        for ((conversation, root), seq) in rows.keys() {
            let reply = messages.get(&(conversation.clone(), *seq));
            let holds = reply.is_some_and(|reply| reply.options.thread == Some(*root))
                || view.get(key::head(conversation).bytes()).is_none();
            hold(Rule::Threads, holds, || key::in_thread(table, conversation, *root).bytes())?;
        }
    }
    Ok(())
}

fn check_cursors(view: &dyn View, threads: &BTreeMap<Place, Thread>) -> Result<(), Violation> {
    let cursors: BTreeMap<(UserId, Place), ThreadCursor> =
        all(view, table::THREAD_CURSOR, |rest| rest.user().zip(place(rest)))?;
    let tasks: Vec<ExpiryTask> = tasks(view).into_iter().map(|(_, task)| task).collect();
    let mut counts: BTreeMap<UserId, u32> = BTreeMap::new();
    for ((user, place @ (conversation, root)), cursor) in &cursors {
        *counts.entry(user.clone()).or_default() += 1;
        let has = |row: key::Row<()>| view.get(row.bytes()).is_some();
        let is_indexed = has(key::thread_reader(conversation, *root, user))
            && has(key::thread_cursor_age(user, cursor.at, conversation, *root));

        let is_member = view.get(key::own(user, conversation).bytes()).is_some();
        let is_going = [
            ExpiryTask::ForgetThread { conversation: conversation.clone(), root: *root },
            ExpiryTask::ThreadCursors { user: user.clone(), conversation: conversation.clone() },
        ];
        let belongs = (is_member && threads.contains_key(place))
            || is_going.iter().any(|task| tasks.contains(task));
        hold(Rule::ThreadCursors, is_indexed && belongs, || {
            key::thread_cursor(user, conversation, *root).into_bytes()
        })?;
    }

    for table in [table::THREAD_READER, table::THREAD_CURSOR_AGE] {
        let prefix = Key::of(table).bytes();
        let rows = tx::keys(view, &prefix, usize::MAX, |_| Some(())).len();
        hold(Rule::ThreadCursors, rows == cursors.len(), || prefix)?;
    }
    let stored = all(view, table::THREAD_CURSOR_COUNT, |rest| rest.user())?;
    let holds = counts == stored && counts.values().all(|count| *count <= THREAD_CURSORS_MAX);
    hold(Rule::ThreadCursors, holds, || Key::of(table::THREAD_CURSOR_COUNT).bytes())
}
