//! The receive buffer: order, gaps and too-late packet drop (draft-sharabayko-srt-01, 4.6 and 4.8).
//!
//! Packets are known by an index, which begins as the first sequence number and does not wrap.

use std::{collections::BTreeMap, ops::Range};

use proto::time::Instant;

use super::packet::{KeyParity, SEQUENCE_MASK, sequence_of};

/// Most packets from the next one to deliver to the newest: 12 MB at most.
pub const WINDOW_PACKETS_MAX: u64 = 8_192;

/// A data packet that waits for its time.
#[derive(Debug)]
pub(super) struct HeldPacket {
    pub(super) due: Instant,
    pub(super) key: Option<KeyParity>,
    /// With its header.
    pub(super) datagram: Vec<u8>,
}

/// What became of a packet that arrived.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Arrival {
    /// It is kept. The packets in `gap`, just before it, are now known to be missing.
    Held { index: u64, gap: Range<u64> },
    /// It is here already, or its turn has passed.
    Redundant,
    /// It is too far ahead.
    BeyondWindow,
}

/// A packet whose turn has come.
#[derive(Debug)]
pub(super) struct Release {
    pub(super) index: u64,
    /// How many packets before it were given up.
    pub(super) skipped: u64,
    pub(super) packet: HeldPacket,
}

/// The packets of one connection between their arrival and their delivery.
#[derive(Debug)]
pub(super) struct ReceiveBuffer {
    packets: BTreeMap<u64, HeldPacket>,
    /// The next index to deliver.
    next: u64,
    /// The first index from `next` on that has not arrived.
    first_missing: u64,
    /// The index after the newest packet.
    end: u64,
    /// Packets that were given up since the last release.
    skipped: u64,
}

impl ReceiveBuffer {
    pub(super) fn new(first_sequence: u32) -> Self {
        let next = u64::from(first_sequence);
        Self { packets: BTreeMap::new(), next, first_missing: next, end: next, skipped: 0 }
    }

    pub(super) fn insert(&mut self, sequence: u32, packet: HeldPacket) -> Arrival {
        let ahead = sequence.wrapping_sub(sequence_of(self.next)) & SEQUENCE_MASK;
        let index = self.next + u64::from(ahead);
        if ahead > SEQUENCE_MASK / 2 || self.packets.contains_key(&index) {
            return Arrival::Redundant;
        }
        if u64::from(ahead) >= WINDOW_PACKETS_MAX {
            if !self.packets.is_empty() {
                return Arrival::BeyondWindow;
            }
            // After an outage, the sender has itself given up everything before this packet.
            self.skip_to(index);
        }

        let gap = self.end.min(index)..index;
        self.end = self.end.max(index + 1);
        self.packets.insert(index, packet);
        self.find_first_missing();
        Arrival::Held { index, gap }
    }

    /// Takes the oldest packet if it is due, and gives up those that are missing before it.
    pub(super) fn release(&mut self, now: Instant) -> Option<Release> {
        // A fast sender gets less latency, where it would otherwise have to wait for room.
        let is_crowded = self.first_missing - self.next > WINDOW_PACKETS_MAX / 2;
        let oldest = self.packets.first_entry()?;
        if oldest.get().due > now && !is_crowded {
            return None;
        }

        let (index, packet) = oldest.remove_entry();
        self.skip_to(index);
        self.next = index + 1;
        self.find_first_missing();
        Some(Release { index, skipped: std::mem::take(&mut self.skipped), packet })
    }

    /// Takes note that the packet just released was useless, so that the next one follows a loss.
    pub(super) const fn count_as_skipped(&mut self) {
        self.skipped += 1;
    }

    /// The packets that are missing, oldest first.
    pub(super) fn gaps(&self) -> impl Iterator<Item = Range<u64>> {
        let mut expected = self.first_missing;
        self.packets.range(expected..).filter_map(move |(index, _)| {
            let gap = expected..*index;
            expected = index + 1;
            (!gap.is_empty()).then_some(gap)
        })
    }

    /// The index before which the sender need not keep anything.
    pub(super) const fn first_missing(&self) -> u64 {
        self.first_missing
    }

    /// How many packets fit from [`Self::first_missing`] on.
    pub(super) const fn room(&self) -> u64 {
        WINDOW_PACKETS_MAX - (self.first_missing - self.next)
    }

    fn skip_to(&mut self, index: u64) {
        self.skipped += index - self.next;
        self.next = index;
        self.end = self.end.max(index);
    }

    fn find_first_missing(&mut self) {
        self.first_missing = self.first_missing.max(self.next);
        while self.packets.contains_key(&self.first_missing) {
            self.first_missing += 1;
        }
    }
}
