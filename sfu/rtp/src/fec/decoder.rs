//! FEC decoder: recovery of lost packets.

use std::collections::VecDeque;

use super::{PACKET_MAX, ProtectedPackets, XorSum};
use crate::packet::{ExtensionIds, Header, Malformed};

/// Media packets kept for recovery: twice the span of one FEC packet.
const KEPT: usize = 256;

/// FEC packets that wait for others at most; the oldest makes room.
const WAITING_MAX: usize = 48;

/// Recovers packets of one SSRC from FEC and recent media packets.
#[derive(Debug)]
pub struct FecDecoder {
    /// By number; an empty one did not come.
    kept: Vec<(u16, Vec<u8>)>,
    pub(super) waiting: VecDeque<(ProtectedPackets, XorSum)>,
    /// Spare sums, for reuse.
    free: Vec<XorSum>,
    /// The last recovered packet.
    back: Vec<u8>,
}

impl Default for FecDecoder {
    fn default() -> Self {
        Self {
            kept: vec![(0, Vec::new()); KEPT],
            waiting: VecDeque::new(),
            free: Vec::new(),
            back: Vec::new(),
        }
    }
}

impl FecDecoder {
    /// Keeps a packet of the SSRC, decrypted.
    pub fn on_packet(&mut self, packet: &[u8], ids: &ExtensionIds) {
        let Ok(header) = Header::read(packet) else { return };
        if packet.len() > PACKET_MAX {
            return;
        }
        self.keep(header.seq, packet);
        let Some((_, kept)) = self.kept.get_mut(usize::from(header.seq) % KEPT) else { return };
        header.each_mutable_extension(ids, |late| kept.get_mut(late).unwrap_or_default().fill(0));
    }

    fn keep(&mut self, seq: u16, packet: &[u8]) {
        if let Some((kept_seq, kept)) = self.kept.get_mut(usize::from(seq) % KEPT) {
            *kept_seq = seq;
            kept.clear();
            kept.extend_from_slice(packet);
        }
    }

    /// Takes the payload of an FEC packet.
    ///
    /// # Errors
    /// [`Malformed`] when it is cut off, or of a kind that browsers do not send.
    pub fn on_fec(&mut self, payload: &[u8]) -> Result<(), Malformed> {
        let (head, cover, body) = ProtectedPackets::read(payload)?;
        if body.len() > PACKET_MAX {
            return Err(Malformed);
        }
        if self.waiting.len() >= WAITING_MAX {
            self.free.extend(self.waiting.pop_front().map(|(_, sum)| sum));
        }
        let mut sum = self.free.pop().unwrap_or_default();
        sum.head = *head;
        sum.body.clear();
        sum.body.extend_from_slice(body);
        self.waiting.push_back((cover, sum));
        Ok(())
    }

    /// The next recoverable packet, if any: complete, with zeros in the extensions written at send
    /// time.
    pub fn recover(&mut self) -> Option<&[u8]> {
        let mut at = 0;
        while let Some((cover, _)) = self.waiting.get(at) {
            let mut missing = cover.numbers().filter(|seq| self.find(*seq).is_none());
            match (missing.next(), missing.next()) {
                (Some(_), Some(_)) => at += 1,
                (None, _) => self.free.extend(self.waiting.remove(at).map(|(_, sum)| sum)),
                (Some(seq), None) => {
                    let (cover, mut sum) = self.waiting.remove(at)?;
                    let others = cover.numbers().filter_map(|seq| self.find(seq));
                    others.for_each(|packet| sum.add(packet));
                    let is_whole = self.rebuild(&cover, seq, &sum);
                    self.free.push(sum);
                    if is_whole {
                        let back = std::mem::take(&mut self.back);
                        self.keep(seq, &back);
                        self.back = back;
                        return Some(&self.back);
                    }
                }
            }
        }
        None
    }

    fn find(&self, seq: u16) -> Option<&[u8]> {
        let (kept_seq, packet) = self.kept.get(usize::from(seq) % KEPT)?;
        Some(&packet[..]).filter(|packet| *kept_seq == seq && !packet.is_empty())
    }

    /// Makes a packet of what is left of a sum; `false` when it cannot be one.
    fn rebuild(&mut self, cover: &ProtectedPackets, seq: u16, sum: &XorSum) -> bool {
        let [first, second, high, low, time @ ..] = sum.head;
        let len = usize::from(u16::from_be_bytes([high, low]));
        let Some(body) = sum.body.get(..len) else { return false };
        let [s0, s1] = seq.to_be_bytes();
        self.back.clear();
        self.back.extend_from_slice(&[0x80 | first & 0x3f, second, s0, s1]);
        self.back.extend_from_slice(&time);
        self.back.extend_from_slice(&cover.ssrc.0.to_be_bytes());
        self.back.extend_from_slice(body);
        Header::read(&self.back).is_ok()
    }
}
