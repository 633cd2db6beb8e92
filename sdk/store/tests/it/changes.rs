//! How waiting changes show.

use sdk_core::{
    model::{Content, Message, Reaction},
    pb::{self, client_frame::Body as Request},
    record::{ChangeOutcome, ChangeRecord, Write},
};
use sdk_store::Store;

use crate::fixtures::{CHAT, conversation, message, messages, shown, state, store_with, texts};

fn record(position: u8, request: Request) -> Box<ChangeRecord> {
    let key = vec![position; 16].into();
    Box::new(ChangeRecord {
        conversation: CHAT.to_owned(),
        position: position.into(),
        request: pb::ClientFrame { key, body: Some(request), ..Default::default() },
        ..Default::default()
    })
}

fn edit(seq: u64, text: &str) -> Request {
    Request::Edit(pb::Edit { seq, content: message(seq, text).content, ..Default::default() })
}

fn recall(seq: u64) -> Request {
    let how = pb::GoneHow::Recalled.into();
    Request::Withdraw(pb::Withdraw { seq, how, ..Default::default() })
}

fn history() -> Store {
    let state = pb::Conversation { head: 3, last: Some(message(3, "three")), ..state(CHAT) };
    let all = [message(1, "one"), message(2, "two"), message(3, "three")];
    store_with(&[conversation(state, &[(1, 3)]), messages(all)])
}

fn stored(store: &Store, seq: u64) -> Message {
    store.message(CHAT, seq).unwrap().unwrap()
}

#[test]
fn changes_show_everywhere_and_leave_no_trace_when_they_are_taken_back() {
    let react = pb::React { seq: 2, reaction: "+".to_owned(), ..Default::default() };
    let pin = pb::PinMessage { seq: 2, ..Default::default() };
    let requests =
        [recall(1), Request::React(react), Request::PinMessage(pin), edit(3, "a"), edit(3, "b")];
    let records: Vec<_> = (1..).zip(requests).map(|(place, own)| record(place, own)).collect();
    let mut store = history();
    let before = store.timeline(CHAT, None, 9).unwrap();

    store.commit(&records.iter().cloned().map(Write::Change).collect::<Vec<_>>()).unwrap();
    assert_eq!(stored(&store, 1).content, Content::Recalled { by: "ada".to_owned() });
    assert!(store.search("one", None, 9).unwrap().is_empty());
    assert_eq!(stored(&store, 2).reactions, [Reaction { text: "+".into(), count: 1, own: true }]);
    assert!(stored(&store, 2).pinned && stored(&store, 3).edited_at.is_some());
    assert_eq!(shown(&store), ["", "two", "b"]);
    assert_eq!(store.conversation(CHAT).unwrap().unwrap().last.unwrap().content.plain_text(), "b");
    assert_eq!(store.waiting_changes().unwrap().len(), 5);

    store.commit(&records.into_iter().map(Write::RemoveChange).collect::<Vec<_>>()).unwrap();
    assert_eq!(store.timeline(CHAT, None, 9).unwrap(), before);
}

#[test]
fn a_page_is_full_although_a_message_is_being_hidden() {
    let hide = pb::HideMessages { seqs: vec![3], ..Default::default() };
    let mut store = history();
    store.commit(&[Write::Change(record(1, Request::HideMessages(hide)))]).unwrap();

    let page = store.timeline(CHAT, None, 1).unwrap();
    assert_eq!((texts(&page.messages), page.has_older), (vec!["two".to_owned()], true));
}

#[test]
fn a_change_spares_a_later_message_with_its_number_and_a_newer_revision() {
    let mut restored = record(1, recall(2));
    restored.request.as_of = 1_999;
    let mut accepted = record(2, edit(3, "mine"));
    accepted.outcome = Some(ChangeOutcome::Accepted(1));

    let mut store = history();
    store.commit(&[Write::Change(restored), Write::Change(accepted)]).unwrap();
    assert_eq!(shown(&store), ["one", "two", "mine"]);

    store.commit(&[messages([pb::Message { revision: 2, ..message(3, "later") }])]).unwrap();
    assert_eq!(shown(&store), ["one", "two", "later"]);
}

#[test]
fn schedules_and_cancellations_show_in_the_order_of_their_times_also_after_a_rebuild() {
    let cmid = |number: u8| vec![number; 16].into();
    let listed =
        |at: u8| pb::ScheduledMessage { cmid: cmid(at), at: at.into(), ..Default::default() };
    let send = Some(pb::Send { cmid: cmid(2), ..Default::default() });
    let store = store_with(&[
        Write::Scheduled(vec![listed(1), listed(3), listed(4)]),
        Write::Change(record(1, Request::Schedule(pb::Schedule { send, at: 2 }))),
        Write::Change(record(2, Request::ScheduledCancel(pb::ScheduledCancel { cmid: cmid(4) }))),
    ]);

    let times =
        |store: &Store| store.scheduled().unwrap().iter().map(|own| own.at).collect::<Vec<_>>();
    assert_eq!(times(&store), [1, 2, 3]);
    assert_eq!(times(&store.rebuild().unwrap()), [2]);
}
