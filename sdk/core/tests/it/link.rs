//! What a close code means for the connection.

use prost::Message as _;
use sdk_core::{
    ChatCore, Config, Now, Output, Token,
    model::{Connection, EndReason},
    pb,
    record::Stored,
};

const REPLACED: Option<u16> = Some(4409);
const ENDED: Connection = Connection::Ended { reason: EndReason::Replaced };

fn core() -> ChatCore {
    let config = Config {
        user: "ada".into(),
        device: "phone".into(),
        platform: pb::Platform::default(),
        app_version: String::new(),
        seed: 1,
    };
    ChatCore::new(config, Stored::default())
}

/// Opens a socket, and returns the `rid` of its `connect`.
fn greet(core: &mut ChatCore) -> u32 {
    let now = Now::default();
    loop {
        match core.poll_output(now).unwrap() {
            Output::FetchToken { .. } => {
                core.handle_token(now, Ok(Token { text: "token".into(), expires_at_s: None }));
            }
            Output::Connect => core.handle_opened(now),
            Output::Frame(frame) => return frame.rid,
            _ => {}
        }
    }
}

fn connect(core: &mut ChatCore) {
    let connected = pb::Connected { user: "ada".into(), ..pb::Connected::default() };
    let body = Some(pb::server_frame::Body::Connected(connected));
    let frame = pb::ServerFrame { rid: greet(core), push: 0, body };

    core.handle_frame(Now::default(), &frame.encode_to_vec());
    assert_eq!(core.status().connection, Connection::Online);
}

#[test]
fn a_client_that_another_replaces_stays_away() {
    let mut core = core();
    connect(&mut core);

    core.handle_closed(Now::default(), REPLACED);
    assert_eq!(core.status().connection, ENDED);
}

#[test]
fn a_client_that_its_own_late_connect_may_have_replaced_comes_back_once() {
    let mut core = core();
    greet(&mut core);
    core.handle_network_change(Now::default());
    connect(&mut core);

    core.handle_closed(Now::default(), REPLACED);
    assert_eq!(core.status().connection, Connection::Offline);

    core.handle_network_change(Now::default());
    connect(&mut core);
    core.handle_closed(Now::default(), REPLACED);
    assert_eq!(core.status().connection, ENDED);
}
