//! RTP headers (RFC 3550 section 5.1) and their extensions (RFC 8285), read and written in place.
//!
//! Hot path: nothing is allocated beyond the caller's buffer.

mod dependency;
mod extensions;

use std::ops::Range;

use proto::media::{RtpTime, Ssrc};
use thiserror::Error;

use self::extensions::{Elements, ONE_BYTE, TWO_BYTE};
pub use self::{
    dependency::{LayerIndex, Templates},
    extensions::{AudioLevel, ExtensionIds, Extensions},
};

/// The fixed part of a header.
const FIXED_LEN: usize = 12;

/// A packet that breaks the rules of its format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("malformed packet")]
pub struct Malformed;

/// The big-endian number of 16 bits at `at`.
pub(crate) fn be16(bytes: &[u8], at: usize) -> Option<u16> {
    bytes.get(at..)?.first_chunk().map(|bytes| u16::from_be_bytes(*bytes))
}

/// The big-endian number of 32 bits at `at`.
pub(crate) fn be32(bytes: &[u8], at: usize) -> Option<u32> {
    bytes.get(at..)?.first_chunk().map(|bytes| u32::from_be_bytes(*bytes))
}

/// The low 16 bits of an extended number, as the wire carries them.
pub(crate) const fn low16(number: u64) -> u16 {
    let [.., high, low] = number.to_be_bytes();
    u16::from_be_bytes([high, low])
}

/// The number nearest to `reference` whose low 16 bits are `low`; `None` if that is below zero.
pub(crate) const fn extend16(reference: u64, low: u16) -> Option<u64> {
    let ahead = low.wrapping_sub(low16(reference)).cast_signed();
    reference.checked_add_signed(ahead as i64)
}

/// A header, borrowed from its packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Header<'p> {
    /// Payload type, 0..=127.
    pub payload_type: u8,
    /// Last packet of a frame, or first after silence.
    pub marker: bool,
    /// The last byte of the payload says how many at its end are padding.
    pub has_padding: bool,
    /// Sequence number as on the wire.
    pub seq: u16,
    /// RTP timestamp.
    pub time: RtpTime,
    /// The sender's SSRC.
    pub ssrc: Ssrc,
    /// Bytes before the payload, with contributing sources and extensions.
    pub len: usize,
    /// The form of the extensions and their bytes.
    pub(crate) profile: u16,
    pub(crate) elements: &'p [u8],
}

impl<'p> Header<'p> {
    /// Reads the header at the start of a packet.
    ///
    /// # Errors
    /// [`Malformed`] when the version is not 2 or the packet ends before its header.
    pub fn read(packet: &'p [u8]) -> Result<Self, Malformed> {
        let fixed: &[u8; FIXED_LEN] = packet.first_chunk().ok_or(Malformed)?;
        let [first, second, seq @ .., t0, t1, t2, t3, s0, s1, s2, s3] = *fixed;
        if first >> 6 != 2 {
            return Err(Malformed);
        }
        let mut len = FIXED_LEN + 4 * usize::from(first & 0x0f);
        let (mut profile, mut elements): (u16, &[u8]) = (0, &[]);
        if first & 0x10 != 0 {
            profile = be16(packet, len).ok_or(Malformed)?;
            let words = be16(packet, len + 2).ok_or(Malformed)?;
            let end = len + 4 + 4 * usize::from(words);
            elements = packet.get(len + 4..end).ok_or(Malformed)?;
            len = end;
        }
        if packet.len() < len {
            return Err(Malformed);
        }
        Ok(Self {
            payload_type: second & 0x7f,
            marker: second & 0x80 != 0,
            has_padding: first & 0x20 != 0,
            seq: u16::from_be_bytes(seq),
            time: RtpTime(u32::from_be_bytes([t0, t1, t2, t3])),
            ssrc: Ssrc(u32::from_be_bytes([s0, s1, s2, s3])),
            len,
            profile,
            elements,
        })
    }

    /// The extensions that were agreed on. What is malformed or unknown is left out.
    #[must_use]
    pub fn extensions(&self, ids: &ExtensionIds) -> Extensions<'p> {
        Extensions::read(self.profile, self.elements, ids)
    }

    /// Calls `found` with the byte range of each extension written at send time: transport-wide
    /// sequence number and send time. FEC excludes them.
    pub(crate) fn each_mutable_extension(
        &self,
        ids: &ExtensionIds,
        mut found: impl FnMut(Range<usize>),
    ) {
        let mut elements = Elements::new(self.profile, self.elements);
        while let Some((id, element)) = elements.next() {
            if id == ids.transport_seq || id == ids.abs_send_time {
                let end = self.len - elements.left();
                found(end - element.len()..end);
            }
        }
    }
}

/// The fixed fields of a header that is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FixedHeader {
    /// Payload type, 0..=127.
    pub payload_type: u8,
    /// Last packet of a frame, or first after silence.
    pub marker: bool,
    /// Sequence number as on the wire.
    pub seq: u16,
    /// RTP timestamp.
    pub time: RtpTime,
    /// The sender's SSRC.
    pub ssrc: Ssrc,
}

/// Appends a header to `out` and returns its length.
///
/// Extensions without an agreed id are left out. The short form is used where every element fits
/// it, else the long one for all of them: a packet never mixes both.
pub fn write_header(
    out: &mut Vec<u8>,
    fixed: &FixedHeader,
    ids: &ExtensionIds,
    extensions: &Extensions<'_>,
) -> usize {
    let start = out.len();
    let marker = u8::from(fixed.marker) << 7;
    let [q0, q1] = fixed.seq.to_be_bytes();
    let [t0, t1, t2, t3] = fixed.time.0.to_be_bytes();
    let [s0, s1, s2, s3] = fixed.ssrc.0.to_be_bytes();
    let [p0, p1] = ONE_BYTE.to_be_bytes();
    let second = marker | fixed.payload_type & 0x7f;
    out.extend_from_slice(&[0x90, second, q0, q1, t0, t1, t2, t3, s0, s1, s2, s3, p0, p1, 0, 0]);
    let body = out.len();
    if !extensions.write_short(out, ids) {
        out.truncate(body);
        let [p0, p1] = TWO_BYTE.to_be_bytes();
        set(out, body - 4, p0);
        set(out, body - 3, p1);
        extensions.write_long(out, ids);
    }
    if out.len() == body {
        out.truncate(start + FIXED_LEN);
        set(out, start, 0x80);
        return FIXED_LEN;
    }
    out.resize(body + (out.len() - body).next_multiple_of(4), 0);
    let [.., high, low] = ((out.len() - body) / 4).to_be_bytes();
    set(out, body - 2, high);
    set(out, body - 1, low);
    out.len() - start
}

/// Changes a byte that was written before.
fn set(out: &mut [u8], at: usize, value: u8) {
    if let Some(byte) = out.get_mut(at) {
        *byte = value;
    }
}

/// Whether a datagram that is neither STUN nor DTLS (RFC 7983) is RTCP: its type lies where no
/// payload type does (RFC 5761 section 4).
#[must_use]
pub fn is_rtcp(datagram: &[u8]) -> bool {
    datagram.get(1).is_some_and(|kind| (192..=223).contains(kind))
}

#[cfg(test)]
mod tests;
