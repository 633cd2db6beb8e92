//! Threads: their rows, and what a reply changes.
//!
//! A reply is a message of its conversation, but is counted in its thread alone. As in a
//! conversation, unread is derived: each reply records how many counted before it.

use proto::im::{
    Body, ConversationId, Head, Message, MessageOptions, Reject, Sequence, UserId,
    thread::ThreadSummary,
};
use serde::{Deserialize, Serialize};

use crate::{
    expiry::{self, ExpiryTask},
    key,
    message::Timing,
    message_edit, thread_cursor,
    tx::Tx,
};

/// A message that has replies, or in whose thread somebody has a cursor.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Thread {
    /// `None` before the first reply.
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

    /// Makes the head's last message a reply, and revises the root. The caller writes the head.
    pub(crate) fn add_reply(
        self,
        tx: &mut Tx<'_>,
        head: &mut Head,
        sender: &UserId,
        options: &MessageOptions,
        timing: Timing,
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

        let read = if timing == Timing::Now { seq } else { Sequence(0) };
        thread_cursor::on_reply(tx, &self, sender, read, &options.mentions);
        if let Some(root) = self.message {
            message_edit::revise(tx, conversation, head, root);
        }
    }
}

/// A message lost its content: if it is a reply, it is not unread any more.
pub(crate) fn on_emptied(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    head: &Head,
    message: &Message,
) {
    if let Some(root) = message.options.thread.filter(|_| is_counted(head, &message.options)) {
        tx.put(key::reply_gone(conversation, root, message.seq), &());
    }
}

/// Retention removes a message. A thread ends with its last message, be that a reply or the root.
pub(crate) fn on_trimmed(tx: &mut Tx<'_>, conversation: &ConversationId, message: &Message) {
    let root = message.options.thread.unwrap_or(message.seq);
    let Some(thread) = tx.read(&key::thread(conversation, root)) else { return };
    if root != message.seq {
        tx.remove(key::reply(conversation, root, message.seq));
        tx.remove(key::reply_gone(conversation, root, message.seq));
    }
    if thread.has_reply_from(message.seq.next()) {
        return;
    }

    tx.remove(key::thread(conversation, root));
    tx.remove(key::thread_order(conversation, message.seq));
    let task = ExpiryTask::ForgetThread { conversation: conversation.clone(), root };
    expiry::schedule(tx, tx.at, &task);
}
