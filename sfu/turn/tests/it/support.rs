//! A client's messages, and a server without sockets.

use std::net::SocketAddr;

use proto::time::LogTime;
use sfu_turn::protocol::{
    Action, Authenticator, Context, Credentials, Peers, Quotas, REALM, Refusal, Session,
    stun::{Builder, Class, Message, attribute, method},
};

pub(crate) const SECRET: &[u8] = b"the secret of all nodes";
pub(crate) const CLIENT: SocketAddr = address(100, 50_000);
/// A media port as announced, and as reached.
pub(crate) const MEDIA: SocketAddr = address(1, 7882);
pub(crate) const TARGET: SocketAddr = address(11, 7882);
pub(crate) const RELAYED: SocketAddr = address(1, 40_000);

pub(crate) const fn address(host: u8, port: u16) -> SocketAddr {
    SocketAddr::new(std::net::IpAddr::V4(std::net::Ipv4Addr::new(203, 0, 113, host)), port)
}

pub(crate) fn request(method: u16) -> Builder {
    Builder::new(method, Class::Request, rand::random())
}

pub(crate) fn allocate() -> Builder {
    request(method::ALLOCATE).attribute(attribute::REQUESTED_TRANSPORT, &[17, 0, 0, 0])
}

pub(crate) fn refresh(seconds: u32) -> Builder {
    request(method::REFRESH).attribute(attribute::LIFETIME, &seconds.to_be_bytes())
}

pub(crate) fn permit(peer: SocketAddr) -> Builder {
    request(method::CREATE_PERMISSION).address(attribute::XOR_PEER_ADDRESS, peer)
}

pub(crate) fn bind(channel: u16, peer: SocketAddr) -> Builder {
    request(method::CHANNEL_BIND)
        .attribute(attribute::CHANNEL_NUMBER, &(u32::from(channel) << 16).to_be_bytes())
        .address(attribute::XOR_PEER_ADDRESS, peer)
}

pub(crate) fn send(peer: SocketAddr, payload: &[u8]) -> Vec<u8> {
    Builder::new(method::SEND, Class::Indication, [7; 12])
        .address(attribute::XOR_PEER_ADDRESS, peer)
        .attribute(attribute::DATA, payload)
        .finish()
}

pub(crate) fn signed(request: Builder, user: &Credentials, nonce: &[u8]) -> Builder {
    request
        .attribute(attribute::USERNAME, user.username.as_bytes())
        .attribute(attribute::REALM, REALM.as_bytes())
        .attribute(attribute::NONCE, nonce)
        .sign(&user.key(REALM))
}

/// A response's error code; 0 for success.
pub(crate) fn code(response: &[u8]) -> u16 {
    let error = Message::parse(response).unwrap().get(attribute::ERROR_CODE);
    error.map_or(0, |error| u16::from(error[2]) * 100 + u16::from(error[3]))
}

/// Credentials for a day, issued by another node.
pub(crate) fn user(participant: &str) -> Credentials {
    Authenticator::new(SECRET).issue(participant, LogTime(86_400_000))
}

/// A server for two allocations per participant, and three in all.
pub(crate) struct Server {
    pub(crate) authenticator: Authenticator,
    quotas: Quotas,
    pub(crate) peers: Peers,
    pub(crate) now_s: u64,
}

impl Server {
    pub(crate) fn new() -> Self {
        let (authenticator, peers) =
            (Authenticator::new(SECRET), Peers::new([(MEDIA, TARGET)], &[]));
        Self { authenticator, quotas: Quotas::new(2, 3), peers, now_s: 0 }
    }

    pub(crate) fn context(&self) -> Context<'_> {
        let Self { authenticator, quotas, peers, now_s } = self;
        Context { authenticator, quotas, peers, now: LogTime(now_s * 1_000) }
    }

    pub(crate) fn sign(&self, request: Builder, user: &Credentials) -> Builder {
        signed(request, user, self.authenticator.nonce(CLIENT, self.context().now).as_bytes())
    }

    pub(crate) fn respond(&self, session: &mut Session, packet: &[u8]) -> Vec<u8> {
        match session.on_client(self.context(), packet, |_| Ok(RELAYED)) {
            Action::Reply(response) | Action::Refuse(_, Some(response)) => response,
            other => panic!("no response: {other:?}"),
        }
    }

    /// The code that a signed request gets.
    pub(crate) fn ask(&self, session: &mut Session, user: &Credentials, request: Builder) -> u16 {
        code(&self.respond(session, &self.sign(request, user).finish()))
    }

    /// Where a packet is relayed to.
    pub(crate) fn relay(
        &self,
        session: &mut Session,
        packet: &[u8],
    ) -> Result<SocketAddr, Refusal> {
        match session.on_client(self.context(), packet, |_| Ok(RELAYED)) {
            Action::Relay(target, _) => Ok(target),
            Action::Refuse(refusal, None) => Err(refusal),
            other => panic!("neither relayed nor dropped: {other:?}"),
        }
    }
}
