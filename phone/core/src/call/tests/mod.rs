//! What all tests of calls share, and those of a single dialog.

mod early;
mod retries;
mod rfc3665;
mod routes;
mod seeded;

use live_core::phone_protocol::PhoneCodec;

use super::*;
use crate::{
    address::Uri,
    digest::DigestHeader,
    flow::{AddressGuard, Listener},
    hang_up::HangUp,
    sdp::{Encryption, MasterKey, MediaPolicy},
};

const OFFER: &str = "v=0\r\no=- 1 1 IN IP4 192.0.2.2\r\ns=-\r\nc=IN IP4 192.0.2.2\r\nt=0 0\r\nm=audio 4000 RTP/AVP 0\r\n";

/// A call with its clock, and the carrier's side as far as a test plays it.
struct Line {
    call: Call,
    now: Duration,
    sent: VecDeque<(Flow, Message)>,
    /// The flow of the last message that was sent.
    last_flow: Flow,
    events: Vec<CallOutput>,
}

fn flow() -> Flow {
    Flow { transport: Transport::Udp, peer: "192.0.2.2:5060".parse().unwrap(), listener: None }
}

fn tcp() -> Flow {
    Flow { transport: Transport::Tcp, ..flow() }
}

/// As the resolver gives it.
fn server(transport: Transport, address: &str, host: &str) -> Flow {
    let address = address.parse().unwrap();
    Flow { transport, peer: address, listener: Some(Listener { address, host: host.into() }) }
}

fn end() -> LocalEnd {
    let is_reachable = |ip: std::net::IpAddr| !ip.to_string().starts_with("10.");
    let guard = AddressGuard { peer: flow().peer.ip(), is_reachable };
    LocalEnd { address: "192.0.2.1:5060".parse().unwrap(), tag: "ours".into(), guard }
}

fn negotiator() -> Negotiator {
    let policy = MediaPolicy { codecs: PhoneCodec::ALL.to_vec(), encryption: Encryption::Disabled };
    Negotiator::new("192.0.2.1:10000".parse().unwrap(), policy, 1, MasterKey([0; 30]))
}

/// A request of the carrier.
fn request(method: &str, number: u32) -> Message {
    let tag = if number == 1 && method != "ACK" { "" } else { ";tag=ours" };
    Message::request(method, "sip:100@192.0.2.1")
        .with("Via", &format!("SIP/2.0/UDP 192.0.2.2;branch=z9hG4bK{number}"))
        .with("From", "<sip:200@example.com>;tag=theirs")
        .with("To", &format!("<sip:100@example.com>{tag}"))
        .with("Call-ID", "call")
        .with("CSeq", &format!("{number} {method}"))
}

fn invite(number: u32) -> Message {
    request("INVITE", number).with_body(SDP, OFFER.into())
}

fn notify(number: u32, event: &str, code: u16) -> Message {
    let status = format!("SIP/2.0 {code} {}\r\n", Status::new(code).reason);
    request("NOTIFY", number).with("Event", event).with_body("message/sipfrag", status.into())
}

fn credentials() -> Credentials {
    Credentials { username: "account".into(), password: "secret".into() }
}

fn challenge(request: &Message) -> Message {
    let value = crate::digest::challenge("carrier", "n", false);
    request.response(407, "proxy", &flow()).with("Proxy-Authenticate", &value)
}

fn is_authorized(request: &Message) -> bool {
    DigestHeader::of_request(request).any(|it| it.proves(&credentials(), request.sequence().1))
}

fn accept(request: &Message, tag: &str) -> Message {
    request
        .response(200, tag, &flow())
        .with("Contact", "<sip:200@192.0.2.3>")
        .with_body(SDP, OFFER.into())
}

impl Line {
    fn of(call: Call) -> Self {
        let mut line = Self {
            call,
            now: Duration::ZERO,
            sent: VecDeque::new(),
            last_flow: flow(),
            events: Vec::new(),
        };
        line.drain();
        line
    }

    fn ringing(invite: &Message) -> Self {
        let mut line =
            Self::of(Call::incoming(end(), negotiator(), invite, &flow(), Duration::ZERO).unwrap());
        line.act(Call::ring);
        assert_eq!(line.lines(), ["100", "180"]);
        line
    }

    /// With the 200 that was sent.
    fn answered(invite: &Message) -> (Self, Message) {
        let mut line = Self::ringing(invite);
        line.act(|call, now| call.answer(&[], now));
        let response = line.next();
        line.receive(&request("ACK", 1));
        line.events.clear();
        (line, response)
    }

    /// With its INVITE.
    fn dialling() -> (Self, Message) {
        Self::dialling_by(flow(), &[])
    }

    fn dialling_by(flow: Flow, spares: &[Flow]) -> (Self, Message) {
        let invitation = Invitation {
            call_id: "call".into(),
            uri: "sip:200@example.com".into(),
            from: "<sip:100@example.com>".into(),
            to: "<sip:200@example.com>".into(),
            headers: vec![("X-Token".into(), "t".into())],
            credentials: Some(credentials()),
        };
        let call = Call::outgoing(end(), negotiator(), invitation, flow, spares, Duration::ZERO);
        let mut line = Self::of(call.with_redirects(Box::new(|uri| uri.user != "900")));
        let invite = line.next();
        (line, invite)
    }

    fn drain(&mut self) {
        while let Some(output) = self.call.poll_output() {
            match output {
                CallOutput::Network(NetworkRequest::Transmit(_, bytes)) if bytes == b"\r\n\r\n" => {
                }
                CallOutput::Network(NetworkRequest::Transmit(to, bytes)) => {
                    self.last_flow = to.clone();
                    self.sent.push_back((to, Message::parse(&bytes).unwrap()));
                }
                CallOutput::DialogChanged => {}
                event => self.events.push(event),
            }
        }
    }

    fn act(&mut self, action: impl FnOnce(&mut Call, Duration)) {
        action(&mut self.call, self.now);
        self.drain();
    }

    fn receive(&mut self, message: &Message) {
        self.arrive(&Arrival::Message(message.clone(), flow()));
    }

    fn arrive(&mut self, arrival: &Arrival) {
        self.act(|call, now| call.handle_arrival(arrival, now));
    }

    /// Closes the connection that the last message went by.
    fn disconnect(&mut self) {
        self.arrive(&Arrival::Disconnect(self.last_flow.clone()));
    }

    /// Plays the resolver for the name that the call has asked for last.
    fn locate(&mut self, expected: &str, servers: &[Flow]) {
        let asked = self.events.pop();
        let uri = Uri::parse(expected).unwrap();
        assert_eq!(asked, Some(CallOutput::Network(NetworkRequest::Locate(uri.clone()))));
        self.arrive(&Arrival::Located(uri, servers.to_vec()));
    }

    /// What was sent since the last look, each with where it went.
    fn destinations(&mut self) -> Vec<String> {
        let peers: Vec<_> = self.sent.iter().map(|(flow, _)| flow.peer).collect();
        self.lines().iter().zip(peers).map(|(line, peer)| format!("{line} {peer}")).collect()
    }

    /// The last message that was sent. Those before it are forgotten.
    fn last(&mut self) -> Message {
        self.sent.drain(..).next_back().unwrap().1
    }

    fn hang_up(&mut self) {
        self.act(|call, now| call.hang_up(480, Vec::new(), now));
    }

    /// Begins a transfer that may take 30 s, and accepts its REFER.
    fn transfer(&mut self) {
        self.act(|call, now| call.transfer("tel:+300", &[], now + Duration::from_secs(30), now));
        let refer = self.sent.pop_back().unwrap().1;
        self.receive(&refer.response(202, "", &flow()));
    }

    fn pass(&mut self, seconds: u64) {
        let until = self.now + Duration::from_secs(seconds);
        while let Some(at) = self.call.next_timeout().filter(|at| *at <= until) {
            self.now = at;
            self.act(Call::handle_timeout);
        }
        self.now = until;
    }

    fn next(&mut self) -> Message {
        self.sent.pop_front().unwrap().1
    }

    /// The methods and status codes that were sent since the last look.
    fn lines(&mut self) -> Vec<String> {
        let line = |message: &Message| match message.status() {
            Some(status) => status.code.to_string(),
            None => message.sequence().1.to_owned(),
        };
        self.sent.drain(..).map(|(_, message)| line(&message)).collect()
    }

    fn end(&self) -> Option<&CallEnd> {
        self.events
            .iter()
            .find_map(|event| if let CallOutput::Ended(end) = event { Some(end) } else { None })
    }
}

#[test]
fn a_repeated_invite_is_the_same_call_and_a_cancel_ends_it() {
    let mut line = Line::ringing(&invite(1));
    line.receive(&invite(1));
    line.receive(&request("CANCEL", 1));
    assert_eq!(line.lines(), ["180", "200", "487"]);
    assert_eq!(line.end(), Some(&CallEnd::Cancelled));

    line.receive(&request("ACK", 1));
    assert!(line.call.is_finished());
}

#[test]
fn an_answer_is_repeated_until_its_ack_and_a_bye_waits_for_that() {
    let mut line = Line::ringing(&invite(1));
    line.act(|call, now| call.answer(&[], now));
    line.hang_up();
    line.pass(2);
    assert_eq!(line.lines(), ["200"; 3]);

    line.receive(&request("ACK", 1));
    assert_eq!(line.lines(), ["BYE"]);
}

#[test]
fn an_answer_without_an_ack_ends_the_call() {
    let mut line = Line::ringing(&invite(1));
    line.act(|call, now| call.answer(&[], now));
    line.pass(32);
    assert_eq!(line.lines().last().unwrap(), "BYE");
    assert_eq!(line.end(), Some(&CallEnd::NoResponse));
    line.pass(32);
    assert!(line.call.is_finished());
}

#[test]
fn an_answer_times_out_however_many_refusals_await_their_ack() {
    let mut line = Line::ringing(&invite(1));
    for number in 2..20 {
        line.receive(&invite(number));
    }
    line.act(|call, now| call.answer(&[], now));
    line.pass(32);
    assert_eq!(line.end(), Some(&CallEnd::NoResponse));
}

#[test]
fn an_invite_without_an_offer_gets_ours_and_answers_in_its_ack() {
    let mut line = Line::ringing(&request("INVITE", 1));
    line.act(|call, now| call.answer(&[], now));
    assert!(line.next().sdp().is_some() && line.events.is_empty());

    line.receive(&request("ACK", 1).with_body(SDP, OFFER.into()));
    let [CallOutput::Media(plan), CallOutput::Answered(_)] = &line.events[..] else {
        panic!("{:?}", line.events)
    };
    assert_eq!(plan.codec, PhoneCodec::Pcmu);
}

#[test]
fn requests_follow_the_route_unless_it_leads_into_a_private_network() {
    for (route, expected) in [("192.0.2.9:5070", "192.0.2.9:5070"), ("10.0.0.1", "192.0.2.2:5060")]
    {
        let routes = format!("<sip:{route};lr>, <sip:far.example.com;lr>");
        let routed = invite(1).with("Record-Route", &routes).with("Contact", "<sip:200@10.0.0.7>");
        let (mut line, response) = Line::answered(&routed);
        assert_eq!(response.header("Record-Route"), Some(routes.as_str()));

        line.hang_up();
        let (to, bye) = line.sent.pop_front().unwrap();
        assert_eq!(
            (to.peer.to_string().as_str(), bye.request_uri()),
            (expected, "sip:200@10.0.0.7")
        );
        assert_eq!(bye.values("Route").collect::<Vec<_>>().join(", "), routes);
    }
}

#[test]
fn a_session_lasts_while_the_peer_refreshes_it() {
    let timed = |request: Message| request.with("Supported", "timer").with("Session-Expires", "90");
    let (mut line, response) = Line::answered(&timed(invite(1)));
    assert_eq!(response.header("Session-Expires"), Some("90;refresher=uac"));

    line.pass(45);
    line.receive(&timed(invite(2)));
    line.receive(&request("ACK", 2));
    line.pass(45);
    line.receive(&timed(request("UPDATE", 3)));
    line.pass(59);
    assert_eq!(line.lines(), ["200", "200"]);

    line.pass(1);
    assert_eq!(line.lines(), ["BYE"]);
    assert_eq!(line.end(), Some(&CallEnd::Expired));
}

#[test]
fn we_refresh_for_a_peer_that_cannot_and_yield_to_its_offer() {
    let (mut line, response) = Line::answered(&invite(1).with("Session-Expires", "90"));
    line.pass(45);
    let refresh = line.next();
    assert_eq!(refresh.sdp(), response.sdp());

    line.receive(&invite(2));
    line.receive(&request("ACK", 2));
    line.receive(&refresh.response(491, "", &flow()));
    assert_eq!(line.lines(), ["491", "ACK"]);

    line.pass(3);
    let refresh = line.next();
    line.receive(&accept(&refresh, "").with("Session-Expires", "90;refresher=uac"));
    line.pass(45);
    assert_eq!(line.lines(), ["ACK", "INVITE"]);
    assert_eq!(line.end(), None);
}

#[test]
fn a_refresh_that_was_too_short_is_repeated_with_the_least_interval() {
    let (mut line, _) = Line::answered(&invite(1).with("Session-Expires", "90"));
    line.pass(45);
    let refresh = line.next();
    line.receive(&refresh.response(422, "", &flow()).with("Min-SE", "600"));
    assert_eq!(line.lines(), ["ACK"]);

    line.pass(3);
    let refresh = line.next();
    assert_eq!(refresh.header("Session-Expires"), Some("600;refresher=uac"));
    assert_eq!(refresh.header("Min-SE"), Some("600"));

    line.receive(&accept(&refresh, "").with("Session-Expires", "600;refresher=uac"));
    assert_eq!(line.lines(), ["ACK"]);
    line.pass(300);
    assert_eq!(line.next().header("Min-SE"), Some("600"));
}

#[test]
fn what_cannot_be_served_is_refused_with_its_status() {
    let status = |invite: Message| {
        Call::incoming(end(), negotiator(), &invite, &flow(), Duration::ZERO).unwrap_err().status
    };
    assert_eq!(status(invite(1).with("Require", "100rel, precondition")), 420);
    assert_eq!(status(invite(1).with("Supported", "timer").with("Session-Expires", "30")), 422);
    assert_eq!(
        status(request("INVITE", 1).with_body(SDP, OFFER.replace("AVP 0", "AVP 18").into())),
        488
    );
}

#[test]
fn a_repeated_info_presses_its_key_once() {
    let (mut line, _) = Line::answered(&invite(1));
    for (number, signal) in [(2, "1"), (2, "1"), (3, "1"), (4, "11"), (5, "*")] {
        let body = format!("Signal= {signal}\r\nDuration=100\r\n");
        line.receive(&request("INFO", number).with_body("application/dtmf-relay", body.into()));
    }
    let expected =
        ['1', '1', '#', '*'].map(|label| CallOutput::Key(Key::from_label(label).unwrap()));
    assert_eq!(line.events, expected);
}

#[test]
fn a_challenge_is_answered_once() {
    let (mut line, first) = Line::dialling();
    line.receive(&challenge(&first));
    assert_eq!(line.next().branch(), first.branch());
    let second = line.next();
    assert!(is_authorized(&second));
    let cancel = Message::parse(&line.call.stored_hang_up().unwrap().1).unwrap();
    assert_eq!((cancel.branch(), cancel.sequence()), (second.branch(), (2, "CANCEL")));

    line.receive(&challenge(&second));
    assert_eq!(line.lines(), ["ACK"]);
    assert_eq!(line.end(), Some(&CallEnd::Refused(Status::new(407))));
}

#[test]
fn a_cancel_waits_for_a_provisional_response_and_a_late_answer_is_hung_up() {
    let (mut line, invite) = Line::dialling();
    line.hang_up();
    line.pass(5);
    assert!(line.lines().is_empty());

    line.receive(&invite.response(180, "theirs", &flow()));
    line.receive(&accept(&invite, "theirs"));
    assert_eq!(line.lines(), ["CANCEL", "ACK", "BYE"]);
    assert_eq!(line.events, [CallOutput::Ended(CallEnd::Local)]);
}

#[test]
fn a_call_rings_beyond_the_timeout_of_transactions_and_a_second_answer_is_hung_up() {
    let (mut line, invite) = Line::dialling();
    line.receive(&invite.response(180, "theirs", &flow()));
    line.pass(100);
    for tag in ["theirs", "theirs", "fork"] {
        line.receive(&accept(&invite, tag));
    }
    assert_eq!(line.sent.back().unwrap().1.tag("To"), Some("fork"));
    assert_eq!(line.lines(), ["ACK", "ACK", "ACK", "BYE"]);
    assert_eq!(line.end(), None);
}

#[test]
fn a_transfer_is_reported_even_after_the_peer_has_hung_up() {
    let (mut line, _) = Line::answered(&invite(1));
    line.transfer();
    line.receive(&notify(2, "refer", 486));
    line.transfer();
    line.receive(&notify(3, "refer", 100));
    line.receive(&request("BYE", 4));
    line.receive(&notify(5, "refer", 200));

    let busy = CallOutput::Transferred(Err(TransferFailure::Refused(Status::new(486))));
    assert_eq!(
        line.events,
        [busy, CallOutput::Ended(CallEnd::Bye), CallOutput::Transferred(Ok(()))]
    );
    assert_eq!(line.lines(), ["200"; 4]);
    assert!(line.call.is_finished());
}

#[test]
fn the_late_success_of_a_transfer_ends_the_call() {
    for event in ["refer", "refer;id=1"] {
        let (mut line, _) = Line::answered(&invite(1));
        line.receive(&notify(2, event, 200));
        line.transfer();
        line.pass(30);
        assert_eq!(line.events, [CallOutput::Transferred(Err(TransferFailure::TimedOut))]);

        line.receive(&notify(3, event, 200));
        assert_eq!(line.lines(), ["200", "200", "BYE"]);
        assert_eq!(line.end(), Some(&CallEnd::Transferred));
    }
}

#[test]
fn the_late_failure_of_a_transfer_is_not_that_of_the_next() {
    for (first, second) in
        [("refer", "refer"), ("refer", "refer;id=2"), ("refer;id=1", "refer;id=2")]
    {
        let (mut line, _) = Line::answered(&invite(1));
        line.transfer();
        line.pass(30);
        line.events.clear();

        line.transfer();
        line.receive(&notify(2, second, 100));
        line.receive(&notify(3, first, 480));
        line.receive(&notify(4, second, 486));
        let busy = TransferFailure::Refused(Status::new(486));
        assert_eq!(line.events, [CallOutput::Transferred(Err(busy))]);
    }
}

#[test]
fn a_transfer_that_is_never_reported_takes_one_failure_at_most_and_none_after_minutes() {
    let busy = || CallOutput::Transferred(Err(TransferFailure::Refused(Status::new(486))));
    let timed_out = || CallOutput::Transferred(Err(TransferFailure::TimedOut));
    let unreported = CallOutput::Transferred(Err(TransferFailure::Unreported));
    for (pause_s, second) in [(30, unreported), (210, busy())] {
        let (mut line, _) = Line::answered(&invite(1));
        line.transfer();
        line.pass(pause_s);
        for number in [2, 3] {
            line.transfer();
            line.receive(&notify(number, "refer", 486));
            line.pass(30);
        }
        assert_eq!(line.events, [timed_out(), second, busy()]);
    }
}

#[test]
fn a_closed_connection_ends_a_call_without_a_response_and_dials_nobody_twice() {
    let (mut line, _) = Line::dialling();
    line.disconnect();
    assert_eq!(line.end(), Some(&CallEnd::Disconnected));
    line.disconnect();
    assert!(line.lines().is_empty());
}

#[test]
fn a_dialled_call_rings_on_without_its_connection_and_its_cancel_is_sent_again() {
    let (mut line, own) = Line::dialling_by(tcp(), &[]);
    line.receive(&own.response(180, "theirs", &tcp()));
    line.disconnect();
    line.pass(60);
    assert_eq!(line.end(), None);

    line.hang_up();
    line.disconnect();
    line.pass(10);
    assert_eq!(line.lines(), ["CANCEL"; 2]);
}

#[test]
fn the_refusal_of_a_call_whose_connection_has_closed_goes_to_the_port_of_its_via() {
    let mut first = invite(1);
    first.set("Via", "SIP/2.0/TCP 198.51.100.9:5070;branch=z9hG4bK1".to_owned());
    let mut line =
        Line::of(Call::incoming(end(), negotiator(), &first, &tcp(), Duration::ZERO).unwrap());
    let (stored, _) = line.call.stored_hang_up().unwrap();
    line.disconnect();

    let (to, refusal) = line.sent.pop_back().unwrap();
    assert_eq!((refusal.status().unwrap().code, &to), (503, &stored));
    assert_eq!(to.listener.unwrap().address.to_string(), "192.0.2.2:5070");
    assert_eq!(line.end(), Some(&CallEnd::Disconnected));
}

#[test]
fn a_refresh_that_finds_no_connection_is_tried_again() {
    let (mut line, _) = Line::answered(&invite(1).with("Session-Expires", "90"));
    line.pass(45);
    line.disconnect();
    line.disconnect();
    line.pass(3);
    assert_eq!(line.lines(), ["INVITE"; 3]);
    assert_eq!(line.end(), None);
}

#[test]
fn a_bye_connects_again_after_pauses_until_its_timeout() {
    let (mut line, own) = Line::dialling_by(tcp(), &[]);
    let mut answer = accept(&own, "theirs");
    answer.remove("Contact");
    line.receive(&answer);
    let stored = Message::parse(&line.call.stored_hang_up().unwrap().1).unwrap();
    let mut orphan = HangUp::start(end(), stored, tcp(), None, line.now);
    let Some(NetworkRequest::Locate(name)) = orphan.poll_network() else { panic!("no lookup") };
    orphan.handle_arrival(&Arrival::Located(name, Vec::new()), line.now);
    line.sent.clear();
    line.hang_up();

    let mut sent_at_ms = Vec::new();
    while !line.call.is_finished() {
        line.disconnect();
        assert_eq!(line.lines(), ["BYE"]);
        assert!(orphan.poll_network().is_some());
        orphan.handle_arrival(&Arrival::Disconnect(tcp()), line.now);
        assert_eq!(orphan.poll_network(), None);
        sent_at_ms.push(line.now.as_millis());

        line.now = line.call.next_timeout().unwrap();
        line.act(Call::handle_timeout);
        orphan.handle_timeout(line.now);
    }
    assert_eq!(sent_at_ms[..6], [0, 500, 1_500, 3_500, 7_500, 11_500]);
    assert_eq!((line.now.as_secs(), orphan.next_timeout()), (32, None));
    assert_eq!(orphan.failure(), Some(&Status::new(408)));
    assert_eq!(line.events.last(), Some(&CallOutput::HangUpFailed(Status::new(408))));
}

#[test]
fn an_answered_call_outlasts_its_connection_and_a_request_tries_one_more() {
    let (mut line, _) = Line::answered(&invite(1));
    line.disconnect();
    line.act(|call, now| call.transfer("tel:+300", &[], now + Duration::from_secs(30), now));
    line.disconnect();
    line.disconnect();

    assert_eq!(line.lines(), ["REFER"; 2]);
    let unavailable = TransferFailure::Refused(Status::new(503));
    assert_eq!(line.events, [CallOutput::Transferred(Err(unavailable))]);

    line.receive(&notify(2, "refer", 200));
    assert_eq!(line.end(), Some(&CallEnd::Transferred), "the REFER had arrived");
}

#[test]
fn a_first_invite_answers_no_second_challenger() {
    for (code, header, realm, expected) in [
        (407, "Proxy-Authenticate", "carrier", "ACK INVITE"),
        (407, "Proxy-Authenticate", "callee", "ACK"),
        (401, "WWW-Authenticate", "carrier", "ACK"),
    ] {
        let (mut line, first) = Line::dialling();
        line.receive(&challenge(&first));
        let (_, second) = line.sent.pop_back().unwrap();
        line.sent.clear();
        let stale = crate::digest::challenge(realm, "m", true);
        line.receive(&second.response(code, "theirs", &flow()).with(header, &stale));
        assert_eq!(line.lines().join(" "), expected);
    }
}

#[test]
fn an_incoming_call_answers_only_the_challenge_of_its_source() {
    for (contact, is_answered) in [("<sip:192.0.2.2:5070>", true), ("<sip:198.51.100.9>", false)] {
        let (mut line, _) = Line::answered(&invite(1).with("Contact", contact));
        line.call = line.call.with_credentials(Some(credentials())).with_trusted_challenges(true);
        line.hang_up();
        let bye = line.next();
        line.receive(&challenge(&bye));
        assert_eq!(line.sent.iter().any(|(_, again)| is_authorized(again)), is_answered);
    }
}

#[test]
fn a_stored_bye_is_repeated_and_answers_a_challenge_once() {
    let (line, _) = Line::answered(&invite(1).with("Contact", "<sip:192.0.2.2>"));
    let (flow, bytes) = line.call.stored_hang_up().unwrap();
    let stored = Message::parse(&bytes).unwrap();
    let mut hang_up =
        HangUp::start(end(), stored.clone(), flow.clone(), Some(credentials()), Duration::ZERO);
    let sent = |hang_up: &mut HangUp| match hang_up.poll_network()? {
        NetworkRequest::Transmit(_, bytes) => Message::parse(&bytes).ok(),
        NetworkRequest::Locate(name) => panic!("{name:?}"),
    };

    let first = sent(&mut hang_up).unwrap();
    assert_eq!(first.sequence(), stored.sequence());
    let now = hang_up.next_timeout().unwrap();
    hang_up.handle_timeout(now);
    assert_eq!(sent(&mut hang_up).as_ref(), Some(&first));

    hang_up.handle_arrival(&Arrival::Message(challenge(&first), flow.clone()), now);
    let second = sent(&mut hang_up).unwrap();
    assert!(is_authorized(&second) && hang_up.failure().is_none());
    assert_ne!(second.branch(), first.branch());
    assert_eq!(second.sequence().0, first.sequence().0 + 1);

    hang_up.handle_arrival(&Arrival::Message(challenge(&second), flow), now);
    assert_eq!((sent(&mut hang_up), hang_up.next_timeout()), (None, None));
    assert_eq!(hang_up.failure(), Some(&Status::new(407)));
}

#[test]
fn a_call_that_has_ended_answers_what_comes_again_until_its_timers_run_out() {
    let (mut line, _) = Line::answered(&invite(1));
    line.receive(&request("BYE", 2));
    assert!(line.call.is_finished());
    line.pass(31);
    line.receive(&request("BYE", 2));
    line.receive(&invite(1));
    assert_eq!(line.lines(), ["200"; 3]);
    assert_eq!(line.events, [CallOutput::Ended(CallEnd::Bye)]);

    line.pass(1);
    assert_eq!(line.call.next_timeout(), None);
}

#[test]
fn a_request_that_comes_by_a_second_path_is_served_once() {
    let by_other_path = |mut request: Message| {
        request.set("Via", "SIP/2.0/UDP 192.0.2.8;branch=z9hG4bKother".to_owned());
        request
    };
    let mut line = Line::ringing(&invite(1));
    line.receive(&by_other_path(invite(1)));
    line.receive(&by_other_path(request("CANCEL", 1)));
    assert_eq!(line.lines(), ["482", "481"]);

    let key = request("INFO", 2).with_body("application/dtmf", "5".into());
    line.receive(&key);
    line.receive(&by_other_path(key));
    let again = line.last();
    assert_eq!((again.code(), again.branch()), (200, Some("z9hG4bKother")));
    assert_eq!(line.events, [CallOutput::Key(Key::from_label('5').unwrap())]);
}

#[test]
fn only_the_carrier_gets_the_credentials_in_an_ack() {
    for (contact, has_credentials) in [("<sip:192.0.2.2>", true), ("<sip:198.51.100.9>", false)] {
        let (mut line, first) = Line::dialling();
        line.receive(&challenge(&first));
        let (_, second) = line.sent.pop_back().unwrap();
        let mut answer = accept(&second, "theirs");
        answer.set("Contact", contact.to_owned());
        line.receive(&answer);

        let (_, ack) = line.sent.pop_back().unwrap();
        assert_eq!(ack.header("Proxy-Authorization").is_some(), has_credentials);
    }
}

#[test]
fn a_refused_refresh_waits_for_half_of_the_time_that_is_left() {
    let (mut line, _) = Line::answered(&invite(1).with("Session-Expires", "1800"));
    line.pass(900);
    let refresh = line.next();
    line.receive(&challenge(&refresh));
    line.pass(449);
    assert_eq!(line.lines(), ["ACK"]);
    line.pass(1);
    assert_eq!(line.lines(), ["INVITE"]);
}

#[test]
fn a_refresh_that_was_overtaken_is_repeated_soon_but_only_once() {
    let (mut line, _) = Line::answered(&invite(1).with("Session-Expires", "90"));
    line.pass(45);
    for expected in [&["ACK", "INVITE"][..], &["ACK"]] {
        let refresh = line.last();
        line.receive(&refresh.response(500, "", &flow()));
        line.pass(3);
        let methods: Vec<_> = line.sent.iter().map(|(_, sent)| sent.sequence().1).collect();
        assert_eq!(methods, expected);
    }
}
