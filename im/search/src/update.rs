//! What one commit changes: first documents are removed, then others are added.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use proto::im::Sequence;
use state_chat::model::{Body, Message};
use tantivy::{
    BitSet, DocId, Score, SegmentReader, TantivyError,
    index::SegmentId,
    query::{
        BitSetDocSet, ConstScorer, EmptyScorer, EnableScoring, Explanation, Query, Scorer, Weight,
    },
};

use crate::{
    feed::{CHANGE_BYTES, Change, Round},
    new_segment::NewDocument,
    schema::{self, IdHasher},
    snapshot,
};

/// Conversations are named by their hashes.
pub(crate) struct Update {
    hasher: IdHasher,
    pub(crate) removed: BTreeMap<u64, RemovedMessages>,
    pub(crate) added: Vec<NewDocument>,
    /// About what it takes in memory.
    pub(crate) bytes: usize,
}

/// The messages to remove of one conversation.
#[derive(Debug, Default)]
pub(crate) struct RemovedMessages {
    below: Sequence,
    seqs: BTreeSet<Sequence>,
}

impl Update {
    pub(crate) const fn new(hasher: IdHasher) -> Self {
        Self { hasher, removed: BTreeMap::new(), added: Vec::new(), bytes: 0 }
    }

    /// The update for some changes. Text that came and went among them never reaches the disk.
    pub(crate) fn of(hasher: IdHasher, rounds: &[Round]) -> Self {
        let mut update = Self::new(hasher);
        for change in rounds.iter().flat_map(|round| round.iter()).rev() {
            update.take_earlier(change);
        }
        update
    }

    fn take_earlier(&mut self, Change { at, write }: &Change) {
        let conversation = self.hasher.conversation(&write.conversation);
        let removed = self.removed.get(&conversation);
        if removed.is_some_and(|removed| removed.seqs.contains(&write.seq)) {
            return;
        }

        match write.message() {
            Some(message) if matches!(message.body, Body::Content(_)) => {
                if message.revision == 0 {
                    self.add(conversation, &message);
                } else if message.edited_at.unwrap_or(message.at) == *at {
                    // Other revisions, such as reactions, leave the text as it is.
                    self.remove(conversation, write.seq);
                    self.add(conversation, &message);
                }
            }
            Some(_) | None => self.remove(conversation, write.seq),
        }
    }

    pub(crate) fn add(&mut self, conversation: u64, message: &Message) {
        let Body::Content(content) = &message.body else { return };
        let text = state_chat::plain_text(content);

        self.bytes += text.len() + 2 * CHANGE_BYTES;
        let row = schema::row(self.hasher, conversation, message);
        self.added.push(NewDocument { row, plain_text: text });
    }

    pub(crate) fn remove(&mut self, conversation: u64, seq: Sequence) {
        self.bytes += size_of::<Sequence>();
        self.removed.entry(conversation).or_default().seqs.insert(seq);
    }

    pub(crate) fn remove_below(&mut self, conversation: u64, seq: Sequence) {
        self.bytes += CHANGE_BYTES;
        self.removed.entry(conversation).or_default().below = seq;
    }
}

/// The documents to remove, as one query. A term for each message would be simpler, but would cost
/// every message an entry in the dictionary.
#[derive(Clone, Debug)]
pub(crate) struct RemovalQuery {
    pub(crate) removed: Arc<BTreeMap<u64, RemovedMessages>>,
    /// The segments that the same update adds. They have the new texts of edited messages.
    pub(crate) spared: Vec<SegmentId>,
}

impl Query for RemovalQuery {
    fn weight(&self, _: EnableScoring<'_>) -> tantivy::Result<Box<dyn Weight>> {
        Ok(Box::new(self.clone()))
    }
}

impl Weight for RemovalQuery {
    fn scorer(&self, segment: &SegmentReader, boost: Score) -> tantivy::Result<Box<dyn Scorer>> {
        if self.spared.contains(&segment.segment_id()) {
            return Ok(Box::new(EmptyScorer));
        }
        let seqs = snapshot::column(segment, schema::SEQ)?;
        let conversations = segment.inverted_index(schema::CONVERSATION)?;

        let mut documents = BitSet::with_max_value(segment.max_doc());
        for (conversation, removed) in self.removed.iter() {
            snapshot::each_document(&conversations, *conversation, |document| {
                let seq = Sequence(seqs.get_val(document));
                if seq < removed.below || removed.seqs.contains(&seq) {
                    documents.insert(document);
                }
            })?;
        }
        Ok(Box::new(ConstScorer::new(BitSetDocSet::from(documents), boost)))
    }

    fn explain(&self, _: &SegmentReader, _: DocId) -> tantivy::Result<Explanation> {
        Err(TantivyError::InvalidArgument("a removal has no score".to_owned()))
    }
}
