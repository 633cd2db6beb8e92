//! Timelines with the outbox, and threads.

use std::collections::BTreeMap;

use sdk_core::{
    SeqRanges,
    ids::Cmid,
    model::{Message, Thread, ThreadList, Timeline},
    pb,
    record::{ConversationRecord, OutgoingRecord, SendOutcome},
};

use crate::{Store, StoreError, rows::int};

impl Store {
    /// The newest `count` messages of a conversation, or of its thread with the root `thread`, and
    /// those that wait in the outbox.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn timeline(
        &self,
        conversation: &str,
        thread: Option<u64>,
        count: usize,
    ) -> Result<Timeline, StoreError> {
        let record = self.conversation_record(conversation)?.unwrap_or_default();
        let covered = covered_in(&record, thread);
        let mut messages = self.newest(conversation, thread, &covered, count.saturating_add(1))?;

        let first = record.state.first_visible.max(thread.unwrap_or(0).saturating_add(1));
        let oldest = messages.last().and_then(|message| message.seq).unwrap_or(record.state.head);
        let has_older = messages.len() > count || covered.newest_gap(first, oldest).is_some();
        messages.truncate(count);
        messages.reverse();

        mark_gaps(&mut messages, &covered);
        self.add_outbox(conversation, thread, &mut messages)?;
        self.add_details(&mut messages)?;

        let root = thread.map(|root| self.message(conversation, root)).transpose()?.flatten();
        Ok(Timeline { conversation: conversation.to_owned(), thread, root, messages, has_older })
    }

    /// One message of the history, if the user can see it.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn message(&self, conversation: &str, seq: u64) -> Result<Option<Message>, StoreError> {
        let sql = "SELECT record FROM messages WHERE conversation = ? AND seq = ?";
        let stored = self.record(sql, (conversation, int(seq)))?;

        let mut message =
            stored.and_then(|own| Message::from_history(&self.user, conversation, own));
        self.add_details(&mut message)?;
        Ok(message)
    }

    /// A message of the outbox, while it is there.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn outgoing(&self, cmid: Cmid) -> Result<Option<Message>, StoreError> {
        let record = self.record("SELECT record FROM outgoing WHERE cmid = ?", [cmid])?;
        Ok(record.map(|record| Message::from_outbox(&self.user, record)))
    }

    /// The `count` threads of a conversation that have the newest replies.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn threads(&self, conversation: &str, count: usize) -> Result<ThreadList, StoreError> {
        let sql =
            "SELECT record FROM threads WHERE conversation = ? ORDER BY last_seq DESC LIMIT ?";
        let mut threads = Vec::new();
        for thread in self.records::<pb::Thread>(sql, (conversation, int(count)))? {
            let message = self.message(conversation, thread.root)?;
            threads.push(Thread { root: thread.root, message, summary: thread.into() });
        }

        let has_more = threads.len() == count;
        Ok(ThreadList { conversation: conversation.to_owned(), threads, has_more })
    }

    /// A thread's state, if a view has had it fetched.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn thread(&self, conversation: &str, root: u64) -> Result<Option<pb::Thread>, StoreError> {
        let sql = "SELECT record FROM threads WHERE conversation = ? AND root = ?";
        self.record(sql, (conversation, int(root)))
    }

    /// Adds the senders' names, and the user's part in threads.
    pub(crate) fn add_details<'a>(
        &self,
        messages: impl IntoIterator<Item = &'a mut Message>,
    ) -> Result<(), StoreError> {
        let mut names: BTreeMap<String, String> = BTreeMap::new();
        for message in messages {
            if !names.contains_key(&message.sender) {
                let profile = self.profile(&message.sender)?.unwrap_or_default();
                names.insert(message.sender.clone(), profile.name);
            }
            message.sender_name = names.get(&message.sender).cloned().unwrap_or_default();

            if let Some((summary, root)) = message.thread.as_mut().zip(message.seq)
                && let Some(thread) = self.thread(&message.conversation, root)?
            {
                summary.unread = thread.unread;
                summary.following = thread.following;
            }
        }
        Ok(())
    }

    /// The newest `count` messages within `covered`, the newest first.
    fn newest(
        &self,
        conversation: &str,
        thread: Option<u64>,
        covered: &SeqRanges,
        count: usize,
    ) -> Result<Vec<Message>, StoreError> {
        let sql = "SELECT record FROM messages
                   WHERE conversation = ? AND thread = ? AND seq BETWEEN ? AND ? AND shown
                   ORDER BY seq DESC LIMIT ?";
        let thread = int(thread.unwrap_or(0));
        let show = |message| Message::from_history(&self.user, conversation, message);

        let mut messages = Vec::new();
        for range in covered.as_slice().iter().rev() {
            let lacking = count - messages.len();
            if lacking == 0 {
                break;
            }

            let key = (conversation, thread, int(range.low), int(range.high), int(lacking));
            messages.extend(self.records(sql, key)?.into_iter().filter_map(show));
        }
        Ok(messages)
    }

    /// A message that the server has stored goes to its place, and any other to the end.
    fn add_outbox(
        &self,
        conversation: &str,
        thread: Option<u64>,
        messages: &mut Vec<Message>,
    ) -> Result<(), StoreError> {
        let sql = "SELECT record FROM outgoing WHERE conversation = ? ORDER BY position";
        let records = self.records::<OutgoingRecord>(sql, [conversation])?;

        for record in records.into_iter().filter(|record| record.options.thread == thread) {
            let seq = match record.outcome {
                Some(SendOutcome::Stored(seq)) => seq,
                Some(SendOutcome::Failed(_)) | None => u64::MAX,
            };

            let next = messages.iter().enumerate().find(|(_, shown)| shown.seq >= Some(seq));
            match next {
                Some((_, shown)) if shown.seq == Some(seq) => {}
                Some((place, _)) => {
                    messages.insert(place, Message::from_outbox(&self.user, record));
                }
                None => messages.push(Message::from_outbox(&self.user, record)),
            }
        }
        Ok(())
    }
}

/// Where the store has every message of a timeline.
fn covered_in(record: &ConversationRecord, thread: Option<u64>) -> SeqRanges {
    let mut covered = record.covered.clone();
    if let Some(high) = thread.and_then(|root| record.threads_covered.get(&root)) {
        covered.insert(1, *high);
    }
    covered
}

fn mark_gaps(messages: &mut [Message], covered: &SeqRanges) {
    let mut previous = None;
    for message in messages {
        let span = std::mem::replace(&mut previous, message.seq).zip(message.seq);
        message.follows_gap = span.and_then(|(low, high)| covered.newest_gap(low, high)).is_some();
    }
}
