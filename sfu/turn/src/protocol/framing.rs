//! Protocol detection on the shared port, message boundaries in a stream, and ChannelData.

use std::ops::RangeInclusive;

use super::stun::{COOKIE, HEADER_BYTES, put_padded, type_and_length};

/// The longest message. Media packets stay below the MTU.
pub const MESSAGE_BYTES_MAX: usize = 4_096;

/// Channel numbers of RFC 5766. RFC 8656 ends at 0x4FFF, but older clients use them all.
pub(super) const CHANNELS: RangeInclusive<u16> = 0x4000..=0x7fff;

/// The first bytes of a connection, which every supported protocol sends without waiting.
pub type Prefix = [u8; 10];

/// A protocol of the shared port.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    /// TLS, with another protocol inside.
    Tls,
    /// STUN or TURN.
    Turn,
    /// ICE-TCP (RFC 6544), whose first frame has this many bytes, including its length field.
    IceTcp(usize),
    /// HTTP/1, or the preface of HTTP/2.
    Http,
}

/// The protocol that starts with `prefix`.
#[must_use]
pub fn detect(prefix: &Prefix) -> Option<Protocol> {
    match prefix {
        [0x16, 0x03, ..] => Some(Protocol::Tls),
        [0, _, _, _, cookie @ .., _, _] if *cookie == COOKIE => Some(Protocol::Turn),
        [high, low, 0, 1, _, _, cookie @ ..] if *cookie == COOKIE => {
            let length = usize::from(u16::from_be_bytes([*high, *low]));
            let fits = (HEADER_BYTES..MESSAGE_BYTES_MAX).contains(&length);
            fits.then_some(Protocol::IceTcp(2 + length))
        }
        [b'A'..=b'Z', ..] => Some(Protocol::Http),
        _ => None,
    }
}

/// The padded length of the message that starts with `head` in a stream; `None` if it is neither
/// STUN nor ChannelData, or too long.
#[must_use]
pub fn message_length(head: [u8; 4]) -> Option<usize> {
    let length = match type_and_length(&head)? {
        (..0x4000, length, _) => HEADER_BYTES + length,
        (channel, length, _) if CHANNELS.contains(&channel) => 4 + length.next_multiple_of(4),
        _ => return None,
    };
    (length <= MESSAGE_BYTES_MAX).then_some(length)
}

/// The channel and payload of a ChannelData message (RFC 8656 section 12.4).
#[must_use]
pub fn parse_channel_data(packet: &[u8]) -> Option<(u16, &[u8])> {
    let (channel, length, rest) = type_and_length(packet)?;
    CHANNELS.contains(&channel).then_some((channel, rest.get(..length)?))
}

/// A ChannelData message, with the padding that streams require and UDP allows.
#[must_use]
pub fn channel_data(channel: u16, payload: &[u8]) -> Vec<u8> {
    let mut packet = Vec::new();
    put_padded(&mut packet, channel, payload);
    packet
}
