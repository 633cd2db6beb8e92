//! Housekeeping: `Action::Expire` runs due tasks, a bounded number of rows at a time. An unfinished
//! task stays due.

use alloc::vec::Vec;

use proto::{
    im::{ConversationId, Reject, Sequence},
    time::LogTime,
};

use crate::{
    ChatRows,
    actor::VerifiedActor,
    expiry::{ExpiryTask, reschedule_trim, schedule, unschedule},
    group, idempotency,
    key::{self, Key, table},
    live_chat_lease, member_index, message, message_edit,
    model::{
        Body, ChatEvent, ChatReply, Head, Message, limit::EXPIRE_ROWS_MAX, message::RemovalReason,
    },
    own_unread::OwnUnread,
    relation, request_key,
    scan::Scan,
    scheduled, thread, thread_cursor,
    tx::{self, Tx},
};

/// Does what is due, about `rows` rows of it.
pub(crate) fn expire(
    tx: &mut Tx<'_>,
    requester: &VerifiedActor,
    rows: u32,
) -> Result<ChatReply, Reject> {
    requester.backend_only()?;
    let budget = usize::try_from(rows).unwrap_or(EXPIRE_ROWS_MAX).clamp(1, EXPIRE_ROWS_MAX);

    // Scheduled messages go first, but leave half of the budget to the rest.
    let mut left = budget - run_due(tx, table::SCHEDULE_WHEEL, budget.div_ceil(2));
    left -= run_due(tx, table::WHEEL, left);
    left = left.saturating_sub(idempotency::forget(tx, left));
    Ok(ChatReply::Expired { rows: u32::try_from(budget - left).unwrap_or(u32::MAX) })
}

/// Works on the due tasks of a wheel; returns how much of the budget that took.
fn run_due(tx: &mut Tx<'_>, wheel: u8, budget: usize) -> usize {
    let mut left = budget;
    for (due, task) in due_tasks(tx, wheel, budget) {
        if left == 0 {
            break;
        }
        let (used, finished) = work(tx, &task, due, left);
        if finished {
            unschedule(tx, due, &task);
        }
        left = left.saturating_sub(used.max(1));
    }
    budget - left
}

fn due_tasks(tx: &Tx<'_>, wheel: u8, limit: usize) -> Vec<(LogTime, ExpiryTask)> {
    let due = Scan::new(tx, Key::of(wheel).bytes()).below(tx.at.0.saturating_add(1));
    due.keys(limit, |rest| Some((LogTime(rest.number()?), tx::decode(rest.raw()))))
}

/// Works on a task; returns how many rows that took, and whether it is finished.
fn work(tx: &mut Tx<'_>, task: &ExpiryTask, due: LogTime, budget: usize) -> (usize, bool) {
    match task {
        ExpiryTask::FriendRequest { requester, recipient } => {
            relation::drop_request(tx, requester, recipient);
            (4, true)
        }
        ExpiryTask::JoinRequest { group, user } => {
            group::drop_request(tx, group, user);
            (4, true)
        }
        ExpiryTask::Message { conversation, seq } => {
            end_message(tx, conversation, *seq);
            (4, true)
        }
        ExpiryTask::Trim { conversation } => trim(tx, conversation, budget),
        ExpiryTask::Reactions { conversation, seq } => {
            let used = remove_reactions(tx, conversation, *seq, budget);
            (used, used < budget)
        }
        ExpiryTask::ForgetAccount(user) => group::purge::account(tx, user, budget),
        ExpiryTask::ForgetGroup(group) => group::purge::group(tx, group, budget),
        ExpiryTask::Retention { after } => change_retention(tx, after.as_ref(), budget),
        ExpiryTask::LiveLease(room) => {
            live_chat_lease::expire(tx, room);
            (3, true)
        }
        ExpiryTask::ForgetThread { conversation, root } => {
            thread_cursor::forget_thread(tx, conversation, *root, budget)
        }
        ExpiryTask::ThreadCursors { user, conversation } => {
            thread_cursor::forget_unseen(tx, user, conversation, budget)
        }
        ExpiryTask::RequestKeys(user) => request_key::forget_old(tx, user, budget),
        ExpiryTask::FillChannel { channel, after } => {
            (group::channel::fill(tx, channel, Some(after), budget), true)
        }
        ExpiryTask::JoinChannels { community, user } => {
            (group::channel::join_all(tx, community, user, due), true)
        }
        ExpiryTask::IndexMembers { group, after } => {
            (member_index::build(tx, group, after.as_ref(), budget), true)
        }
        ExpiryTask::RenameMember { user, after } => {
            (member_index::rename(tx, user, Some(after), budget), true)
        }
        ExpiryTask::Scheduled { user, key } => (scheduled::on_due(tx, user, *key), true),
    }
}

/// A message's time is over.
fn end_message(tx: &mut Tx<'_>, conversation: &ConversationId, seq: Sequence) {
    let head: Option<Head> = tx.read(&key::head(conversation));
    let message: Option<Message> = tx.read(&key::message(conversation, seq));
    let Some((mut head, mut message)) = head.zip(message) else {
        return;
    };
    if matches!(message.body, Body::Content(_)) {
        message_edit::empty(
            tx,
            conversation,
            &mut head,
            &mut message,
            (RemovalReason::Expired, None),
        );
        message_edit::revise(tx, conversation, &mut head, message);
        tx.put(key::head(conversation), &head);
    }
}

fn remove_reactions(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    seq: Sequence,
    budget: usize,
) -> usize {
    let prefix = Key::of(table::REACTION).conversation(conversation).number(seq.0).bytes();
    tx.remove_prefix(&prefix, budget)
}

/// Removes messages that are too old, and looks again when the next one is.
fn trim(tx: &mut Tx<'_>, conversation: &ConversationId, budget: usize) -> (usize, bool) {
    let Some(mut head) = tx.read(&key::head(conversation)) else {
        return (1, true);
    };
    let first = head.first;
    let mut used = 0;
    let mut out_of_budget = false;
    while let (Some(keep), Some(message)) =
        (head.retention.keep, tx.read(&key::message(conversation, head.first)))
    {
        if message.at + keep > tx.at {
            break;
        }
        used += remove_message(tx, conversation, &mut head, &message, budget.saturating_sub(used));
        if used >= budget {
            out_of_budget = true;
            break;
        }
    }
    if head.first > first {
        // What was unread may be gone: devices are to look at the head.
        head.at = tx.at;
        let (conversation, first) = (conversation.clone(), head.first);
        tx.emit(ChatEvent::Trimmed { conversation, first });
    }
    if !out_of_budget {
        reschedule_trim(tx, conversation, &mut head);
    }
    tx.put(key::head(conversation), &head);
    (used, !out_of_budget)
}

/// Removes a message and what belongs to it; moves `head.first` only if nothing is left of it.
fn remove_message(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    head: &mut Head,
    message: &Message,
    budget: usize,
) -> usize {
    let mut used = 1;
    if !message.reactions.is_empty() {
        used += remove_reactions(tx, conversation, message.seq, budget);
        if used > budget {
            return used;
        }
    }
    for number in 0..message.edits {
        tx.remove(key::edit(conversation, message.seq, number));
    }
    if message.revision > 0 {
        tx.remove(key::revision(conversation, message.revision));
    }
    if message.pinned {
        tx.remove(key::pin(conversation, message.seq));
    }
    message::unindex_mentions(tx, conversation, message);
    if matches!(message.body, Body::Gone { .. }) {
        tx.remove(key::gone(conversation, message.seq));
    }
    if let Some(sender) = &message.sender {
        let sent_later = key::sent_later(conversation, sender, message.seq);
        let own = OwnUnread { conversation, sender, thread: message.options.thread };
        if tx.has(&sent_later) {
            tx.remove(sent_later);
        } else {
            own.remove_oldest(tx, message.seq);
        }
    }
    thread::on_trimmed(tx, conversation, message);
    tx.remove(key::message(conversation, message.seq));
    head.first = message.seq.next();
    head.counted_before = message.counted;
    used + usize::from(message.edits) + message.options.mentions.users.len()
}

/// Applies the installation's retention to some conversations, and schedules the rest.
fn change_retention(
    tx: &mut Tx<'_>,
    after: Option<&ConversationId>,
    budget: usize,
) -> (usize, bool) {
    let keep = tx::settings(tx).retention;
    let heads = ChatRows(tx).all_heads(after, budget);
    let used = heads.len();
    let last = heads.last().map(|(conversation, _)| conversation.clone());
    for (conversation, mut head) in heads {
        if !head.retention.own && head.retention.keep != keep {
            head.retention.keep = keep;
            reschedule_trim(tx, &conversation, &mut head);
            tx.put(key::head(&conversation), &head);
        }
    }
    if used >= budget && last.is_some() {
        schedule(tx, tx.at, &ExpiryTask::Retention { after: last });
    }
    (used, true)
}
