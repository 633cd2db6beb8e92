//! Tries a node's media ports as a client's ICE agent does (RFC 8445).
//!
//! An offer by WHIP makes a session, whose answer has the node's addresses and ICE credentials. A
//! port works if it answers a connectivity check with those. Each session gets the media thread
//! with the fewest, so further offers reach the other UDP ports of an idle node.

use std::{
    collections::BTreeSet,
    io,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    time::Duration,
};

use anyhow::{Context as _, ensure};
use futures_util::future::join_all;
use platform_outbound::is_private;
use reqwest::header;
use sfu_turn::protocol::stun::{Builder, Class, Message, Transaction, attribute, method};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::{TcpStream, UdpSocket},
    time::timeout,
};

use super::outside::{BODY_BYTES_MAX, Outcome, Visit, refusal, unanswered};
use crate::config::{SHARDS_MAX, Transport};

const ANSWER_WITHIN: Duration = Duration::from_secs(4);
const REPEAT_AFTER: Duration = Duration::from_millis(500);
/// Of one answer.
const CANDIDATES_MAX: usize = 32;
/// The attributes of RFC 8445, section 16.1.
const PRIORITY: u16 = 0x0024;
const ICE_CONTROLLING: u16 = 0x802a;
const OWN_UFRAG: &str = "stoacheck";

/// A session of the check.
struct Session {
    token: String,
    location: String,
    ufrag: String,
    password: String,
    candidates: Vec<Candidate>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Candidate {
    transport: Transport,
    address: SocketAddr,
}

/// `signalling` are the addresses by which the node was reached.
pub(super) async fn check(visit: &Visit<'_>, signalling: &[SocketAddr]) -> anyhow::Result<Outcome> {
    let mut sessions: Vec<Session> = Vec::new();
    for number in 0..SHARDS_MAX {
        let session = match Session::open(visit, number).await {
            Ok(session) => session,
            // The room may be full.
            Err(_) if !sessions.is_empty() => break,
            Err(error) => return Err(error),
        };
        let is_repeated = sessions.iter().any(|earlier| earlier.candidates == session.candidates);
        sessions.push(session);
        // The session of the WebSocket counts too, so one repetition proves nothing.
        if is_repeated && sessions.len() > 2 * distinct_ports(&sessions) {
            break;
        }
    }

    let results = join_all(sessions.iter().map(Session::try_candidates)).await;
    join_all(sessions.iter().map(|session| visit.delete(&session.location, &session.token))).await;

    // Behind a load balancer, one node that works must not hide another.
    let is_cut_off = |tried: &&Vec<(Candidate, bool)>| !tried.iter().any(|(_, works)| *works);
    let cut_off: Vec<_> = results.iter().filter(is_cut_off).flatten().copied().collect();
    let judged = if cut_off.is_empty() { results.concat() } else { cut_off };
    judge(&judged, signalling.iter().any(|address| !is_private(address.ip())))
}

fn distinct_ports(sessions: &[Session]) -> usize {
    let candidates = sessions.iter().flat_map(|session| &session.candidates);
    let udp = candidates.filter(|candidate| candidate.transport == Transport::Udp);
    udp.map(|candidate| candidate.address.port()).collect::<BTreeSet<_>>().len()
}

/// A port works if it answers at one of the node's addresses.
fn judge(results: &[(Candidate, bool)], is_public: bool) -> anyhow::Result<Outcome> {
    let port = |to: &Candidate| format!("{} {}", to.transport, to.address.port());
    let list = |names: &BTreeSet<String>| Vec::from_iter(names.iter().cloned()).join(", ");
    let all = || results.iter().map(|(to, _)| to);
    let answered = || results.iter().filter(|(_, is_answered)| *is_answered).map(|(to, _)| to);
    let hosts = |of: &mut dyn Iterator<Item = &Candidate>| {
        list(&of.map(|to| to.address.ip().to_string()).collect())
    };

    let open: BTreeSet<String> = answered().map(port).collect();
    let closed: BTreeSet<String> = all().map(port).filter(|name| !open.contains(name)).collect();
    let is_hidden = all().all(|to| is_private(to.address.ip()));
    let cause = if is_hidden { "The node advertises no public address. " } else { "" };
    ensure!(
        !open.is_empty(),
        "no answer from {} at {}. {cause}Open or publish these ports; behind NAT or in a container, set rtc.node_ips to the address that clients use",
        hosts(&mut all()),
        list(&closed)
    );

    let works = format!("{} answers at {}", hosts(&mut answered()), list(&open));
    Ok(if !closed.is_empty() {
        let closed = list(&closed);
        Outcome::Doubtful(format!(
            "{works}, but not at {closed}. Open or publish those too: calls are worse without UDP, and fail behind strict firewalls without TCP"
        ))
    } else if is_public && answered().all(|to| is_private(to.address.ip())) {
        Outcome::Doubtful(format!(
            "{works}, but no public address does. Try from another network, and look at rtc.node_ips"
        ))
    } else {
        Outcome::Works(works)
    })
}

impl Session {
    async fn open(visit: &Visit<'_>, number: u8) -> anyhow::Result<Self> {
        let token = visit.token(&format!("media-{number}"))?;
        let request = visit.post(&format!("/whip/{}", visit.room)).bearer_auth(&token);
        let request = request.header(header::CONTENT_TYPE, "application/sdp").body(offer());
        let answer = request.send().await.map_err(|error| unanswered(&error))?;
        ensure!(answer.status().is_success(), "the offer is refused: {}", refusal(answer).await);

        let location = answer.headers().get(header::LOCATION).and_then(|it| it.to_str().ok());
        let location = location.context("the answer has no Location")?.to_owned();
        let body = platform_outbound::read_body(answer, BODY_BYTES_MAX).await?;
        let sdp = String::from_utf8(body.context("the answer is too long")?)?;
        let values =
            |name: &'static str| sdp.lines().filter_map(move |line| line.strip_prefix(name));
        let first = |name| values(name).next().map(str::to_owned).context("the answer is no SDP");
        Ok(Self {
            token,
            location,
            ufrag: first("a=ice-ufrag:")?,
            password: first("a=ice-pwd:")?,
            candidates: values("a=candidate:").filter_map(candidate).take(CANDIDATES_MAX).collect(),
        })
    }

    async fn try_candidates(&self) -> Vec<(Candidate, bool)> {
        join_all(self.candidates.iter().map(async |to| (*to, self.is_answered(*to).await))).await
    }

    async fn is_answered(&self, to: Candidate) -> bool {
        let transaction: Transaction = rand::random();
        let request = Builder::new(method::BINDING, Class::Request, transaction)
            .attribute(attribute::USERNAME, format!("{}:{OWN_UFRAG}", self.ufrag).as_bytes())
            .attribute(PRIORITY, &1_u32.to_be_bytes())
            .attribute(ICE_CONTROLLING, &1_u64.to_be_bytes())
            .sign(self.password.as_bytes())
            .finish();

        let exchange = async {
            match to.transport {
                Transport::Udp => exchange_by_udp(to.address, &request).await,
                Transport::Tcp => exchange_by_tcp(to.address, &request).await,
            }
        };
        let Ok(Ok(answer)) = timeout(ANSWER_WITHIN, exchange).await else { return false };
        Message::parse(&answer).is_some_and(|message| {
            message.class == Class::Success && message.transaction == transaction
        })
    }
}

async fn exchange_by_udp(to: SocketAddr, request: &[u8]) -> io::Result<Vec<u8>> {
    let any: IpAddr =
        if to.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0)).await?;
    let mut answer = Vec::with_capacity(1_500);
    loop {
        socket.send_to(request, to).await?;
        // A browser takes an answer only from where it has asked.
        match timeout(REPEAT_AFTER, socket.recv_buf_from(&mut answer)).await {
            Ok(Ok((_, from))) if from == to => return Ok(answer),
            Ok(Ok(_)) | Err(_) => answer.clear(),
            Ok(Err(error)) => return Err(error),
        }
    }
}

/// Each packet follows its length (RFC 4571).
async fn exchange_by_tcp(to: SocketAddr, request: &[u8]) -> io::Result<Vec<u8>> {
    let mut stream = TcpStream::connect(to).await?;
    let length = u16::try_from(request.len()).map_err(io::Error::other)?;
    stream.write_all(&[&length.to_be_bytes(), request].concat()).await?;
    let mut answer = vec![0; stream.read_u16().await?.into()];
    stream.read_exact(&mut answer).await?;
    Ok(answer)
}

/// Reads what follows `a=candidate:` (RFC 8839, section 5.1).
fn candidate(line: &str) -> Option<Candidate> {
    let [_foundation, _component, transport, _priority, ip, port, ..] =
        *line.split(' ').collect::<Vec<_>>()
    else {
        return None;
    };
    let transport =
        if transport.eq_ignore_ascii_case("tcp") { Transport::Tcp } else { Transport::Udp };
    Some(Candidate { transport, address: SocketAddr::new(ip.parse().ok()?, port.parse().ok()?) })
}

/// An offer of audio that never comes.
fn offer() -> String {
    let fingerprint = ["00"; 32].join(":");
    let password = hex::encode(rand::random::<[u8; 16]>());
    format!(
        "v=0\r\no=- 1 1 IN IP4 0.0.0.0\r\ns=-\r\nt=0 0\r\na=group:BUNDLE 0\r\n\
         m=audio 9 UDP/TLS/RTP/SAVPF 111\r\nc=IN IP4 0.0.0.0\r\na=mid:0\r\na=sendonly\r\n\
         a=ice-ufrag:{OWN_UFRAG}\r\na=ice-pwd:{password}\r\n\
         a=fingerprint:sha-256 {fingerprint}\r\na=setup:actpass\r\na=rtcp-mux\r\n\
         a=rtpmap:111 opus/48000/2\r\na=msid:check check\r\na=ssrc:1 cname:check\r\n"
    )
}
