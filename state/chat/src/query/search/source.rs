//! What an index is made from: the changes of commands, and the rows for catching up.

use alloc::{boxed::Box, vec::Vec};
use core::ops::RangeInclusive;

use proto::{
    im::{ConversationId, Sequence},
    store::{Batch, space},
    time::LogTime,
};

use crate::{
    ChatRows,
    key::{self, Rest, table},
    model::{Head, Message},
    scan::Scan,
    tx,
};

const MESSAGES_START: [u8; 2] = [space::IM, table::MESSAGE];
const MESSAGES_END: [u8; 2] = [space::IM, table::MESSAGE + 1];

/// A message that a command wrote or removed. Unlike events, these include imports and purges.
#[derive(Debug)]
pub struct MessageWrite {
    pub conversation: ConversationId,
    /// Its sequence number.
    pub seq: Sequence,
    /// Left encoded, to keep the work off the thread that applies commands.
    row: Option<Box<[u8]>>,
}

impl MessageWrite {
    /// Those of a command's batch.
    pub fn all_in(batch: &Batch) -> impl Iterator<Item = Self> {
        batch.range(&MESSAGES_START, &MESSAGES_END).filter_map(|(key, row)| {
            let mut rest = Rest::of(key, &MESSAGES_START);
            let conversation = rest.conversation()?;
            Some(Self { conversation, seq: Sequence(rest.number()?), row: row.map(Box::from) })
        })
    }

    /// The message; `None` if it was removed.
    #[must_use]
    pub fn message(&self) -> Option<Message> {
        self.row.as_deref().map(tx::decode)
    }

    /// The size of the message's row.
    #[must_use]
    pub fn row_bytes(&self) -> usize {
        self.row.as_deref().map_or(0, <[u8]>::len)
    }
}

/// Which messages a conversation has, and since when.
#[derive(Debug)]
pub struct ConversationExtent {
    pub conversation: ConversationId,
    /// The messages that are kept.
    pub seqs: RangeInclusive<Sequence>,
    /// No message of it was written or removed later.
    pub changed_at: LogTime,
}

impl ChatRows<'_> {
    /// At most `limit` conversations that follow one in the order of their rows.
    #[must_use]
    pub fn conversation_extents(
        &self,
        after: Option<&ConversationId>,
        limit: usize,
    ) -> Vec<ConversationExtent> {
        let extent = |(conversation, Head { first, head, at, .. })| ConversationExtent {
            conversation,
            seqs: first..=head,
            changed_at: at,
        };
        self.all_heads(after, limit).into_iter().map(extent).collect()
    }

    /// The stored messages of a conversation in a range, ascending.
    #[must_use]
    pub fn stored_messages(
        &self,
        conversation: &ConversationId,
        seqs: &RangeInclusive<Sequence>,
    ) -> Vec<Message> {
        let scan = Scan::new(self.0, key::of_conversation(table::MESSAGE, conversation));
        scan.at_least(seqs.start().0).below(seqs.end().next().0).values(usize::MAX)
    }
}
