//! The application's own requests.

use sdk_core::{
    Error,
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
};

use crate::harness::Harness;

/// The result of leaving a group, if the server refuses on the last of this many sockets.
fn refused_after(sockets: usize) -> Error {
    let mut client = Harness::with_chat(pb::Conversation::default());
    let leave = Request::GroupLeave(pb::GroupLeave { group: "team".to_owned() });
    client.core.request(client.now, [1; 16], leave.clone()).unwrap();
    (0..sockets).for_each(|_| client.connect());

    client.answer(|request| *request == leave, Response::Error(pb::Error::default()));
    client.results().remove(0).unwrap_err()
}

#[test]
fn a_refused_repetition_is_a_refusal() {
    assert!(matches!(refused_after(1), Error::Refused { .. }));
    assert!(matches!(refused_after(2), Error::Refused { .. }));
}

/// A client whose first socket was cut with the request in flight.
fn after_a_cut(request: Request) -> Harness {
    let mut client = Harness::with_chat(pb::Conversation::default());
    client.core.request(client.now, [1; 16], request).unwrap();
    client.connect();
    client.connect();
    client
}

#[test]
fn clearing_a_history_is_repeated_only_under_a_key_that_the_server_remembers() {
    let clear = Request::ConversationHide(pb::ConversationHide::default());
    let client = after_a_cut(clear.clone());
    assert_eq!(*client.frame(|request| *request == clear).unwrap().key, [1; 16]);

    let live = Request::LiveSend(pb::LiveSend::default());
    assert_eq!(after_a_cut(live).results(), [Err(Error::OutcomeUnknown)]);
}

#[test]
fn a_vote_is_repeated_under_its_own_key() {
    let client = after_a_cut(Request::GroupCount(pb::GroupCount::default()));
    let is_keyed =
        |request: &Request| matches!(request, Request::GroupCount(own) if *own.key == [1; 16]);
    assert!(client.frame(is_keyed).is_some());
}
