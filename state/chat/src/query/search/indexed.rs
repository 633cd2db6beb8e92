//! Search with an index, whose candidates are checked against the rows.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};

use proto::im::ConversationId;

use super::{Matcher, MessagePlace, ResultPage, VisibleRange};
use crate::{key, model::query::SearchResults};

/// Candidates that the index is asked for at once.
const CANDIDATES_MAX: usize = 1_000;
/// What reading one row by its key counts as, in rows of a scan.
const LOOKUP_ROWS: usize = 2;
/// What asking the index counts as.
const QUERY_ROWS: usize = 1_500;

/// What an index is asked for.
#[derive(Debug)]
pub struct CandidateQuery<'a> {
    /// The words and the sender.
    pub matcher: &'a Matcher,
    /// In these conversations, which ascend.
    pub conversations: &'a [ConversationId],
    /// Only places below this one.
    pub below: Option<&'a MessagePlace>,
    /// At most so many.
    pub limit: usize,
}

/// An index of all messages.
pub trait SearchIndex {
    /// The highest places of messages that may match, descending, each once. None that matches is
    /// left out before the limit is reached. `None`: the index has failed.
    fn candidates(&self, query: &CandidateQuery<'_>) -> Option<Vec<MessagePlace>>;
}

/// `None` if the index has failed.
pub(super) fn fill(
    mut page: ResultPage<'_>,
    index: &dyn SearchIndex,
    conversations: &[ConversationId],
    mut below: Option<MessagePlace>,
) -> Option<SearchResults> {
    let reader = page.reader;
    let mut ranges = BTreeMap::new();
    let mut unfinished = conversations.to_vec();
    loop {
        let candidates = index.candidates(&CandidateQuery {
            matcher: &page.matcher,
            conversations: &unfinished,
            below: below.as_ref(),
            limit: CANDIDATES_MAX,
        })?;
        let has_more = candidates.len() >= CANDIDATES_MAX;
        below = candidates.last().cloned();

        let mut finished = BTreeSet::new();
        for place in candidates {
            let conversation = conversations.binary_search(&place.conversation).ok()?;
            let conversation = conversations.get(conversation)?;
            let range = ranges.entry(conversation).or_insert_with(|| {
                page.spend(3 * LOOKUP_ROWS);
                VisibleRange::new(reader, conversation).ok()
            });
            let Some(range) = range.as_ref().filter(|range| place.seq >= range.bounds().0) else {
                // The viewer sees nothing older either, however many messages match there.
                finished.insert(conversation);
                continue;
            };
            if page.is_full() {
                return Some(page.into_continued());
            }

            page.spend(LOOKUP_ROWS);
            let message = reader.read(&key::message(conversation, place.seq));
            if let Some(message) = message.filter(|message| message.at == place.at) {
                page.examine(range, message);
            }
            page.reached = Some(place);
        }

        if !has_more {
            return Some(page.into_last());
        }
        page.spend(QUERY_ROWS);
        if page.is_full() {
            return Some(page.into_continued());
        }
        unfinished.retain(|conversation| !finished.contains(conversation));
    }
}
