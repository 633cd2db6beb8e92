//! The order of earlier releases: conversations by id, and each from its last message down.

use proto::im::{
    ConversationId, Sequence,
    query::{SearchCursor, SearchResults},
};

use super::{ResultPage, VisibleRange, scan};

pub(super) fn fill(mut page: ResultPage<'_>, conversations: &[ConversationId]) -> SearchResults {
    let after = page.search.after.as_ref();
    for conversation in conversations {
        let mut from = match after {
            Some(after) if *conversation < after.conversation => continue,
            Some(after) if *conversation == after.conversation => after.before.previous(),
            _ => Sequence(u64::MAX),
        };
        // The user may have been removed since: that conversation is skipped.
        let Ok(range) = VisibleRange::new(page.reader, conversation) else { continue };
        page.spend(1);

        loop {
            let messages = scan::read_down(&range, from, scan::CHUNK_MAX);
            let Some(last) = messages.last() else { break };
            from = last.seq.previous();

            for message in messages {
                if page.rows_left == 0 || page.is_full() {
                    let conversation = conversation.clone();
                    let next = SearchCursor { at: None, conversation, before: message.seq.next() };
                    return SearchResults { messages: page.messages, next: Some(next) };
                }
                page.examine(&range, message);
            }
        }
    }
    page.into_last()
}
