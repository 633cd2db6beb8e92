//! Which messages are new to the application.

use sdk_core::{
    Interests, SeqRange,
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
    record::Write,
};

use crate::harness::{CHAT, Harness};

fn is_pull(request: &Request) -> bool {
    matches!(request, Request::Pull(_))
}

/// Answers the pull in flight, which goes down from its start.
fn answer_pull(client: &mut Harness) {
    let Some(Request::Pull(pull)) = client.requests().find(|own| is_pull(own)) else { panic!() };
    let next = Some(pull.from - u64::from(pull.limit));
    let page = pb::Messages { first: 1, head: 200, next, ..pb::Messages::default() };
    client.answer(is_pull, Response::Messages(page));
}

#[test]
fn what_was_unread_is_fetched_and_handed_over_in_order_also_if_it_is_read_meanwhile() {
    let mut client =
        Harness::with_chat(pb::Conversation { head: 200, read: 60, ..Default::default() });
    client.connect();
    assert!(client.frame(is_pull).is_none());

    client.core.set_interests(Interests { new_messages: true, ..Interests::default() });
    client.core.mark_read(CHAT, None);
    client.run();
    answer_pull(&mut client);
    assert_eq!(
        client.core.new_messages(),
        Some((CHAT.to_owned(), SeqRange { low: 61, high: 110 }))
    );
    assert!(client.frame(is_pull).is_none(), "it fetches at the application's pace");

    client.core.hand_over(CHAT, 110);
    client.run();
    assert!(
        client
            .writes()
            .any(|write| matches!(write, Write::Conversation(own) if own.handed_over == Some(110)))
    );
    answer_pull(&mut client);
    assert_eq!(client.core.new_messages().unwrap().1, SeqRange { low: 111, high: 160 });
}

#[test]
fn a_conversation_that_appears_later_is_new_since_the_first_call_or_the_joining_though_read() {
    for (id, last_old) in [("c:ada:cy", 1), ("g:team", 2)] {
        let mut client = Harness::with_chat(pb::Conversation::default());
        client.now.unix_ms = 15;
        client.core.set_interests(Interests { new_messages: true, ..Interests::default() });
        client.connect();
        client.answer_sync(pb::Synced::default());

        client.connect();
        let state = pb::Conversation {
            id: id.to_owned(),
            head: 3,
            read: 3,
            at: 30,
            first_visible: 1,
            ..Default::default()
        };
        client.answer_sync(pb::Synced { conversations: vec![state], ..Default::default() });
        if id == "g:team" {
            let member = Some(pb::Member { joined_at: 25, ..Default::default() });
            let group = Response::Group(pb::Group { member, ..Default::default() });
            client.answer(|own| matches!(own, Request::GroupGet(_)), group);
        }

        let message = |seq| pb::Message { seq, at: seq * 10, ..Default::default() };
        let page = pb::Messages { messages: [3, 2, 1].map(message).into(), ..Default::default() };
        let is_search = |own: &Request| matches!(own, Request::Pull(pull) if pull.limit == 100);
        client.answer(is_search, Response::Messages(page));

        let cursors = client.writes().filter_map(|write| match write {
            Write::Conversation(own) if own.state.id == id => {
                Some((own.handed_over, own.new_since))
            }
            _ => None,
        });
        assert_eq!(cursors.last(), Some((Some(last_old), None)));
    }
}
