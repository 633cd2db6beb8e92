//! What waits while the server may have given known numbers to other messages.

use sdk_core::{
    Draft,
    model::{Content, SendOptions},
    pb::{self, client_frame::Body as Request},
    record::{SendOutcome, Stored, Write},
};

use crate::harness::{CHAT, Harness};

fn send(client: &mut Harness, number: u8, options: SendOptions) {
    let draft = Draft::Content(Content::Text { text: "yes".to_owned() });
    client.core.send(client.now, [number; 16], CHAT, draft, options).unwrap();
}

fn in_thread() -> SendOptions {
    SendOptions { thread: Some(3), ..SendOptions::default() }
}

/// A new socket, for which a reply in a thread, a quote, a plain message and a read mark wait.
fn reconnected() -> Harness {
    let mut client = Harness::with_chat(pb::Conversation { head: 3, ..Default::default() });
    send(&mut client, 1, in_thread());
    send(&mut client, 2, SendOptions { reply_to: Some(3), ..SendOptions::default() });
    send(&mut client, 3, SendOptions::default());
    client.core.mark_read(CHAT, None);
    client.connect();
    client
}

fn in_flight(client: &Harness) -> Vec<String> {
    let describe = |request: &Request| match request {
        Request::Send(send) => Some(format!("send {}", send.cmid[0])),
        Request::Read(read) => Some(format!("read {}", read.seq)),
        _ => None,
    };
    client.requests().filter_map(describe).collect()
}

fn failures(client: &Harness) -> Vec<(u8, &str)> {
    let failures = client.writes().filter_map(|write| match write {
        Write::Outgoing(record) => match &record.outcome {
            Some(SendOutcome::Failed(error)) => Some((record.cmid[0], error.name.as_str())),
            _ => None,
        },
        _ => None,
    });
    failures.collect()
}

fn reset() -> pb::Synced {
    pb::Synced { reset: true, ..pb::Synced::default() }
}

#[test]
fn replies_and_read_marks_wait_for_the_sync() {
    let mut client = reconnected();
    assert!(in_flight(&client).is_empty());

    client.answer_sync(pb::Synced::default());
    assert_eq!(in_flight(&client), ["send 1", "read 3"]);
}

#[test]
fn a_plain_message_does_not_wait_for_the_sync() {
    let mut client = Harness::with_chat(pb::Conversation::default());
    send(&mut client, 1, SendOptions::default());

    client.connect();
    assert_eq!(in_flight(&client), ["send 1"]);
}

#[test]
fn a_reset_or_a_shorter_history_fails_replies_and_drops_read_marks() {
    let shorter = pb::Conversation { id: CHAT.to_owned(), head: 2, ..Default::default() };
    for synced in [reset(), pb::Synced { conversations: vec![shorter], ..Default::default() }] {
        let mut client = reconnected();
        client.answer_sync(synced);
        assert!(in_flight(&client).is_empty());

        client.connect();
        client.answer_sync(reset());
        assert_eq!(failures(&client), [(1, "HistoryReset"), (2, "HistoryReset")]);
        assert_eq!(in_flight(&client), ["send 3"]);

        let left = client.writes().filter_map(|write| match write {
            Write::Unsynced(record) => Some(record.read),
            _ => None,
        });
        assert_eq!(left.collect::<Vec<_>>(), [Some(3), None]);
    }
}

#[test]
fn the_first_sync_of_a_new_device_fails_no_reply() {
    let mut client = Harness::new(Stored::default());
    send(&mut client, 1, in_thread());

    client.connect();
    client.answer_sync(reset());
    assert_eq!(in_flight(&client), ["send 1"]);
}
