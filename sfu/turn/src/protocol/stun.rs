//! STUN messages (RFC 8489) with the methods and attributes of TURN (RFC 8656).

use std::{
    iter,
    net::{IpAddr, SocketAddr},
};

use aws_lc_rs::hmac;

pub(super) const COOKIE: [u8; 4] = [0x21, 0x12, 0xa4, 0x42];
pub(super) const HEADER_BYTES: usize = 20;
const INTEGRITY_BYTES: usize = 24;
const FINGERPRINT_BYTES: usize = 8;
const FINGERPRINT_XOR: u32 = 0x5354_554e;
const CLASS_BITS: u16 = 0x0110;

/// The long-term credential key (RFC 8489 section 9.2.2).
pub type Key = [u8; 16];
/// A transaction id.
pub type Transaction = [u8; 12];

/// Methods.
pub mod method {
    pub const BINDING: u16 = 1;
    pub const ALLOCATE: u16 = 3;
    pub const REFRESH: u16 = 4;
    pub const SEND: u16 = 6;
    pub const DATA: u16 = 7;
    pub const CREATE_PERMISSION: u16 = 8;
    pub const CHANNEL_BIND: u16 = 9;
}

/// Attribute types.
pub mod attribute {
    pub const USERNAME: u16 = 0x06;
    pub const MESSAGE_INTEGRITY: u16 = 0x08;
    pub const ERROR_CODE: u16 = 0x09;
    pub const UNKNOWN_ATTRIBUTES: u16 = 0x0a;
    pub const CHANNEL_NUMBER: u16 = 0x0c;
    pub const LIFETIME: u16 = 0x0d;
    pub const XOR_PEER_ADDRESS: u16 = 0x12;
    pub const DATA: u16 = 0x13;
    pub const REALM: u16 = 0x14;
    pub const NONCE: u16 = 0x15;
    pub const XOR_RELAYED_ADDRESS: u16 = 0x16;
    pub const REQUESTED_ADDRESS_FAMILY: u16 = 0x17;
    pub const REQUESTED_TRANSPORT: u16 = 0x19;
    pub const XOR_MAPPED_ADDRESS: u16 = 0x20;
    pub const FINGERPRINT: u16 = 0x8028;

    /// Whether a client may send it: implemented, or comprehension-optional.
    pub(super) const fn is_accepted(kind: u16) -> bool {
        matches!(kind, USERNAME | CHANNEL_NUMBER | LIFETIME | REQUESTED_TRANSPORT)
            || matches!(kind, XOR_PEER_ADDRESS..=REQUESTED_ADDRESS_FAMILY | 0x8000..)
    }
}

/// The class of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u16)]
pub enum Class {
    /// Expects a response.
    Request = 0x0000,
    /// Expects none.
    Indication = 0x0010,
    /// A success response.
    Success = 0x0100,
    /// An error response.
    Error = 0x0110,
}

/// A well-formed message.
#[derive(Clone, Copy, Debug)]
pub struct Message<'a> {
    /// One of [`method`], or an unknown one.
    pub method: u16,
    pub class: Class,
    pub transaction: Transaction,
    /// Everything before MESSAGE-INTEGRITY. Attributes after it are unsigned, and ignored.
    signed: &'a [u8],
    integrity: Option<&'a [u8]>,
}

impl<'a> Message<'a> {
    /// Parses a whole packet; `None` if a length, the cookie or the fingerprint is wrong.
    #[must_use]
    pub fn parse(packet: &'a [u8]) -> Option<Self> {
        let (kind, length, rest) = type_and_length(packet)?;
        let (transaction, mut rest) = rest.strip_prefix(&COOKIE)?.split_first_chunk()?;
        if kind >= 0x4000 || rest.len() != length {
            return None;
        }
        let (mut signed, mut integrity) = (packet, None);
        while !rest.is_empty() {
            let before = packet.get(..packet.len() - rest.len())?;
            match take_attribute(&mut rest)? {
                (attribute::MESSAGE_INTEGRITY, value) if integrity.is_none() => {
                    (signed, integrity) = (before, Some(value));
                }
                (attribute::FINGERPRINT, value) if value != fingerprint(before) => return None,
                _ => {}
            }
        }
        let classes = [Class::Request, Class::Indication, Class::Success, Class::Error];
        let class = classes.into_iter().find(|class| *class as u16 == kind & CLASS_BITS)?;
        let method = kind & !CLASS_BITS;
        Some(Self { method, class, transaction: *transaction, signed, integrity })
    }

    fn attributes(&self) -> impl Iterator<Item = (u16, &'a [u8])> {
        let mut rest = self.signed.get(HEADER_BYTES..).unwrap_or_default();
        iter::from_fn(move || take_attribute(&mut rest))
    }

    /// The first attribute of a type.
    #[must_use]
    pub fn get(&self, kind: u16) -> Option<&'a [u8]> {
        self.attributes().find_map(|(found, value)| (found == kind).then_some(value))
    }

    /// The first XOR address of a type.
    #[must_use]
    pub fn address(&self, kind: u16) -> Option<SocketAddr> {
        self.addresses(kind).next()?
    }

    /// Every XOR address of a type; `None` for a malformed one.
    pub(super) fn addresses(&self, kind: u16) -> impl Iterator<Item = Option<SocketAddr>> {
        self.attributes().filter(move |(found, _)| *found == kind).map(|(_, value)| {
            let (&[_, family, high, low], ip) = value.split_first_chunk()?;
            let ip = match family {
                1 => IpAddr::from(<[u8; 4]>::try_from(ip).ok()?),
                2 => IpAddr::from(<[u8; 16]>::try_from(ip).ok()?),
                _ => return None,
            };
            Some(xor(SocketAddr::new(ip, u16::from_be_bytes([high, low])), &self.transaction))
        })
    }

    /// Comprehension-required attributes that this server does not implement.
    pub(super) fn unknown_attributes(&self) -> impl Iterator<Item = u16> {
        self.attributes().map(|(kind, _)| kind).filter(|kind| !attribute::is_accepted(*kind))
    }

    pub(super) const fn has_integrity(&self) -> bool {
        self.integrity.is_some()
    }

    /// Whether it has a MESSAGE-INTEGRITY made with `key`.
    #[must_use]
    pub fn verify(&self, key: &Key) -> bool {
        let mut signed = self.signed.to_vec();
        set_length(&mut signed, INTEGRITY_BYTES);
        self.integrity.is_some_and(|tag| hmac::verify(&hmac_key(key), &signed, tag).is_ok())
    }
}

/// A message under construction, which must stay below 64 KiB.
#[derive(Debug)]
#[must_use]
pub struct Builder {
    bytes: Vec<u8>,
    transaction: Transaction,
}

impl Builder {
    /// A message without attributes.
    pub fn new(method: u16, class: Class, transaction: Transaction) -> Self {
        let kind = (method | class as u16).to_be_bytes();
        Self { bytes: [&kind[..], &[0, 0], &COOKIE, &transaction].concat(), transaction }
    }

    /// Appends an attribute.
    pub fn attribute(mut self, kind: u16, value: &[u8]) -> Self {
        put_padded(&mut self.bytes, kind, value);
        self
    }

    /// Appends an XOR address.
    pub fn address(self, kind: u16, address: SocketAddr) -> Self {
        let address = xor(address, &self.transaction);
        let port = address.port().to_be_bytes();
        let value = match address.ip() {
            IpAddr::V4(ip) => [&[0, 1], &port[..], &ip.octets()].concat(),
            IpAddr::V6(ip) => [&[0, 2], &port[..], &ip.octets()].concat(),
        };
        self.attribute(kind, &value)
    }

    /// Appends MESSAGE-INTEGRITY.
    pub fn sign(mut self, key: &[u8]) -> Self {
        set_length(&mut self.bytes, INTEGRITY_BYTES);
        let tag = hmac::sign(&hmac_key(key), &self.bytes);
        self.attribute(attribute::MESSAGE_INTEGRITY, tag.as_ref())
    }

    /// Appends FINGERPRINT and returns the packet.
    #[must_use]
    pub fn finish(mut self) -> Vec<u8> {
        set_length(&mut self.bytes, FINGERPRINT_BYTES);
        let fingerprint = fingerprint(&self.bytes);
        self.attribute(attribute::FINGERPRINT, &fingerprint).bytes
    }
}

/// Splits off the four bytes that messages, attributes and ChannelData start with.
pub(super) fn type_and_length(bytes: &[u8]) -> Option<(u16, usize, &[u8])> {
    let (kind, rest) = bytes.split_first_chunk()?;
    let (length, rest) = rest.split_first_chunk()?;
    Some((u16::from_be_bytes(*kind), u16::from_be_bytes(*length).into(), rest))
}

/// Appends type, length, value and padding: an attribute, or ChannelData.
pub(super) fn put_padded(out: &mut Vec<u8>, kind: u16, value: &[u8]) {
    out.reserve(value.len() + 8);
    out.extend(kind.to_be_bytes());
    out.extend(length_field(value.len()));
    out.extend_from_slice(value);
    out.resize(out.len().next_multiple_of(4), 0);
}

fn take_attribute<'a>(rest: &mut &'a [u8]) -> Option<(u16, &'a [u8])> {
    let (kind, length, body) = type_and_length(rest)?;
    *rest = body.get(length.next_multiple_of(4)..)?;
    Some((kind, body.get(..length)?))
}

fn length_field(length: usize) -> [u8; 2] {
    u16::try_from(length).unwrap_or(u16::MAX).to_be_bytes()
}

/// Sets the header's length as if `more` bytes followed.
fn set_length(message: &mut [u8], more: usize) {
    let length = length_field(message.len() - HEADER_BYTES + more);
    if let [_, _, high, low, ..] = message {
        [*high, *low] = length;
    }
}

fn hmac_key(key: &[u8]) -> hmac::Key {
    hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, key)
}

fn fingerprint(before: &[u8]) -> [u8; 4] {
    (crc32fast::hash(before) ^ FINGERPRINT_XOR).to_be_bytes()
}

/// Masks or unmasks an address (RFC 8489 section 14.2).
fn xor(address: SocketAddr, transaction: &Transaction) -> SocketAddr {
    let mut mask = COOKIE.iter().chain(transaction);
    let masked = |byte: u8| byte ^ mask.next().unwrap_or(&0);
    let ip = match address.ip() {
        IpAddr::V4(ip) => IpAddr::from(ip.octets().map(masked)),
        IpAddr::V6(ip) => IpAddr::from(ip.octets().map(masked)),
    };
    SocketAddr::new(ip, address.port() ^ 0x2112)
}
