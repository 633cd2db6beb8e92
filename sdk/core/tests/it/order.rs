//! The order of requests and waiting messages.

use prost::Message as _;
use sdk_core::{
    Draft,
    model::{Content, SendOptions, SettingsChange},
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
};

use crate::harness::{CHAT, Harness};

/// A synced client whose chat has its last message at the time 100.
fn synced() -> Harness {
    let state = pb::Conversation { head: 3, active_at: 100, ..Default::default() };
    let mut client = Harness::with_chat(state);
    client.connect();
    client.answer_sync(pb::Synced::default());
    client
}

fn send(client: &mut Harness, number: u8) {
    let draft = Draft::Content(Content::Text { text: "bye".to_owned() });
    client.core.send(client.now, [number; 16], CHAT, draft, SendOptions::default()).unwrap();
}

fn answer_send(client: &mut Harness, seq: u64, at: u64) {
    let sent = pb::Sent { conversation: CHAT.to_owned(), seq, at, ..Default::default() };
    client.answer(|own| matches!(own, Request::Send(_)), Response::Sent(sent));
}

fn hide(client: &mut Harness, as_of: u64) {
    let conversation = CHAT.to_owned();
    let hide = pb::ConversationHide { conversation, clear: true, keep_listed: false };
    client.core.request_as_of(client.now, [8; 16], as_of, Request::ConversationHide(hide)).unwrap();
}

fn pin(client: &mut Harness) {
    let change = SettingsChange { pinned: Some(true), ..SettingsChange::default() };
    client.core.change_settings([9; 16], CHAT, change).unwrap();
}

fn is_hiding(request: &Request) -> bool {
    matches!(request, Request::ConversationHide(_))
}

fn is_pin(request: &Request) -> bool {
    matches!(request, Request::ConversationSet(_))
}

/// Whether the hiding and the pin are in flight.
fn in_flight(client: &mut Harness) -> (bool, bool) {
    client.run();
    (client.requests().any(is_hiding), client.requests().any(is_pin))
}

#[test]
fn a_hiding_spares_a_message_that_comes_while_it_waits() {
    let mut client = synced();
    hide(&mut client, 0);

    let message = pb::Message { seq: 4, at: 200, sender: "bob".into(), ..Default::default() };
    let conversation = CHAT.to_owned();
    let push = pb::MessagePush { conversation, message: Some(message), ..Default::default() };
    let frame = pb::ServerFrame { rid: 0, push: 1, body: Some(Response::Message(push)) };
    client.core.handle_frame(client.now, &frame.encode_to_vec());
    client.run();
    assert_eq!(client.frame(is_hiding).unwrap().as_of, 100);
}

#[test]
fn a_hiding_covers_the_earlier_messages_of_its_device_unless_it_names_a_time() {
    for (given, expected) in [(0, 200), (50, 50)] {
        let mut client = synced();
        send(&mut client, 1);
        hide(&mut client, given);
        send(&mut client, 2);
        answer_send(&mut client, 4, 200);
        answer_send(&mut client, 5, 300);
        assert_eq!(client.frame(is_hiding).unwrap().as_of, expected);
    }

    // The message has its response, and its push is still to come.
    let mut client = synced();
    send(&mut client, 1);
    answer_send(&mut client, 4, 200);
    hide(&mut client, 0);
    client.run();
    assert_eq!(client.frame(is_hiding).unwrap().as_of, 200);
}

#[test]
fn a_hiding_of_a_new_conversation_takes_no_time_from_the_devices_clock() {
    const NEW: &str = "c:ada:cy";
    let mut client = synced();
    client.now.unix_ms = 500;
    let draft = Draft::Content(Content::Text { text: "hello".to_owned() });
    client.core.send(client.now, [1; 16], NEW, draft, SendOptions::default()).unwrap();
    let conversation = NEW.to_owned();
    let hide = pb::ConversationHide { conversation, clear: true, keep_listed: false };
    client.core.request(client.now, [8; 16], Request::ConversationHide(hide)).unwrap();

    let sent = pb::Sent { conversation: NEW.to_owned(), seq: 1, at: 200, ..Default::default() };
    client.answer(|own| matches!(own, Request::Send(_)), Response::Sent(sent));
    assert_eq!(client.frame(is_hiding).unwrap().as_of, 200);
}

#[test]
fn a_pin_waits_for_the_earlier_hiding_that_would_undo_it() {
    let mut client = synced();
    send(&mut client, 1);
    hide(&mut client, 0);
    pin(&mut client);
    assert_eq!(in_flight(&mut client), (false, false));

    answer_send(&mut client, 4, 200);
    assert_eq!(in_flight(&mut client), (true, false));
    client.answer(is_hiding, Response::Done(pb::Done {}));
    assert_eq!(in_flight(&mut client), (false, true));
}

#[test]
fn a_hiding_waits_for_the_earlier_pin_that_it_undoes() {
    let mut client = synced();
    pin(&mut client);
    hide(&mut client, 0);
    assert_eq!(in_flight(&mut client), (false, true));

    client.answer(is_pin, Response::Done(pb::Done {}));
    assert_eq!(in_flight(&mut client), (true, false));
}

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
