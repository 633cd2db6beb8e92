//! Changes that wait, with and without a time by which the server checks what they name.

use sdk_core::{
    Draft, Error, Output,
    model::{Change, Content, EditOptions, Event, SendOptions},
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
    record::{ChangeOutcome, Write},
};

use crate::harness::{CHAT, Harness};

const LAST_AT: u64 = 3_000;
const RECALL: Change = Change::Recall { seq: 2 };

fn client() -> Harness {
    let last = Some(pb::Message { seq: 3, at: LAST_AT, ..pb::Message::default() });
    Harness::with_chat(pb::Conversation { head: 3, last, ..Default::default() })
}

fn change(client: &mut Harness, key: u8, change: Change) {
    client.core.change(client.now, [key; 16], CHAT, change, Some(2_000)).unwrap();
    client.run();
}

/// Makes a change whose caller has gone on, because the socket has ended.
fn change_offline(client: &mut Harness, key: u8, made: Change) {
    change(client, key, made);
    client.core.handle_closed(client.now, None);
    client.run();
    assert_eq!(client.results().pop(), Some(Ok(Response::Done(pb::Done {}))));
}

fn text() -> Content {
    Content::Text { text: "yes".to_owned() }
}

fn edit(options: EditOptions) -> Change {
    Change::Edit { seq: 2, content: text(), options }
}

fn is_recall(request: &Request) -> bool {
    matches!(request, Request::Withdraw(_))
}

fn is_edit(request: &Request) -> bool {
    matches!(request, Request::Edit(_))
}

fn refusal(name: &str) -> Response {
    Response::Error(pb::Error { name: name.to_owned(), ..pb::Error::default() })
}

fn reset() -> pb::Synced {
    pb::Synced { reset: true, ..pb::Synced::default() }
}

fn refusal_events(client: &Harness) -> Vec<&str> {
    let names = client.outputs.iter().filter_map(|output| match output {
        Output::Event(event) => match &**event {
            Event::ChangeRefused { failure, .. } => Some(failure.name.as_str()),
            _ => None,
        },
        _ => None,
    });
    names.collect()
}

fn is_removed(client: &Harness, key: u8) -> bool {
    client
        .writes()
        .any(|write| matches!(write, Write::RemoveChange(own) if *own.request.key == [key; 16]))
}

#[test]
fn a_server_that_checks_times_gets_changes_replies_and_read_marks_also_after_a_reset() {
    let mut client = client();
    let quote = SendOptions { reply_to: Some(2), ..SendOptions::default() };
    client.core.send(client.now, [9; 16], CHAT, Draft::Content(text()), quote).unwrap();
    client.core.mark_read(CHAT, None);
    change_offline(&mut client, 1, RECALL);

    client.connect();
    client.answer_sync(reset());
    client.connect();
    client.answer_sync(reset());

    let recall = client.frame(is_recall).unwrap();
    assert_eq!((&*recall.key, recall.as_of), (&[1; 16][..], 2_000));
    let is_quote = |request: &Request| matches!(request, Request::Send(own) if own.seen == Some(3));
    assert_eq!(client.frame(is_quote).unwrap().as_of, LAST_AT);
    assert_eq!(client.frame(|own| matches!(own, Request::Read(_))).unwrap().as_of, LAST_AT);
}

#[test]
fn a_change_without_a_time_goes_only_once_the_sync_has_confirmed_the_numbers() {
    for is_reset in [false, true] {
        let mut client = client();
        client.core.change(client.now, [1; 16], CHAT, RECALL, Some(0)).unwrap();
        client.run();
        client.core.handle_closed(client.now, None);
        client.run();
        client.connect();
        assert!(client.frame(is_recall).is_none());

        client.answer_sync(pb::Synced { reset: is_reset, ..pb::Synced::default() });
        if is_reset {
            client.connect();
            client.answer_sync(reset());
        }
        assert_eq!(client.frame(is_recall).is_none(), is_reset);
        assert_eq!(refusal_events(&client) == ["HistoryReset"], is_reset);
    }
}

#[test]
fn a_refusal_goes_to_the_caller_or_else_to_the_listeners() {
    let mut waiting = client();
    waiting.connect();
    change(&mut waiting, 1, RECALL);
    assert!(waiting.core.discard([1; 16]).is_err());
    waiting.answer(is_recall, refusal("TooLate"));
    assert!(matches!(waiting.results()[..], [Err(Error::Refused { .. })]));
    assert!(refusal_events(&waiting).is_empty() && is_removed(&waiting, 1));

    let mut gone = client();
    change_offline(&mut gone, 1, RECALL);
    gone.connect();
    gone.answer(is_recall, refusal("TooLate"));
    assert!(refusal_events(&gone) == ["TooLate"] && is_removed(&gone, 1));
}

#[test]
fn a_refused_schedule_keeps_its_text() {
    let mut client = client();
    let id = "07".repeat(16);
    let options = SendOptions::default();
    change_offline(&mut client, 1, Change::Schedule { id, at: 1, content: text(), options });

    client.connect();
    client.answer(|own| matches!(own, Request::Schedule(_)), refusal("NotMember"));
    let is_failed = |write: &Write| matches!(write, Write::Change(own) if matches!(own.outcome, Some(ChangeOutcome::Failed(_))));
    assert!(client.writes().any(is_failed) && !is_removed(&client, 1));
}

#[test]
fn changes_of_a_message_keep_their_order_but_a_recall_ends_an_edit_that_is_deferred() {
    let mut client = client();
    client.connect();
    change(&mut client, 1, edit(EditOptions::default()));
    change(&mut client, 2, edit(EditOptions::default()));
    let full = pb::Error { retry_after_ms: Some(5_000), ..pb::Error::default() };
    client.answer(is_edit, Response::Error(full));
    assert!(client.frame(is_edit).is_none());

    change(&mut client, 3, RECALL);
    client.answer(is_recall, Response::Revised(pb::Revised { revision: 1 }));
    assert!(is_removed(&client, 1) && is_removed(&client, 2));
}

#[test]
fn a_change_shows_until_the_list_has_it() {
    let mut client = client();
    client.connect();
    client.answer_sync(pb::Synced::default());
    client.core.change(client.now, [1; 16], CHAT, Change::Recall { seq: 3 }, None).unwrap();
    client.answer(is_recall, Response::Revised(pb::Revised { revision: 1 }));
    assert!(!is_removed(&client, 1));

    let id = CHAT.to_owned();
    let state =
        pb::Conversation { id, head: 3, first_visible: 1, revision: 1, ..Default::default() };
    client.answer(|own| matches!(own, Request::ConversationGet(_)), Response::Conversation(state));
    assert!(is_removed(&client, 1));
}
