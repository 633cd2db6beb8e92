//! RTCP writer.

use proto::{media::Ssrc, unit::Bitrate};

use super::{
    APPLICATION, BLOCKS_MAX, Block, FIR, GOODBYE, NACK, PAYLOAD_FEEDBACK, PLI, RECEIVER_REPORT,
    REMB, SDES, SENDER_REPORT, SenderInfo, TRANSPORT_FEEDBACK,
};

/// Pairs of number and bit mask in one request: with its header it stays below 1100 bytes, and so
/// in one datagram.
const NACK_PAIRS_MAX: usize = 256;

/// The largest mantissa of an estimate: 18 bits.
const MANTISSA_MAX: u64 = 0x3_ffff;

/// Appends packets to a buffer. Each is whole, so that a long compound can be cut between any two.
#[derive(Debug)]
pub struct Writer<'b> {
    out: &'b mut Vec<u8>,
}

impl<'b> Writer<'b> {
    /// A writer that appends to `out`.
    #[must_use]
    pub const fn new(out: &'b mut Vec<u8>) -> Self {
        Self { out }
    }

    /// Writes one packet: `count` or kind, type, and a body of whole words.
    fn packet(&mut self, count: usize, kind: u8, body: impl FnOnce(&mut Vec<u8>)) {
        let start = self.out.len();
        let count = u8::try_from(count & 0x1f).unwrap_or(0);
        self.out.extend_from_slice(&[0x80 | count, kind, 0, 0]);
        body(self.out);
        let words = (self.out.len() - start) / 4 - 1;
        let [.., high, low] = words.to_be_bytes();
        if let Some([_, _, len @ ..]) = self.out.get_mut(start..start + 4) {
            len.copy_from_slice(&[high, low]);
        }
    }

    fn feedback(
        &mut self,
        (kind, family): (u8, u8),
        (sender, media): (Ssrc, Ssrc),
        body: impl FnOnce(&mut Vec<u8>),
    ) {
        self.packet(usize::from(kind), family, |out| {
            out.extend_from_slice(&sender.0.to_be_bytes());
            out.extend_from_slice(&media.0.to_be_bytes());
            body(out);
        });
    }

    /// Writes a sender report; blocks beyond [`BLOCKS_MAX`] are left out.
    pub fn sender_report(&mut self, ssrc: Ssrc, info: &SenderInfo, blocks: &[Block]) {
        let blocks = blocks.get(..BLOCKS_MAX).unwrap_or(blocks);
        self.packet(blocks.len(), SENDER_REPORT, |out| {
            out.extend_from_slice(&ssrc.0.to_be_bytes());
            out.extend_from_slice(&info.ntp.to_be_bytes());
            out.extend_from_slice(&info.time.0.to_be_bytes());
            out.extend_from_slice(&info.packets.to_be_bytes());
            out.extend_from_slice(&info.bytes.to_be_bytes());
            write_blocks(out, blocks);
        });
    }

    /// Writes a receiver report; blocks beyond [`BLOCKS_MAX`] are left out.
    pub fn receiver_report(&mut self, ssrc: Ssrc, blocks: &[Block]) {
        let blocks = blocks.get(..BLOCKS_MAX).unwrap_or(blocks);
        self.packet(blocks.len(), RECEIVER_REPORT, |out| {
            out.extend_from_slice(&ssrc.0.to_be_bytes());
            write_blocks(out, blocks);
        });
    }

    /// Writes the name that ties SSRCs together; at most 255 bytes of it (RFC 3550 section 6.5.1).
    pub fn sdes_cname(&mut self, ssrc: Ssrc, name: &str) {
        self.packet(1, SDES, |out| {
            let name = name.as_bytes();
            let name = name.get(..255).unwrap_or(name);
            out.extend_from_slice(&ssrc.0.to_be_bytes());
            out.extend_from_slice(&[1, u8::try_from(name.len()).unwrap_or(0)]);
            out.extend_from_slice(name);
            // At least one zero ends the list, then whole words.
            let zeros = 4 - (2 + name.len()) % 4;
            out.resize(out.len() + zeros, 0);
        });
    }

    /// Writes as many NACKs as needed for `lost`, whose sequence numbers ascend with wrap-around.
    pub fn nack(&mut self, sender: Ssrc, media: Ssrc, lost: impl IntoIterator<Item = u16>) {
        let mut pairs = Pairs { numbers: lost.into_iter().fuse(), pair: None }.peekable();
        while pairs.peek().is_some() {
            self.feedback((NACK, TRANSPORT_FEEDBACK), (sender, media), |out| {
                for (first, more) in pairs.by_ref().take(NACK_PAIRS_MAX) {
                    out.extend_from_slice(&first.to_be_bytes());
                    out.extend_from_slice(&more.to_be_bytes());
                }
            });
        }
    }

    /// Asks an SSRC for a key frame.
    pub fn pli(&mut self, sender: Ssrc, media: Ssrc) {
        self.feedback((PLI, PAYLOAD_FEEDBACK), (sender, media), |_| ());
    }

    /// Asks an SSRC for a key frame; a request that is repeated has the same `number`.
    pub fn fir(&mut self, sender: Ssrc, media: Ssrc, number: u8) {
        self.feedback((FIR, PAYLOAD_FEEDBACK), (sender, Ssrc(0)), |out| {
            out.extend_from_slice(&media.0.to_be_bytes());
            out.extend_from_slice(&[number, 0, 0, 0]);
        });
    }

    /// Writes a REMB: the total rate allowed for `sources`, at most 255 of them.
    pub fn remb(&mut self, sender: Ssrc, rate: Bitrate, sources: &[Ssrc]) {
        let sources = sources.get(..255).unwrap_or(sources);
        let (mut mantissa, mut exponent) = (rate.as_bps(), 0_u8);
        while mantissa > MANTISSA_MAX {
            mantissa >>= 1;
            exponent += 1;
        }
        let [.., high, middle, low] = mantissa.to_be_bytes();
        self.feedback((APPLICATION, PAYLOAD_FEEDBACK), (sender, Ssrc(0)), |out| {
            out.extend_from_slice(REMB);
            let count = u8::try_from(sources.len()).unwrap_or(0);
            out.extend_from_slice(&[count, exponent << 2 | high, middle, low]);
            sources.iter().for_each(|ssrc| out.extend_from_slice(&ssrc.0.to_be_bytes()));
        });
    }

    /// Says that SSRCs have ended, at most [`BLOCKS_MAX`] of them.
    pub fn goodbye(&mut self, sources: &[Ssrc]) {
        let sources = sources.get(..BLOCKS_MAX).unwrap_or(sources);
        self.packet(sources.len(), GOODBYE, |out| {
            sources.iter().for_each(|ssrc| out.extend_from_slice(&ssrc.0.to_be_bytes()));
        });
    }
}

fn write_blocks(out: &mut Vec<u8>, blocks: &[Block]) {
    for block in blocks {
        let [_, lost @ ..] = block.lost.clamp(-0x80_0000, 0x7f_ffff).to_be_bytes();
        out.extend_from_slice(&block.ssrc.0.to_be_bytes());
        out.push(block.fraction_lost);
        out.extend_from_slice(&lost);
        for word in [block.highest, block.jitter, block.last_report, block.delay] {
            out.extend_from_slice(&word.to_be_bytes());
        }
    }
}

/// Packs ascending numbers: each pair is a number and a mask of the 16 after it.
struct Pairs<I> {
    numbers: I,
    pair: Option<(u16, u16)>,
}

impl<I: Iterator<Item = u16>> Iterator for Pairs<I> {
    type Item = (u16, u16);

    fn next(&mut self) -> Option<(u16, u16)> {
        for number in self.numbers.by_ref() {
            let Some((first, more)) = &mut self.pair else {
                self.pair = Some((number, 0));
                continue;
            };
            match number.wrapping_sub(*first) {
                0 => {}
                ahead @ 1..=16 => *more |= 1 << (ahead - 1),
                _ => return self.pair.replace((number, 0)),
            }
        }
        self.pair.take()
    }
}
