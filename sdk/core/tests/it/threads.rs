//! Read marks of threads.

use sdk_core::{
    ThreadId,
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
    record::Write,
};

use crate::harness::{CHAT, Harness};

fn chat(thread_unread: u64) -> pb::Conversation {
    pb::Conversation { id: CHAT.to_owned(), head: 9, thread_unread, ..Default::default() }
}

/// A client without a connection. Of five unread replies, two are in the thread that it reads.
fn after_reading(seq: Option<u64>, following: bool) -> Harness {
    let summary = Some(pb::ThreadSummary { last_seq: 7, ..Default::default() });
    let stored = pb::Thread { summary, unread: 2, following, ..Default::default() };

    let mut client = Harness::with_chat(chat(5));
    let thread = ThreadId { conversation: CHAT.to_owned(), root: 1 };
    client.core.mark_thread_read(thread, seq, Some(stored));
    client.run();
    client
}

fn written_count(client: &Harness) -> Option<u64> {
    let counts = client.writes().filter_map(|write| match write {
        Write::Conversation(record) => Some(record.state.thread_unread),
        _ => None,
    });
    counts.last()
}

#[test]
fn reading_all_of_a_followed_thread_lowers_the_conversations_count_at_once() {
    assert_eq!(written_count(&after_reading(None, true)), Some(3));
    assert_eq!(written_count(&after_reading(Some(7), true)), Some(3));

    assert_eq!(written_count(&after_reading(Some(6), true)), None);
    assert_eq!(written_count(&after_reading(None, false)), None);
}

#[test]
fn the_servers_count_holds_once_it_has_the_mark() {
    let mut client = after_reading(None, true);
    client.connect();
    client.answer_sync(pb::Synced { conversations: vec![chat(6)], ..Default::default() });
    assert_eq!(written_count(&client), Some(3));

    client.answer(|own| matches!(own, Request::Read(_)), Response::Done(pb::Done {}));
    let counted = Response::Conversation(chat(4));
    client.answer(|own| matches!(own, Request::ConversationGet(_)), counted);
    assert_eq!(written_count(&client), Some(4));
}
