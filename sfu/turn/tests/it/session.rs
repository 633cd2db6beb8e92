//! Authentication, allocations, permissions and channels.

use proto::time::LogTime;
use sfu_turn::protocol::{
    Action, Authenticator, Credentials, Peers, REALM, Refusal, Session,
    framing::channel_data,
    stun::{Message, attribute, method},
};

use crate::support::*;

fn allocated() -> (Server, Session, Credentials) {
    let (server, mut session, ana) = (Server::new(), Session::new(CLIENT), user("ana"));
    assert_eq!(server.ask(&mut session, &ana, allocate()), 0);
    (server, session, ana)
}

#[test]
fn a_challenged_client_allocates_once_and_may_retransmit() {
    let (server, mut session, ana) = (Server::new(), Session::new(CLIENT), user("ana"));
    let challenge = server.respond(&mut session, &allocate().finish());
    assert_eq!(code(&challenge), 401);
    let nonce = Message::parse(&challenge).unwrap().get(attribute::NONCE).unwrap();
    let packet = signed(allocate(), &ana, nonce).finish();
    let response = server.respond(&mut session, &packet);
    let message = Message::parse(&response).unwrap();
    assert!(message.verify(&ana.key(REALM)));
    assert_eq!(message.address(attribute::XOR_RELAYED_ADDRESS), Some(RELAYED));
    assert_eq!(message.address(attribute::XOR_MAPPED_ADDRESS), Some(CLIENT));
    assert_eq!(server.respond(&mut session, &packet), response);
    assert_eq!(server.ask(&mut session, &ana, allocate()), 437);
}

#[test]
fn bad_credentials_and_unsupported_requests_allocate_nothing() {
    let (server, mut session, ana) = (Server::new(), Session::new(CLIENT), user("ana"));
    let tcp = request(method::ALLOCATE).attribute(attribute::REQUESTED_TRANSPORT, &[6, 0, 0, 0]);
    let family = allocate().attribute(attribute::REQUESTED_ADDRESS_FAMILY, &[3, 0, 0, 0]);
    for (user, request, expected) in [
        (&Credentials { username: "ana".into(), ..user("ana") }, allocate(), 400),
        (&Credentials { username: format!("9{}", ana.username), ..user("ana") }, allocate(), 401),
        (&Authenticator::new(b"another cluster").issue("ana", LogTime(9_000)), allocate(), 401),
        (&server.authenticator.issue("ana", LogTime(0)), allocate(), 401),
        (&ana, request(method::ALLOCATE), 400),
        (&ana, allocate().attribute(0x1a, &[]), 420),
        (&ana, family, 440),
        (&ana, tcp, 442),
    ] {
        assert_eq!(server.ask(&mut session, user, request), expected);
        assert!(!session.is_allocated());
    }
}

#[test]
fn a_request_cannot_be_replayed_from_elsewhere_or_after_an_hour() {
    let mut server = Server::new();
    let packet = server.sign(allocate(), &user("ana")).finish();
    assert_eq!(code(&server.respond(&mut Session::new(address(100, 1)), &packet)), 438);
    server.now_s = 3_600;
    assert_eq!(code(&server.respond(&mut Session::new(CLIENT), &packet)), 438);
}

#[test]
fn only_its_participant_refreshes_an_allocation_even_with_expired_credentials() {
    let (server, mut session, _) = allocated();
    assert_eq!(server.ask(&mut session, &user("ben"), refresh(0)), 441);
    let expired = server.authenticator.issue("ana", LogTime(0));
    assert_eq!(server.ask(&mut session, &expired, refresh(600)), 0);
}

#[test]
fn attributes_after_the_signature_are_ignored() {
    let (server, mut session, ana) = allocated();
    let forged =
        server.sign(request(method::REFRESH), &ana).attribute(attribute::LIFETIME, &[0; 4]);
    assert_eq!(code(&server.respond(&mut session, &forged.finish())), 0);
    assert!(session.is_allocated());
}

#[test]
fn a_failure_to_open_a_port_uses_no_quota() {
    let (server, mut session) = (Server::new(), Session::new(CLIENT));
    let packet = server.sign(allocate(), &user("ana")).finish();
    for _ in 0..5 {
        let action = session.on_client(server.context(), &packet, |_| Err(Refusal::Capacity));
        assert!(matches!(action, Action::Refuse(Refusal::Capacity, Some(_))));
    }
}

#[test]
fn one_bad_peer_refuses_a_whole_permission_request() {
    let (server, mut session, ana) = allocated();
    for (bad, expected) in [(TARGET, 403), ("[::ffff:203.0.113.1]:7882".parse().unwrap(), 443)] {
        let both = permit(MEDIA).address(attribute::XOR_PEER_ADDRESS, bad);
        assert_eq!(server.ask(&mut session, &ana, both), expected);
        assert_eq!(server.relay(&mut session, &send(MEDIA, b"x")), Err(Refusal::Permission));
    }
}

#[test]
fn a_denied_peer_is_cut_off_in_both_directions_by_either_address() {
    let (mut server, mut session, ana) = allocated();
    assert_eq!(server.ask(&mut session, &ana, bind(0x4000, MEDIA)), 0);
    for denied in [MEDIA, TARGET] {
        server.peers = Peers::new([(MEDIA, TARGET)], &[denied.ip().into()]);
        assert_eq!(server.relay(&mut session, &channel_data(0x4000, b"x")), Err(Refusal::Peer));
        assert!(session.on_peer(server.context(), TARGET, b"x").is_err());
        assert_eq!(server.ask(&mut session, &ana, permit(MEDIA)), 403);
    }
}

#[test]
fn channels_are_unique_and_like_permissions_limited() {
    let (mut server, mut session, ana) = allocated();
    server.peers = Peers::new((0..40).map(|host| (address(host, 1), address(host, 1))), &[]);
    let mut ask = |request| server.ask(&mut session, &ana, request);
    assert_eq!(ask(bind(0x3fff, address(0, 1))), 400);
    for host in 0..32 {
        assert_eq!(ask(bind(0x4000 + u16::from(host), address(host, 1))), 0);
    }
    assert_eq!(ask(bind(0x4000, address(0, 1))), 0);
    assert_eq!(ask(bind(0x4000, address(33, 1))), 400);
    assert_eq!(ask(bind(0x4100, address(0, 1))), 400);
    assert_eq!(ask(bind(0x4100, address(33, 1))), 508);
    assert_eq!(ask(permit(address(33, 1))), 508);
}
