//! Search without an index: merges the histories of all conversations, the newest message first.

use alloc::{collections::BTreeMap, vec::Vec};

use proto::im::{ConversationId, Sequence};

use super::{MessagePlace, ResultPage, VisibleRange, cost};
use crate::{
    key,
    model::{Message, query::SearchResults},
};

/// Most messages that are read from one conversation at once.
const CHUNK_MAX: usize = 128;

/// What waits at a place.
enum Step {
    /// The rest of a conversation. It is read from this message down, so many at once.
    Read { count: usize },
    /// A message that was read. Its content is not kept: thousands of conversations may wait.
    Message { is_match: bool, cost: usize },
}

pub(super) fn fill(
    mut page: ResultPage<'_>,
    conversations: &[ConversationId],
    below: Option<&MessagePlace>,
) -> SearchResults {
    let reader = page.reader;
    let mut ranges = BTreeMap::new();
    let mut steps = BTreeMap::new();
    for conversation in conversations {
        // The user may have been removed since: that conversation is skipped.
        let Ok(range) = VisibleRange::new(reader, conversation) else { continue };
        steps.extend(newest(&page, &range, below).map(|place| (place, Step::Read { count: 1 })));
        ranges.insert(conversation, range);
    }

    while let Some((place, step)) = steps.pop_last() {
        let Some(range) = ranges.get(&place.conversation) else { continue };
        if page.is_full() {
            return page.into_continued();
        }

        match step {
            Step::Read { count } => steps.extend(read(&page, range, place.seq, count)),
            Step::Message { is_match, cost } => {
                let row = key::message(&place.conversation, place.seq);
                match is_match.then(|| reader.read(&row)).flatten() {
                    Some(message) => page.examine(range, message),
                    None => page.spend(cost),
                }
                page.reached = Some(place);
            }
        }
    }
    page.into_last()
}

/// The place of the newest message of a range that is below the cursor.
fn newest(
    page: &ResultPage<'_>,
    range: &VisibleRange<'_>,
    below: Option<&MessagePlace>,
) -> Option<MessagePlace> {
    let conversation = range.conversation;
    let place = |at, seq| MessagePlace { at, conversation: conversation.clone(), seq };
    let (first, head) = range.bounds();
    let last = place(head.said_at, head.head);
    if first > last.seq {
        return None;
    }
    let Some(below) = below.filter(|below| last >= **below) else { return Some(last) };

    // Bisection: all before `low` are below the cursor, and none from `high` on.
    let mut low = first;
    let mut high = last.seq.next();
    let mut found = None;
    while low < high {
        let middle = Sequence(low.0.midpoint(high.0));
        let message = page.reader.read(&key::message(conversation, middle));
        match message.map(|message| place(message.at, middle)) {
            Some(place) if place >= *below => high = middle,
            // A message that was trimmed just now is older than any other.
            older => {
                found = older;
                low = middle.next();
            }
        }
    }
    found
}

/// The steps for `count` messages from one down, and for reading on with twice as many.
fn read(
    page: &ResultPage<'_>,
    range: &VisibleRange<'_>,
    from: Sequence,
    count: usize,
) -> Vec<(MessagePlace, Step)> {
    let mut steps = Vec::new();
    for (position, message) in read_down(range, from, count + 1).iter().enumerate() {
        let step = if position < count {
            Step::Message { is_match: page.matcher.matches(message), cost: cost(message) }
        } else {
            Step::Read { count: (count * 2).min(CHUNK_MAX) }
        };
        let conversation = range.conversation.clone();
        steps.push((MessagePlace { at: message.at, conversation, seq: message.seq }, step));
    }
    steps
}

/// At most `count` messages of a range, from one down.
fn read_down(range: &VisibleRange<'_>, from: Sequence, count: usize) -> Vec<Message> {
    let mut messages = Vec::new();
    if from >= range.bounds().0.max(Sequence(1)) {
        range.down(from, &mut |message| {
            messages.push(message);
            messages.len() < count
        });
    }
    messages
}
