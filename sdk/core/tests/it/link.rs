//! What a close code, a token and the server's clock mean for the connection.

use std::time::Duration;

use prost::Message as _;
use sdk_core::{
    ChatCore, Config, Error, Now, Output, Token, Topic,
    model::{Connection, EndReason},
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
    record::Stored,
};

use crate::harness::{Harness, LEVEL};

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
    let connected =
        pb::Connected { user: "ada".into(), feature_level: LEVEL, ..pb::Connected::default() };
    let body = Some(Response::Connected(connected));
    let frame = pb::ServerFrame { rid: greet(core), push: 0, body };

    core.handle_frame(Now::default(), &frame.encode_to_vec());
    assert_eq!(core.status().connection, Connection::Online);
}

#[test]
fn batches_that_nest_too_deep_end_the_socket() {
    let mut core = core();
    connect(&mut core);

    let wrap = |frame, _| pb::ServerFrame {
        body: Some(Response::Batch(pb::ServerBatch { frames: vec![frame] })),
        ..pb::ServerFrame::default()
    };
    let deep = (0..=pb::nesting::NESTING_MAX).fold(pb::ServerFrame::default(), wrap);
    core.handle_frame(Now::default(), &deep.encode_to_vec());
    assert_eq!(core.status().connection, Connection::Offline);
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

#[test]
fn the_servers_reason_is_kept_until_the_client_is_online() {
    let mut core = core();
    greet(&mut core);
    let reason = pb::Error { code: 1004, name: "TokenForged".into(), ..pb::Error::default() };
    let closing = pb::Closing { code: 4401, reason: Some(reason.clone()), ..Default::default() };
    let frame = pb::ServerFrame { rid: 0, push: 0, body: Some(Response::Closing(closing)) };

    core.handle_frame(Now::default(), &frame.encode_to_vec());
    core.handle_closed(Now::default(), Some(4401));
    assert_eq!(core.last_failure(), Some(&Error::Refused { failure: reason.into() }));

    core.handle_network_change(Now::default());
    connect(&mut core);
    assert_eq!(core.last_failure(), None);
}

#[test]
fn a_server_that_is_too_old_is_left_and_tried_again() {
    let mut core = core();
    let connected =
        pb::Connected { user: "ada".into(), feature_level: LEVEL - 1, ..pb::Connected::default() };
    let body = Some(Response::Connected(connected));
    let frame = pb::ServerFrame { rid: greet(&mut core), push: 0, body };

    core.handle_frame(Now::default(), &frame.encode_to_vec());
    assert_eq!(core.status().connection, Connection::Offline);
    assert!(
        matches!(core.last_failure(), Some(Error::Refused { failure }) if failure.code == 5011)
    );

    core.handle_network_change(Now::default());
    connect(&mut core);
}

fn is_renewal(request: &Request) -> bool {
    matches!(request, Request::Renew(_))
}

fn is_handshake(request: &Request) -> bool {
    matches!(request, Request::Connect(_))
}

/// A client whose clock is years behind, `after_s` after it connected with a token of `life_s`.
fn with_token(life_s: u64, after_s: u64) -> Harness {
    const SERVER_TIME_S: u64 = 1_800_000_000;
    let connected = pb::Connected {
        user: "ada".into(),
        server_time: SERVER_TIME_S * 1_000,
        token_expires_at: SERVER_TIME_S.saturating_add(life_s),
        ping_every_ms: u32::MAX,
        feature_level: LEVEL,
        ..pb::Connected::default()
    };

    let mut client = Harness::with_chat(pb::Conversation::default());
    client.answer(is_handshake, Response::Connected(connected));
    client.answer_sync(pb::Synced::default());
    client.now.uptime = Duration::from_secs(after_s);
    client.run();
    client
}

#[test]
fn a_token_is_renewed_once_near_its_end_by_the_servers_clock() {
    const MONTH_S: u64 = 30 * 24 * 60 * 60;
    let renewals = |life_s, after_s| {
        with_token(life_s, after_s).requests().filter(|request| is_renewal(request)).count()
    };

    assert_eq!([renewals(12, 5), renewals(12, 6)], [0, 1]);
    assert_eq!([renewals(MONTH_S, MONTH_S - 61), renewals(MONTH_S, MONTH_S - 60)], [0, 1]);
    assert_eq!(renewals(u64::MAX, MONTH_S), 0);
}

#[test]
fn a_renewal_with_the_token_of_another_user_ends_the_connection() {
    let mut client = with_token(12, 6);
    client.answer(is_renewal, Response::Error(pb::Error { code: 1010, ..pb::Error::default() }));
    client.now.uptime += Duration::from_secs(1);

    let connected = pb::Connected { user: "bob".into(), ..pb::Connected::default() };
    client.answer(is_handshake, Response::Connected(connected));
    assert_eq!(client.core.status().connection, Connection::Ended { reason: EndReason::WrongUser });
}

#[test]
fn the_badge_is_read_again_when_a_mute_ends_by_the_servers_clock() {
    let mut client =
        Harness::with_chat(pb::Conversation { muted_until: 9_000, ..Default::default() });
    client.server_ahead_ms = 7_000;
    client.connect();
    client.outputs.clear();
    assert_eq!(client.core.poll_timeout(), Some(Duration::from_secs(2)));

    client.now = Now { uptime: Duration::from_secs(2), unix_ms: 2_000 };
    client.run();
    assert_eq!(client.outputs, [Output::Changed([Topic::Conversations].into())]);
    assert_eq!(client.core.server_time_ms(client.now), 9_000);
}
