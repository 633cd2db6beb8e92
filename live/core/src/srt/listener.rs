//! Stateless SYN cookies, and the routing of datagrams (draft-sharabayko-srt-01, 4.3.1).

use std::net::{IpAddr, SocketAddr};

use aws_lc_rs::hmac;
use bytes::Buf as _;
use proto::time::Instant;

use super::{
    handshake::{CONCLUSION, Handshake, INDUCTION, VERSION},
    packet::{ControlType, Header, PacketKind, SocketId},
    request::ConnectRequest,
};

/// Tells a caller that the listener knows version 5 of the handshake.
const MAGIC: u16 = 0x4A17;
/// A cookie is good in the period in which it was made, and in the next one.
const COOKIE_PERIOD_US: u64 = 30_000_000;
/// libsrt takes an id with a higher bit for a group, or for an error.
const SOCKET_ID_MASK: u32 = 0x3FFF_FFFF;

/// Sorts the datagrams of a port. It remembers nothing, so a forged source address costs no memory,
/// and is never sent more bytes than came from it.
#[derive(Debug)]
pub struct Listener {
    key: hmac::Key,
}

/// What to do with a datagram.
#[derive(Debug)]
pub enum Route {
    /// Send this back.
    Reply(Vec<u8>),
    /// A caller at a verified address asks to connect. It repeats the request until it has an
    /// answer, and each repetition has the same [`ConnectRequest::socket`].
    Connect(ConnectRequest),
    /// Pass it to the connection with this id and the datagram's source address.
    Connection(SocketId),
    /// Drop it: it is not SRT, or has a wrong cookie.
    Invalid,
}

impl Listener {
    /// A listener whose cookies and socket ids cannot be guessed without the random `secret`.
    #[must_use]
    pub fn new(secret: &[u8; 32]) -> Self {
        Self { key: hmac::Key::new(hmac::HMAC_SHA256, secret) }
    }

    /// Decides where a datagram goes.
    #[must_use]
    pub fn route(&self, now: Instant, source: SocketAddr, datagram: &[u8]) -> Route {
        let Some((header, body)) = Header::parse(datagram) else { return Route::Invalid };
        let PacketKind::Control { control: ControlType::HANDSHAKE, .. } = header.kind else {
            return Route::Connection(header.destination);
        };
        let Some((handshake, extensions)) = Handshake::parse(body) else { return Route::Invalid };

        let period = now.0 / COOKIE_PERIOD_US;
        let was_made_in = |period| handshake.cookie == self.cookie(source, period);
        match handshake.step {
            // An answer to another listener's answer would go back and forth for ever.
            INDUCTION if handshake.extension_field != MAGIC => {
                let cookie = self.cookie(source, period);
                let reply =
                    Handshake { version: VERSION, extension_field: MAGIC, cookie, ..handshake };
                Route::Reply(reply.packet(handshake.socket, &[]))
            }
            CONCLUSION if was_made_in(period) || was_made_in(period.saturating_sub(1)) => {
                let socket = self.socket_id(source, &handshake);
                Route::Connect(ConnectRequest::new(socket, handshake, extensions))
            }
            _ => Route::Invalid,
        }
    }

    fn cookie(&self, source: SocketAddr, period: u64) -> u32 {
        // 0 stands for no cookie.
        self.sign(b"cookie", source, period).max(1)
    }

    /// The first sequence number tells two calls apart if a caller reuses its port and its id.
    fn socket_id(&self, source: SocketAddr, handshake: &Handshake) -> SocketId {
        let call = (u64::from(handshake.socket.0) << 32) | u64::from(handshake.first_sequence);
        SocketId((self.sign(b"socket", source, call) & SOCKET_ID_MASK).max(1))
    }

    fn sign(&self, purpose: &[u8; 6], source: SocketAddr, value: u64) -> u32 {
        let address = match source.ip() {
            IpAddr::V4(address) => address.to_ipv6_mapped(),
            IpAddr::V6(address) => address,
        };
        let mut context = hmac::Context::with_key(&self.key);
        context.update(purpose);
        context.update(&address.octets());
        context.update(&source.port().to_be_bytes());
        context.update(&value.to_be_bytes());
        context.sign().as_ref().get_u32()
    }
}
