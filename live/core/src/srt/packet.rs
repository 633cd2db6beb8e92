//! SRT packet headers and control packets (draft-sharabayko-srt-01, 3).

use bytes::{Buf as _, BufMut as _};

/// The longest datagram: SRT's largest MTU, which also counts the headers of IP and UDP.
pub const DATAGRAM_BYTES_MAX: usize = 1_500;
pub(super) const HEADER_BYTES: usize = 16;
/// Sequence numbers have 31 bits.
pub(super) const SEQUENCE_MASK: u32 = 0x7FFF_FFFF;
/// Marks a control packet, and in a loss list the start of a range.
pub(super) const TOP_BIT: u32 = 0x8000_0000;

/// The number by which one side of a connection is addressed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SocketId(pub u32);

/// Which of the two keys in use a packet is encrypted with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum KeyParity {
    Even,
    Odd,
}

/// The type and subtype of a control packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ControlType(u32);

impl ControlType {
    pub(super) const HANDSHAKE: Self = Self(0x0000_0000);
    pub(super) const KEEP_ALIVE: Self = Self(0x0001_0000);
    pub(super) const ACK: Self = Self(0x0002_0000);
    pub(super) const NAK: Self = Self(0x0003_0000);
    pub(super) const SHUTDOWN: Self = Self(0x0005_0000);
    pub(super) const ACK_ACK: Self = Self(0x0006_0000);
    pub(super) const KEY_REQUEST: Self = Self(0x7FFF_0003);
    pub(super) const KEY_RESPONSE: Self = Self(0x7FFF_0004);
}

/// What the first two words of a header say.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PacketKind {
    /// `key` is `None` for a payload in clear.
    Data { sequence: u32, key: Option<KeyParity> },
    /// The meaning of `argument` depends on the type.
    Control { control: ControlType, argument: u32 },
}

/// The header of any packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Header {
    pub(super) kind: PacketKind,
    /// Microseconds since the sender's connection began. It wraps after 71 minutes.
    pub(super) timestamp_us: u32,
    pub(super) destination: SocketId,
}

impl Header {
    /// Splits a datagram into its header and its body.
    pub(super) fn parse(mut datagram: &[u8]) -> Option<(Self, &[u8])> {
        if !(HEADER_BYTES..=DATAGRAM_BYTES_MAX).contains(&datagram.len()) {
            return None;
        }
        let first = datagram.get_u32();
        let second = datagram.get_u32();
        let timestamp_us = datagram.get_u32();
        let destination = SocketId(datagram.get_u32());

        let kind = if first & TOP_BIT == 0 {
            let key = match (second >> 27) & 0b11 {
                0b00 => None,
                0b01 => Some(KeyParity::Even),
                0b10 => Some(KeyParity::Odd),
                _ => return None,
            };
            PacketKind::Data { sequence: first, key }
        } else {
            PacketKind::Control { control: ControlType(first & !TOP_BIT), argument: second }
        };
        Some((Self { kind, timestamp_us, destination }, datagram))
    }
}

/// Writes a control packet.
pub(super) fn control_packet(
    control: ControlType,
    argument: u32,
    timestamp_us: u32,
    destination: SocketId,
    body: &[u8],
) -> Vec<u8> {
    // libsrt pads a packet without a body, and expects that of others.
    let body = if body.is_empty() { &[0; 4] } else { body };

    let mut packet = Vec::with_capacity(HEADER_BYTES + body.len());
    packet.put_u32(TOP_BIT | control.0);
    packet.put_u32(argument);
    packet.put_u32(timestamp_us);
    packet.put_u32(destination.0);
    packet.put_slice(body);
    packet
}

/// The lower half of a count, as wrapping fields carry it.
pub(super) const fn low_word(count: u64) -> u32 {
    (count & 0xFFFF_FFFF) as u32
}

/// The sequence number of a packet index, which counts on where sequence numbers wrap.
pub(super) const fn sequence_of(index: u64) -> u32 {
    low_word(index) & SEQUENCE_MASK
}
