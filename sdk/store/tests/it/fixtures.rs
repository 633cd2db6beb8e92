//! Writes as a core makes them.

use sdk_core::{
    SeqRanges,
    model::{Content, Message},
    pb,
    record::{ConversationRecord, OutgoingRecord, SendOutcome, Write},
};
use sdk_store::Store;

pub(crate) const CHAT: &str = "c:ada:bob";

pub(crate) fn store_with(writes: &[Write]) -> Store {
    let mut store = Store::in_memory("ada").unwrap();
    store.commit(writes).unwrap();
    store
}

pub(crate) fn state(id: &str) -> pb::Conversation {
    pb::Conversation { id: id.to_owned(), listed: true, first_visible: 1, ..Default::default() }
}

pub(crate) fn conversation(state: pb::Conversation, ranges: &[(u64, u64)]) -> Write {
    let mut covered = SeqRanges::default();
    ranges.iter().for_each(|(low, high)| covered.insert(*low, *high));
    Write::Conversation(Box::new(ConversationRecord { state, covered, ..Default::default() }))
}

/// The chat with these ranges of its history.
pub(crate) fn chat(ranges: &[(u64, u64)]) -> Write {
    let head = ranges.last().map_or(0, |(_, high)| *high);
    conversation(pb::Conversation { head, ..state(CHAT) }, ranges)
}

pub(crate) fn message(seq: u64, text: &str) -> pb::Message {
    let content = Some(text_content(text));
    pb::Message { seq, at: seq * 1_000, sender: "bob".to_owned(), content, ..Default::default() }
}

pub(crate) fn gone(seq: u64, how: pb::GoneHow) -> pb::Message {
    let gone = Some(pb::Gone { how: how.into(), ..Default::default() });
    pb::Message { content: None, gone, revision: 1, ..message(seq, "") }
}

pub(crate) fn messages(messages: impl IntoIterator<Item = pb::Message>) -> Write {
    Write::Messages { conversation: CHAT.to_owned(), messages: messages.into_iter().collect() }
}

pub(crate) fn outgoing(position: u8, text: &str, outcome: Option<SendOutcome>) -> Write {
    Write::Outgoing(Box::new(OutgoingRecord {
        cmid: vec![position; 16],
        conversation: CHAT.to_owned(),
        position: position.into(),
        content: Some(text_content(text)),
        outcome,
        ..Default::default()
    }))
}

pub(crate) fn texts(messages: &[Message]) -> Vec<String> {
    messages.iter().map(|message| message.content.plain_text()).collect()
}

/// The texts in the chat's timeline.
pub(crate) fn shown(store: &Store) -> Vec<String> {
    texts(&store.timeline(CHAT, None, 100).unwrap().messages)
}

fn text_content(text: &str) -> pb::Content {
    Content::Text { text: text.to_owned() }.try_into().unwrap()
}
