//! Forward error correction (FEC) as browsers implement it: FlexFEC draft 03
//! (draft-ietf-payload-flexible-fec-scheme-03), not RFC 8627. One FEC packet protects several
//! packets of one SSRC and recovers one loss.
//!
//! Header extensions written at send time (send time, transport-wide sequence number) count as
//! zeros, as in libwebrtc. Hot path: [`FecEncoder`] and [`FecDecoder`] reuse their buffers.

mod decoder;
mod encoder;

use proto::media::Ssrc;

pub use self::{decoder::FecDecoder, encoder::FecEncoder};
use crate::packet::{Malformed, be16, be32};

/// Maximum span of one FEC packet, from first to last protected packet, including gaps.
pub const SPAN_MAX: u16 = 109;

/// Bits of the three parts of a mask. Each is preceded by a bit that ends the mask there.
const PARTS: [u32; 3] = [15, 31, 63];

/// The longest packet that is covered.
const PACKET_MAX: usize = 1_500;

/// The fixed part of an RTP header.
const FIXED_LEN: usize = 12;

/// The XOR of several packets.
#[derive(Clone, Debug, Default)]
struct XorSum {
    /// Of the first two bytes, of the lengths without the fixed header, and of the times.
    head: [u8; 8],
    /// Of all after the fixed header.
    body: Vec<u8>,
}

impl XorSum {
    /// Adds a packet, or takes it away again.
    fn add(&mut self, packet: &[u8]) {
        let Some((fixed, body)) = packet.split_first_chunk::<FIXED_LEN>() else { return };
        let [a, b, _, _, t0, t1, t2, t3, ..] = *fixed;
        let [.., high, low] = body.len().to_be_bytes();
        add(&mut self.head, &[a, b, high, low, t0, t1, t2, t3]);
        if self.body.len() < body.len() {
            self.body.resize(body.len(), 0);
        }
        add(&mut self.body, body);
    }

    fn clear(&mut self) {
        self.head = [0; 8];
        self.body.clear();
    }
}

/// Adds bytes to as many others.
fn add(to: &mut [u8], bytes: &[u8]) {
    to.iter_mut().zip(bytes).for_each(|(to, byte)| *to ^= byte);
}

/// The packets that an FEC packet protects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct ProtectedPackets {
    ssrc: Ssrc,
    /// The number that the mask counts from.
    base: u16,
    /// Bit `n`, from the highest down: `base + n` is covered.
    mask: u128,
}

impl ProtectedPackets {
    /// Reads the header of an FEC packet; returns the head of its sum, what it covers, and the rest
    /// of the sum.
    fn read(payload: &[u8]) -> Result<(&[u8; 8], Self, &[u8]), Malformed> {
        let head: &[u8; 8] = payload.first_chunk().ok_or(Malformed)?;
        // The first two bits mark a retransmission or a fixed mask; another count means several
        // SSRCs.
        if head.first().is_none_or(|first| first >> 6 != 0) || payload.get(8) != Some(&1) {
            return Err(Malformed);
        }
        let ssrc = Ssrc(be32(payload, 12).ok_or(Malformed)?);
        let base = be16(payload, 16).ok_or(Malformed)?;
        let (mut at, mut mask, mut shift) = (18, 0_u128, 128);
        for bits in PARTS {
            let len = usize::try_from(bits / 8 + 1).unwrap_or(0);
            let part = payload.get(at..at + len).ok_or(Malformed)?;
            let part = part.iter().fold(0_u64, |part, byte| part << 8 | u64::from(*byte));
            at += len;
            shift -= bits;
            mask |= u128::from(part & ((1 << bits) - 1)) << shift;
            if part >> bits != 0 {
                let body = payload.get(at..).ok_or(Malformed)?;
                return Ok((head, Self { ssrc, base, mask }, body));
            }
        }
        Err(Malformed)
    }

    fn write(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&[1, 0, 0, 0]);
        out.extend_from_slice(&self.ssrc.0.to_be_bytes());
        out.extend_from_slice(&self.base.to_be_bytes());
        let mut rest = self.mask;
        for bits in PARTS {
            let part = u64::try_from(rest >> (128 - bits)).unwrap_or(0);
            rest <<= bits;
            let part = if rest == 0 { part | 1 << bits } else { part };
            let bytes = part.to_be_bytes();
            let len = usize::try_from(bits / 8 + 1).unwrap_or(0);
            out.extend_from_slice(bytes.get(8 - len..).unwrap_or_default());
            if rest == 0 {
                break;
            }
        }
    }

    /// The numbers that are covered.
    fn numbers(self) -> impl Iterator<Item = u16> {
        let covered = move |ahead: &u16| self.mask << ahead >> 127 != 0;
        (0..SPAN_MAX).filter(covered).map(move |ahead| self.base.wrapping_add(ahead))
    }
}

#[cfg(test)]
mod tests;
