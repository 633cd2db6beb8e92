//! RTCP parser.

use proto::{
    media::{RtpTime, Ssrc},
    unit::Bitrate,
};

use super::{
    APPLICATION, Block, FIR, GOODBYE, NACK, PAYLOAD_FEEDBACK, PLI, RECEIVER_REPORT, REMB,
    SENDER_REPORT, SenderInfo, TRANSPORT_FEEDBACK, TWCC,
};
use crate::{
    packet::{Malformed, be16, be32},
    twcc::Feedback,
};

/// One packet of a compound.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Packet<'p> {
    /// Sender report (SR).
    SenderReport {
        /// The sender's SSRC.
        ssrc: Ssrc,
        /// Its clock and counts.
        info: SenderInfo,
        /// Report blocks.
        blocks: Blocks<'p>,
    },
    /// Receiver report (RR).
    ReceiverReport {
        /// The reporter's SSRC.
        ssrc: Ssrc,
        /// Report blocks.
        blocks: Blocks<'p>,
    },
    /// SSRCs that have ended.
    Goodbye { ssrcs: Ssrcs<'p> },
    /// Generic NACK.
    Nack {
        /// The SSRC they are of.
        media: Ssrc,
        /// Their numbers.
        lost: NackItems<'p>,
    },
    /// Picture loss indication: the decoder needs a key frame.
    Pli {
        /// The SSRC that should send it.
        media: Ssrc,
    },
    /// Full intra request: a request for key frames.
    Fir {
        /// The SSRCs that should send them.
        media: FirEntries<'p>,
    },
    /// TWCC feedback.
    Transport(Feedback<'p>),
    /// Receiver estimated maximum bitrate.
    Remb {
        /// The rate.
        bitrate: Bitrate,
    },
    /// Anything else.
    Other,
}

/// Reads a compound packet, one after the other.
#[must_use]
pub const fn read(compound: &[u8]) -> Reader<'_> {
    Reader { rest: compound, is_malformed: false }
}

/// The packets of a compound; ends before the first malformed one.
#[derive(Clone, Debug)]
pub struct Reader<'p> {
    rest: &'p [u8],
    is_malformed: bool,
}

impl Reader<'_> {
    /// Whether it ended because of a malformed packet.
    #[must_use]
    pub const fn is_malformed(&self) -> bool {
        self.is_malformed
    }
}

impl<'p> Iterator for Reader<'p> {
    type Item = Packet<'p>;

    fn next(&mut self) -> Option<Packet<'p>> {
        if self.rest.is_empty() {
            return None;
        }
        let read = split(self.rest)
            .and_then(|(header, body, rest)| Ok((read_packet(header, body)?, rest)));
        if let Ok((packet, rest)) = read {
            self.rest = rest;
            return Some(packet);
        }
        self.rest = &[];
        self.is_malformed = true;
        None
    }
}

/// Count or kind, and type of a packet.
type Kind = (u8, u8);

/// Cuts the first packet off: its kind, its body without header and padding, and what follows.
fn split(compound: &[u8]) -> Result<(Kind, &[u8], &[u8]), Malformed> {
    let ([first, kind, high, low], rest) = compound.split_first_chunk().ok_or(Malformed)?;
    if first >> 6 != 2 {
        return Err(Malformed);
    }
    let len = 4 * usize::from(u16::from_be_bytes([*high, *low]));
    let (mut body, rest) = rest.split_at_checked(len).ok_or(Malformed)?;
    if first & 0x20 != 0 {
        let padding = usize::from(*body.last().ok_or(Malformed)?);
        let end = body.len().checked_sub(padding).filter(|_| padding > 0).ok_or(Malformed)?;
        body = body.get(..end).ok_or(Malformed)?;
    }
    Ok(((first & 0x1f, *kind), body, rest))
}

fn read_packet((count, kind): Kind, body: &[u8]) -> Result<Packet<'_>, Malformed> {
    let source = |at| be32(body, at).map(Ssrc).ok_or(Malformed);
    match kind {
        SENDER_REPORT => {
            let info = SenderInfo {
                ntp: u64::from(source(4)?.0) << 32 | u64::from(source(8)?.0),
                time: RtpTime(source(12)?.0),
                packets: source(16)?.0,
                bytes: source(20)?.0,
            };
            let blocks = chunks(body, 24, count)?;
            Ok(Packet::SenderReport { ssrc: source(0)?, info, blocks: Blocks(blocks) })
        }
        RECEIVER_REPORT => {
            let blocks = chunks(body, 4, count)?;
            Ok(Packet::ReceiverReport { ssrc: source(0)?, blocks: Blocks(blocks) })
        }
        GOODBYE => {
            let ssrcs = body.get(..4 * usize::from(count)).ok_or(Malformed)?;
            Ok(Packet::Goodbye { ssrcs: Ssrcs(ssrcs) })
        }
        TRANSPORT_FEEDBACK | PAYLOAD_FEEDBACK => {
            let media = source(4)?;
            read_feedback((count, kind), media, body.get(8..).unwrap_or_default())
        }
        _ => Ok(Packet::Other),
    }
}

/// `count` report blocks that begin at `start`; profiles may append something.
fn chunks(body: &[u8], start: usize, count: u8) -> Result<&[[u8; BLOCK_LEN]], Malformed> {
    let (blocks, _) = body.get(start..).ok_or(Malformed)?.as_chunks();
    blocks.get(..usize::from(count)).ok_or(Malformed)
}

fn read_feedback(kind: Kind, media: Ssrc, body: &[u8]) -> Result<Packet<'_>, Malformed> {
    match kind {
        (NACK, TRANSPORT_FEEDBACK) => {
            Ok(Packet::Nack { media, lost: NackItems { rest: body, first: 0, bits: 0 } })
        }
        (TWCC, TRANSPORT_FEEDBACK) => Feedback::read(media, body).map(Packet::Transport),
        (PLI, PAYLOAD_FEEDBACK) => Ok(Packet::Pli { media }),
        (FIR, PAYLOAD_FEEDBACK) => Ok(Packet::Fir { media: FirEntries(body) }),
        (APPLICATION, PAYLOAD_FEEDBACK) if body.starts_with(REMB) => {
            let rate = be32(body, 4).ok_or(Malformed)?;
            let (exponent, mantissa) = (rate >> 18 & 0x3f, u64::from(rate & 0x3_ffff));
            let bps = mantissa.checked_mul(1_u64.checked_shl(exponent).unwrap_or(u64::MAX));
            Ok(Packet::Remb { bitrate: Bitrate::from_bps(bps.unwrap_or(u64::MAX)) })
        }
        _ => Ok(Packet::Other),
    }
}

const BLOCK_LEN: usize = 24;

/// Report blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Blocks<'p>(&'p [[u8; BLOCK_LEN]]);

impl Iterator for Blocks<'_> {
    type Item = Block;

    fn next(&mut self) -> Option<Block> {
        let (block, rest) = self.0.split_first()?;
        self.0 = rest;
        let word = |at| be32(block, at).unwrap_or_default();
        Some(Block {
            ssrc: Ssrc(word(0)),
            fraction_lost: *block.get(4)?,
            lost: (word(4) << 8).cast_signed() >> 8,
            highest: word(8),
            jitter: word(12),
            last_report: word(16),
            delay: word(20),
        })
    }
}

/// A list of SSRCs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ssrcs<'p>(&'p [u8]);

impl Iterator for Ssrcs<'_> {
    type Item = Ssrc;

    fn next(&mut self) -> Option<Ssrc> {
        let (ssrc, rest) = self.0.split_first_chunk()?;
        self.0 = rest;
        Some(Ssrc(u32::from_be_bytes(*ssrc)))
    }
}

/// The SSRCs of a FIR; each entry also has a request number, which no known sender needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FirEntries<'p>(&'p [u8]);

impl Iterator for FirEntries<'_> {
    type Item = Ssrc;

    fn next(&mut self) -> Option<Ssrc> {
        let ([a, b, c, d, ..], rest) = self.0.split_first_chunk::<8>()?;
        self.0 = rest;
        Some(Ssrc(u32::from_be_bytes([*a, *b, *c, *d])))
    }
}

/// NACKed sequence numbers: at most 17 for each four bytes (RFC 4585 section 6.2.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NackItems<'p> {
    rest: &'p [u8],
    first: u16,
    /// Bit `n`: `first + n` is asked for and was not returned yet.
    bits: u32,
}

impl Iterator for NackItems<'_> {
    type Item = u16;

    fn next(&mut self) -> Option<u16> {
        if self.bits == 0 {
            let (pair, rest) = self.rest.split_first_chunk::<4>()?;
            self.rest = rest;
            self.first = be16(pair, 0)?;
            self.bits = 1 | u32::from(be16(pair, 2)?) << 1;
        }
        let ahead = self.bits.trailing_zeros();
        self.bits &= self.bits - 1;
        Some(self.first.wrapping_add(u16::try_from(ahead).unwrap_or(0)))
    }
}
