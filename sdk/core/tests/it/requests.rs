//! The application's own requests.

use sdk_core::{
    Error, Output,
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
};

use crate::harness::Harness;

/// The result of leaving a group, if the server refuses on the last of this many sockets.
fn refused_after(sockets: usize) -> Error {
    let mut client = Harness::with_chat(pb::Conversation::default());
    let leave = Request::GroupLeave(pb::GroupLeave { group: "team".to_owned() });
    client.core.request(client.now, leave.clone()).unwrap();
    (0..sockets).for_each(|_| client.connect());

    client.answer(|request| *request == leave, Response::Error(pb::Error::default()));
    let error = client.outputs.into_iter().find_map(|output| match output {
        Output::Response { result, .. } => result.err(),
        _ => None,
    });
    error.unwrap()
}

#[test]
fn a_refused_repetition_leaves_the_outcome_unknown() {
    assert!(matches!(refused_after(1), Error::Refused { .. }));
    assert_eq!(refused_after(2), Error::OutcomeUnknown);
}
