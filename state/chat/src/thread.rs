//! Threads: their rows, and what a reply changes.
//!
//! A reply is a message of its conversation, but is counted in its thread alone. As in a
//! conversation, unread is derived: each reply records how many counted before it.

use proto::{
    im::{ConversationId, Reject, Sequence, UserId},
    level::Rule,
    store::Direction,
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::{
    expiry::{self, ExpiryTask},
    guard::last_seen,
    key::{self, table},
    message::SendTiming,
    message_edit,
    model::{
        Body, Head, Message, MessageOptions,
        message::{Mentions, RemovalReason},
        thread::ThreadSummary,
    },
    scan::Scan,
    thread_cursor,
    tx::Tx,
};

/// A message that has replies, or in whose thread somebody has a cursor.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Thread {
    /// `None` before the first reply, and when all are deleted.
    pub(crate) summary: Option<ThreadSummary>,
    /// How many replies count as unread.
    pub(crate) counted: u64,
}

impl Thread {
    /// Whether it has a reply at or after a sequence number.
    pub(crate) fn has_reply_from(&self, from: Sequence) -> bool {
        self.summary.as_ref().is_some_and(|summary| summary.last_seq >= from)
    }
}

/// Whether a reply counts as unread in its thread.
pub(crate) const fn is_counted(head: &Head, options: &MessageOptions) -> bool {
    head.counts && !options.no_unread
}

/// Whether a user without a cursor in a thread follows it. `author` wrote its root.
pub(crate) fn follows_by_default(
    conversation: &ConversationId,
    author: Option<&UserId>,
    user: &UserId,
) -> bool {
    conversation.pair().is_some() || author == Some(user)
}

/// Refuses a message that is not the root of a thread for somebody who sees messages from `first`
/// on. A reply that is in sight gives access to its thread, even if the root is not.
pub(crate) fn check_root(
    thread: Option<&Thread>,
    message: Option<&Message>,
    root: Sequence,
    first: Sequence,
) -> Result<(), Reject> {
    if thread.is_some_and(|thread| thread.has_reply_from(first)) {
        return Ok(());
    }

    let message = message.filter(|_| root >= first).ok_or(Reject::MessageNotFound { seq: root })?;
    match message.options.thread {
        Some(actual) => Err(Reject::NestedThread { seq: root, root: actual }),
        None => Ok(()),
    }
}

/// A thread that a command works on.
pub(crate) struct OpenThread<'a> {
    pub(crate) conversation: &'a ConversationId,
    pub(crate) root: Sequence,
    /// `None` once retention has removed the root.
    message: Option<Message>,
    pub(crate) thread: Option<Thread>,
}

impl<'a> OpenThread<'a> {
    /// Reads a thread for somebody who sees messages from `first` on.
    pub(crate) fn new(
        tx: &Tx<'_>,
        conversation: &'a ConversationId,
        root: Sequence,
        first: Sequence,
    ) -> Result<Self, Reject> {
        let thread = tx.read(&key::thread(conversation, root));
        let message = tx.read(&key::message(conversation, root));
        check_root(thread.as_ref(), message.as_ref(), root, first)?;
        Ok(Self { conversation, root, message, thread })
    }

    pub(crate) fn author(&self) -> Option<&UserId> {
        self.message.as_ref()?.sender.as_ref()
    }

    pub(crate) fn last_reply(&self) -> Option<Sequence> {
        Some(self.thread.as_ref()?.summary.as_ref()?.last_seq)
    }

    /// Refuses to begin a thread at a message whose content is gone.
    pub(crate) fn check_takes_replies(&self) -> Result<(), Reject> {
        let has_content =
            self.message.as_ref().is_some_and(|root| matches!(root.body, Body::Content(_)));
        if self.last_reply().is_some() || has_content {
            Ok(())
        } else {
            Err(Reject::MessageNotFound { seq: self.root })
        }
    }

    /// Where the sender's cursor is after the reply that follows the head.
    pub(crate) fn cursor_after_reply(
        &self,
        tx: &Tx<'_>,
        head: &Head,
        sender: &UserId,
        timing: SendTiming,
    ) -> Sequence {
        let seq = head.head.next();
        let before = || thread_cursor::read_up_to(tx, sender, self.conversation, self.root);
        let read = match timing {
            SendTiming::Now => return seq,
            SendTiming::Scheduled => return before(),
            SendTiming::Seen { seen, as_of } => {
                last_seen(tx, self.conversation, head, before(), seen, as_of)
            }
        };
        if self.last_reply().is_some_and(|last| last > read) { read } else { seq }
    }

    /// Makes the head's last message a reply, moves its sender's cursor up to `read`, and revises
    /// the root. The caller writes the head.
    pub(crate) fn add_reply(
        self,
        tx: &mut Tx<'_>,
        head: &mut Head,
        sender: &UserId,
        options: &MessageOptions,
        read: Sequence,
    ) {
        let conversation = self.conversation;
        let seq = head.head;
        let before = self.thread.clone().unwrap_or_default();
        if let Some(summary) = &before.summary {
            tx.remove(key::thread_order(conversation, summary.last_seq));
        }

        let summary = ThreadSummary {
            replies: before.summary.map_or(1, |summary| summary.replies.saturating_add(1)),
            last_seq: seq,
            last_at: tx.at,
            last_sender: sender.clone(),
        };
        let counted = before.counted + u64::from(is_counted(head, options));
        tx.put(key::thread(conversation, self.root), &Thread { summary: Some(summary), counted });
        tx.put(key::thread_order(conversation, seq), &self.root);
        tx.put(key::reply(conversation, self.root, seq), &before.counted);

        thread_cursor::on_reply(tx, &self, sender, read, &options.mentions);
        if let Some(root) = self.message {
            message_edit::revise(tx, conversation, head, root);
        }
    }

    /// Makes an imported message a reply, and revises the root. It is unread for nobody, and may
    /// lie before other replies. The caller writes the head.
    pub(crate) fn add_imported_reply(
        self,
        tx: &mut Tx<'_>,
        head: &mut Head,
        sender: &UserId,
        seq: Sequence,
        at: LogTime,
    ) {
        let conversation = self.conversation;
        let Thread { summary, counted } = self.thread.clone().unwrap_or_default();
        let replies = summary.as_ref().map_or(1, |summary| summary.replies.saturating_add(1));
        let summary = match summary {
            Some(newer) if newer.last_seq > seq => ThreadSummary { replies, ..newer },
            older => {
                if let Some(older) = older {
                    tx.remove(key::thread_order(conversation, older.last_seq));
                }
                tx.put(key::thread_order(conversation, seq), &self.root);
                ThreadSummary { replies, last_seq: seq, last_at: at, last_sender: sender.clone() }
            }
        };
        let counted_before = self.counted_before(tx, seq, counted);
        tx.put(key::reply(conversation, self.root, seq), &counted_before);
        tx.put(key::thread(conversation, self.root), &Thread { summary: Some(summary), counted });

        thread_cursor::on_reply(tx, &self, sender, seq, &Mentions::default());
        if let Some(root) = self.message {
            message_edit::revise(tx, conversation, head, root);
        }
    }

    /// How many of the thread's `counted` replies lie before a sequence number.
    fn counted_before(&self, tx: &Tx<'_>, seq: Sequence, counted: u64) -> u64 {
        let from_here = |table| {
            Scan::new(tx, key::in_thread(table, self.conversation, self.root).bytes())
                .at_least(seq.0)
        };
        let next = from_here(table::REPLY).rows(1, |rest| rest.number()).pop();
        let (next_seq, before) = next.unwrap_or((u64::MAX, counted));

        // Deleted replies in between were counted too, but have no such row.
        let gone = from_here(table::REPLY_GONE).below(next_seq).values::<()>(usize::MAX);
        before.saturating_sub(gone.len() as u64)
    }
}

/// Whether a reply is out of its thread: users see nothing of it.
pub(crate) const fn is_removed(reply: &Message) -> bool {
    matches!(reply.body, Body::Gone { how: RemovalReason::Deleted | RemovalReason::Expired, .. })
}

/// A message lost its content: if it is a reply, it is not unread any more, and may leave its
/// thread. The caller writes the head.
pub(crate) fn on_emptied(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    head: &mut Head,
    message: &Message,
) {
    let Some(root) = message.options.thread else { return };
    if is_counted(head, &message.options) {
        tx.put(key::reply_gone(conversation, root, message.seq), &());
    }

    let row = key::reply(conversation, root, message.seq);
    if tx.level.has(Rule::ThreadsDropRemoved) && is_removed(message) && tx.has(&row) {
        tx.remove(row);
        on_reply_removed(tx, conversation, head, root);
    }
}

/// Sums up a thread that has one reply less, and revises its root.
fn on_reply_removed(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    head: &mut Head,
    root: Sequence,
) {
    let Some(Thread { summary: Some(before), counted }) = tx.read(&key::thread(conversation, root))
    else {
        return;
    };
    let summary = newest_reply(tx, conversation, root).and_then(|reply| {
        Some(ThreadSummary {
            replies: before.replies.saturating_sub(1),
            last_seq: reply.seq,
            last_at: reply.at,
            last_sender: reply.sender?,
        })
    });
    tx.remove(key::thread_order(conversation, before.last_seq));
    if let Some(summary) = &summary {
        tx.put(key::thread_order(conversation, summary.last_seq), &root);
    }

    let message = tx.read(&key::message(conversation, root));
    if summary.is_none() && message.is_none() {
        end(tx, conversation, root);
        return;
    }
    tx.put(key::thread(conversation, root), &Thread { summary, counted });
    if let Some(message) = message {
        message_edit::revise(tx, conversation, head, message);
    }
}

fn newest_reply(tx: &Tx<'_>, conversation: &ConversationId, root: Sequence) -> Option<Message> {
    let prefix = key::in_thread(table::REPLY, conversation, root).bytes();
    let newest =
        Scan::new(tx, prefix).direction(Direction::Down).keys(1, |rest| rest.sequence()).pop();
    tx.read(&key::message(conversation, newest?))
}

/// Retention removes a message. A thread ends with its last message, be that a reply or the root.
pub(crate) fn on_trimmed(tx: &mut Tx<'_>, conversation: &ConversationId, message: &Message) {
    let root = message.options.thread.unwrap_or(message.seq);
    if root != message.seq {
        tx.remove(key::reply(conversation, root, message.seq));
        tx.remove(key::reply_gone(conversation, root, message.seq));
    }

    let thread = tx.read(&key::thread(conversation, root));
    if thread.is_some_and(|thread| !thread.has_reply_from(message.seq.next())) {
        tx.remove(key::thread_order(conversation, message.seq));
        end(tx, conversation, root);
    }
}

fn end(tx: &mut Tx<'_>, conversation: &ConversationId, root: Sequence) {
    tx.remove(key::thread(conversation, root));
    let task = ExpiryTask::ForgetThread { conversation: conversation.clone(), root };
    expiry::schedule(tx, tx.at, &task);
}
