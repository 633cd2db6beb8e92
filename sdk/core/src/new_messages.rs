//! Hands each new message to the application once, also those that came while it was away.
//!
//! A conversation's record has a cursor. The core fetches the history after it, and the driver
//! reads that from the store at the application's pace.

use crate::{
    ChatCore, SeqRange, history::TIMELINE_PAGE, link::Urgency, record::ConversationRecord,
};

impl ChatCore {
    /// A conversation, and a stored part of its history that is next to be handed over. The
    /// quietest conversation comes first, so that a busy one holds up no other.
    #[must_use]
    pub fn new_messages(&self) -> Option<(String, SeqRange)> {
        let stored = self.conversations.iter().filter_map(|record| {
            let low = next_to_hand_over(record)?;
            let high = record.covered.range_of(low)?.high;
            Some((&record.state, SeqRange { low, high }))
        });

        let (state, range) = stored.min_by_key(|(state, _)| state.active_at)?;
        Some((state.id.clone(), range))
    }

    /// The application has got the messages of a conversation up to `seq`.
    pub fn hand_over(&mut self, conversation: &str, seq: u64) {
        if let Some(record) = self.conversations.edit(conversation) {
            record.handed_over = record.handed_over.max(Some(seq));
        }
    }

    /// Where nothing was handed over yet, what the user has not read is new.
    pub(crate) fn begin_new_messages(&mut self) {
        let fetched = self.conversations.iter().filter(|record| !record.is_local);
        let cursors: Vec<(String, u64)> = fetched
            .filter(|record| record.handed_over.is_none())
            .map(|record| (record.state.id.clone(), record.state.read))
            .collect();
        cursors.iter().for_each(|(id, read)| self.hand_over(id, *read));
    }

    pub(crate) fn dispatch_new_messages(&mut self) {
        if !self.interests.new_messages {
            return;
        }

        let lacking = self.conversations.iter().filter_map(|record| {
            let next = next_to_hand_over(record).filter(|next| !record.covered.contains(*next))?;
            Some((record.state.id.clone(), next))
        });
        for (id, next) in lacking.collect::<Vec<_>>() {
            self.pull_gap(&id, next, next.saturating_add(TIMELINE_PAGE - 1), Urgency::Background);
        }
    }
}

fn next_to_hand_over(record: &ConversationRecord) -> Option<u64> {
    let next = record.handed_over?.checked_add(1)?.max(record.state.first_visible);
    (next <= record.state.head).then_some(next)
}
