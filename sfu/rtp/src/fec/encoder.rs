//! FEC encoder.

use proto::media::{RtpTime, Ssrc};

use super::{FIXED_LEN, PACKET_MAX, ProtectedPackets, SPAN_MAX, XorSum, add};
use crate::packet::{ExtensionIds, Header};

/// XORs packets of one SSRC until the FEC packet is written.
#[derive(Debug, Default)]
pub struct FecEncoder {
    sum: XorSum,
    cover: Option<ProtectedPackets>,
    packets: u16,
    time: RtpTime,
}

impl FecEncoder {
    /// Covers a whole packet, before it is sealed. `false`: it is too long, or does not fit with
    /// those before, and is not covered.
    pub fn add(&mut self, packet: &[u8], ids: &ExtensionIds) -> bool {
        let Ok(header) = Header::read(packet) else { return false };
        let first = ProtectedPackets { ssrc: header.ssrc, base: header.seq, mask: 0 };
        let cover = self.cover.get_or_insert(first);
        let ahead = header.seq.wrapping_sub(cover.base);
        let bit = 1_u128.checked_shl(127 - u32::from(ahead.min(127))).unwrap_or(0);
        if packet.len() > PACKET_MAX
            || ahead >= SPAN_MAX
            || cover.ssrc != header.ssrc
            || cover.mask & bit != 0
        {
            return false;
        }
        cover.mask |= bit;
        self.packets += 1;
        self.time = header.time;
        self.sum.add(packet);
        header.each_mutable_extension(ids, |late| {
            let sum = self.sum.body.get_mut(late.start - FIXED_LEN..late.end - FIXED_LEN);
            add(sum.unwrap_or_default(), packet.get(late).unwrap_or_default());
        });
        true
    }

    /// Packets that are covered so far.
    #[must_use]
    pub const fn packets(&self) -> u16 {
        self.packets
    }

    /// When the newest packet that is covered was sampled.
    #[must_use]
    pub const fn time(&self) -> RtpTime {
        self.time
    }

    /// The SSRC that is covered.
    #[must_use]
    pub fn ssrc(&self) -> Option<Ssrc> {
        self.cover.map(|cover| cover.ssrc)
    }

    /// Appends the payload of the FEC packet and starts a new group; appends nothing when nothing
    /// is covered.
    pub fn write(&mut self, out: &mut Vec<u8>) {
        let Some(cover) = self.cover.take().filter(|_| self.packets > 0) else { return };
        let [first, rest @ ..] = self.sum.head;
        out.push(first & 0x3f);
        out.extend_from_slice(&rest);
        cover.write(out);
        out.extend_from_slice(&self.sum.body);
        self.sum.clear();
        self.packets = 0;
    }
}
