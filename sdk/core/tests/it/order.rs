//! The order of requests and waiting messages.

use sdk_core::{
    Draft,
    model::{Content, SendOptions},
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
};

use crate::harness::{CHAT, Harness};

#[test]
fn hiding_and_unfollowing_wait_for_the_earlier_messages_that_would_undo_them() {
    let mut client = Harness::with_chat(pb::Conversation { head: 3, ..Default::default() });
    client.connect();
    client.answer_sync(pb::Synced::default());
    for (number, thread) in [(1, Some(3)), (2, None)] {
        let draft = Draft::Content(Content::Text { text: "bye".to_owned() });
        let options = SendOptions { thread, ..SendOptions::default() };
        client.core.send(client.now, [number; 16], CHAT, draft, options).unwrap();
    }

    let conversation = CHAT.to_owned();
    let hide = pb::ConversationHide { conversation: conversation.clone(), ..Default::default() };
    let follow = |unfollow| {
        let conversation = conversation.clone();
        Request::ThreadFollow(pb::ThreadFollow { conversation, root: 3, unfollow })
    };
    let requests = [
        Request::ConversationHide(hide),
        follow(true),
        follow(false),
        Request::UnreadGet(pb::UnreadGet {}),
    ];
    for (key, request) in (3..).zip(&requests) {
        client.core.request(client.now, [key; 16], request.clone()).unwrap();
    }
    client.run();

    let started = |client: &Harness| {
        requests.each_ref().map(|request| client.requests().any(|own| own == request))
    };
    assert_eq!(started(&client), [false, false, false, true]);
    for (seq, expected) in [(4, [false, true, true, true]), (5, [true; 4])] {
        let sent = pb::Sent { conversation: CHAT.to_owned(), seq, ..Default::default() };
        client.answer(|own| matches!(own, Request::Send(_)), Response::Sent(sent));
        assert_eq!(started(&client), expected);
    }
}
