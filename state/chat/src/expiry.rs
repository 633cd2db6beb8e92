//! Expiry schedule. Potentially long work is a task here, which `housekeeping` runs when it is due.

use proto::{
    im::{ClientKey, ConversationId, GroupId, LiveChatId, Sequence, UserId},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::{
    idempotency,
    key::{self, Key, table},
    model::{Head, Message},
    scan::Scan,
    tx::Tx,
};

/// Something to be done. Variants are append-only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum ExpiryTask {
    /// A friend request ends.
    FriendRequest { requester: UserId, recipient: UserId },
    /// A request to join ends.
    JoinRequest { group: GroupId, user: UserId },
    /// A message's time is over.
    Message { conversation: ConversationId, seq: Sequence },
    /// Messages of a conversation have become too old.
    Trim { conversation: ConversationId },
    /// Reactions on a message that is gone.
    Reactions { conversation: ConversationId, seq: Sequence },
    /// What is held by, and about, a deleted account.
    ForgetAccount(UserId),
    /// What is left of a dismissed group.
    ForgetGroup(GroupId),
    /// The installation's retention changed: conversations after this one still need updating.
    Retention { after: Option<ConversationId> },
    /// A live chat lease expires, unless it was renewed.
    LiveLease(LiveChatId),
    /// The cursors in a thread that retention has ended.
    ForgetThread { conversation: ConversationId, root: Sequence },
    /// A user's cursors in the threads of a conversation that the user has left or cleared.
    ThreadCursors { user: UserId, conversation: ConversationId },
    /// A scheduled message is sent, or its refusal is no longer listed.
    Scheduled { user: UserId, key: ClientKey },
    /// Request keys of a user have become too old.
    RequestKeys(UserId),
    /// The members of a community after this one come into a new channel.
    FillChannel { channel: GroupId, after: UserId },
    /// A new member of a community comes into its channels.
    JoinChannels { community: GroupId, user: UserId },
    /// The members of a large group after this one come into its index of names.
    IndexMembers { group: GroupId, after: Option<UserId> },
    /// A user's new name comes into the indexes of the groups after this one.
    RenameMember { user: UserId, after: GroupId },
}

/// Schedules a task.
pub(crate) fn schedule(tx: &mut Tx<'_>, due: LogTime, task: &ExpiryTask) {
    tx.put(key::expiry_task(due, task), &());
}

/// Cancels a scheduled task.
pub(crate) fn unschedule(tx: &mut Tx<'_>, due: LogTime, task: &ExpiryTask) {
    tx.remove(key::expiry_task(due, task));
}

/// When something is due next.
pub(crate) fn next_due(view: &dyn View) -> Option<LogTime> {
    let first_time =
        |table| Scan::new(view, Key::of(table).bytes()).keys(1, |rest| rest.number()).pop();

    let tasks = [table::WHEEL, table::SCHEDULE_WHEEL].into_iter().filter_map(first_time);
    tasks.map(LogTime).chain(first_time(table::DONE).map(idempotency::forgotten_at)).min()
}

/// Schedules the next trim of a conversation with limited retention, unless one is scheduled. The
/// caller writes the head.
pub(crate) fn begin_trim(tx: &mut Tx<'_>, conversation: &ConversationId, head: &mut Head) {
    if let (Some(keep), None) = (head.retention.keep, head.retention.due) {
        let due = tx.at + keep;
        head.retention.due = Some(due);
        schedule(tx, due, &ExpiryTask::Trim { conversation: conversation.clone() });
    }
}

/// Reschedules a conversation's trim after its retention changed. The caller writes the head.
pub(crate) fn reschedule_trim(tx: &mut Tx<'_>, conversation: &ConversationId, head: &mut Head) {
    let task = ExpiryTask::Trim { conversation: conversation.clone() };
    if let Some(due) = head.retention.due.take() {
        unschedule(tx, due, &task);
    }
    let oldest: Option<Message> = tx.read(&key::message(conversation, head.first));
    if let Some((keep, oldest)) = head.retention.keep.zip(oldest) {
        let due = oldest.at + keep;
        head.retention.due = Some(due);
        schedule(tx, due, &task);
    }
}

/// Starts applying a new retention to all conversations.
pub(crate) fn begin_retention_change(tx: &mut Tx<'_>) {
    schedule(tx, tx.at, &ExpiryTask::Retention { after: None });
}
