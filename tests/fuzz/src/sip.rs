//! Fuzz targets for what telephones and carriers send.

use std::{net::SocketAddr, time::Duration};

use live_core::phone_protocol::PhoneCodec;
use phone_core::{
    address::Uri,
    call::{Call, CallOutput, Invitation, LocalEnd},
    digest::{Credentials, DigestHeader},
    flow::{AddressGuard, Flow, Transport},
    message::Message,
    network::{Arrival, NetworkRequest},
    rtp::RtpSession,
    sdp::{Encryption, MasterKey, MediaPolicy, Negotiator},
};

const PEER: &str = "192.0.2.2:5060";
/// Between two messages, or two packets, of one input.
const SEPARATOR: u8 = 0x1e;

/// Messages of one peer. The first may begin a call, and all go to one that we have dialled.
pub fn call(data: &[u8]) {
    let _ = Message::length_in_stream(data);
    let flow = Flow { transport: Transport::Udp, peer: peer(), listener: None };
    let credentials = Credentials { username: "account".into(), password: "secret".into() };
    let invitation = Invitation {
        call_id: "call".into(),
        uri: "sip:200@192.0.2.2".into(),
        from: "<sip:100@192.0.2.1>".into(),
        to: "<sip:200@192.0.2.2>".into(),
        headers: Vec::new(),
        credentials: Some(credentials.clone()),
    };
    let mut now = Duration::ZERO;
    let dialled = Call::outgoing(end(), negotiator(), invitation, flow.clone(), &[], now);
    let mut calls = vec![dialled.with_redirects(Box::new(|_| true))];

    for message in data.split(|byte| *byte == SEPARATOR).filter_map(|it| Message::parse(it).ok()) {
        let _ = message.headers.iter().filter_map(|(_, value)| Uri::in_header(value)).count();
        let _ = DigestHeader::of_request(&message).any(|it| it.proves(&credentials, "INVITE"));
        if calls.len() == 1 && message.request_method() == Some("INVITE") {
            calls.extend(Call::incoming(end(), negotiator(), &message, &flow, now).ok());
        }
        now += Duration::from_secs(1);
        for call in &mut calls {
            call.handle_arrival(&Arrival::Message(message.clone(), flow.clone()), now);
            call.ring(now);
            call.answer(&[], now);
            call.transfer("tel:300", &[], now + Duration::from_secs(30), now);
            drain(call);
        }
    }

    for mut call in calls {
        call.hang_up(480, Vec::new(), now);
        for _ in 0..1_000 {
            call.handle_timeout(call.next_timeout().unwrap_or(now));
            drain(&mut call);
            if call.next_timeout().is_none() {
                break;
            }
        }
        assert!(call.is_finished(), "a call that was hung up must not stay");
    }
}

/// An offer, and then the packets of its sender.
pub fn rtp(data: &[u8]) {
    let mut parts = data.split(|byte| *byte == SEPARATOR);
    let mut negotiator = negotiator();
    if negotiator.answer(parts.next().unwrap_or_default()).is_err() {
        return;
    }
    let plan = negotiator.plan().cloned().expect("an answer has a plan");
    let mut session = RtpSession::new(plan, end().guard, [1, 2, 3]);
    for packet in parts {
        let _ = session.receive(peer(), &mut packet.to_vec());
        if let Some((to, _)) = session.send(&[0; 160]) {
            assert_eq!(to.ip(), peer().ip(), "audio has passed the address guard");
        }
    }
}

fn drain(call: &mut Call) {
    while let Some(output) = call.poll_output() {
        if let CallOutput::Network(NetworkRequest::Transmit(flow, _)) = output {
            assert_eq!(flow.peer.ip(), peer().ip(), "a message has passed the address guard");
        }
    }
}

fn peer() -> SocketAddr {
    PEER.parse().expect("an address")
}

fn end() -> LocalEnd {
    let guard = AddressGuard { peer: peer().ip(), is_reachable: |_| false };
    LocalEnd { address: "192.0.2.1:5060".parse().expect("an address"), tag: "ours".into(), guard }
}

fn negotiator() -> Negotiator {
    let policy = MediaPolicy { codecs: PhoneCodec::ALL.to_vec(), encryption: Encryption::Allowed };
    Negotiator::new("192.0.2.1:10000".parse().expect("an address"), policy, 1, MasterKey([0; 30]))
}
