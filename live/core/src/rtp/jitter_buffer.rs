//! Jitter buffer: reorders the packets of one encoding and bounds the wait for missing ones.

use std::collections::BTreeMap;

use crate::worker_protocol::Packet;

/// Packets held at most: a key frame of 1080p at 10 Mbit/s has about a thousand.
pub(super) const PACKETS_MAX: usize = 2_048;

/// A number that is further away than this belongs to another stream under the old name.
const JUMP_MAX: u64 = 8_192;

/// So many packets in a row that seem long past are the beginning of another stream.
const STRAYS_MAX: u32 = 64;

/// Frames are given out this much before they are due, in microseconds: they have to be decoded.
const AHEAD: i64 = 20_000;

/// Where nothing came for longer than this, nothing was lost: the sender had paused. In
/// microseconds.
const PAUSE: i64 = 1_000_000;

/// A packet and its times, in microseconds.
#[derive(Clone, Debug)]
pub(super) struct BufferedPacket {
    pub(super) packet: Packet,
    /// When it was captured, on our clock.
    pub(super) captured: i64,
    /// Its place on the sender's timeline.
    pub(super) timestamp: i64,
}

/// What comes next.
#[derive(Clone, Debug)]
pub(super) enum Next {
    /// A packet that follows the last one.
    Packet(BufferedPacket),
    /// So many packets are missing here and are not waited for; 0: what follows has nothing to do
    /// with what was before.
    Lost(u32),
}

/// The packets of one encoding that wait for others.
#[derive(Clone, Debug, Default)]
pub(super) struct JitterBuffer {
    held: BTreeMap<u64, BufferedPacket>,
    /// The number that comes next; `None` before the first packet.
    next: Option<u64>,
    /// When the last packet given out was captured.
    last: i64,
    /// Packets in a row that came too late.
    strays: u32,
    restarted: bool,
}

impl JitterBuffer {
    /// Inserts a packet. It is dropped if it is a duplicate, was already given up, or the buffer is
    /// full. Otherwise `stamp` is told whether it is the newest, and gives its timestamp.
    pub(super) fn push(&mut self, packet: &Packet, captured: i64, stamp: impl FnOnce(bool) -> i64) {
        let seq = packet.seq.0;
        if let Some(next) = self.next
            && seq < next
            && next - seq <= JUMP_MAX
            && self.strays < STRAYS_MAX
        {
            self.strays += 1;
            return;
        }
        if self.next.is_some_and(|next| seq < next || seq - next > JUMP_MAX) {
            *self = Self { restarted: true, ..Self::default() };
        }
        self.strays = 0;
        self.next.get_or_insert(seq);
        if self.held.len() < PACKETS_MAX {
            let is_newest = self.held.last_key_value().is_none_or(|(last, _)| *last < seq);
            self.held.entry(seq).or_insert_with(|| BufferedPacket {
                packet: packet.clone(),
                captured,
                timestamp: stamp(is_newest),
            });
        }
    }

    /// Returns what comes next; `None`: it has to be waited for. Everything is played `delay` after
    /// its capture.
    pub(super) fn pull(&mut self, now: i64, delay: i64) -> Option<Next> {
        if std::mem::take(&mut self.restarted) {
            return Some(Next::Lost(0));
        }
        let next = self.next?;
        let first = self.held.first_entry()?;
        let missing = *first.key() - next;
        if missing == 0 {
            self.next = Some(next.saturating_add(1));
            self.last = first.get().captured;
            return Some(Next::Packet(first.remove()));
        }
        let (seq, captured) = (*first.key(), first.get().captured);
        let paused = captured - self.last > PAUSE;
        if !paused && now < captured + delay - AHEAD && self.held.len() < PACKETS_MAX {
            return None;
        }
        self.next = Some(seq);
        Some(Next::Lost(if paused { 0 } else { u32::try_from(missing).unwrap_or(u32::MAX) }))
    }

    /// When a missing packet is given up; `None`: none is waited for.
    pub(super) fn due_at(&self, delay: i64) -> Option<i64> {
        self.held.first_key_value().map(|(_, held)| held.captured + delay - AHEAD)
    }

    /// Forgets everything: the encoding is not of use.
    pub(super) fn clear(&mut self) {
        *self = Self::default();
    }
}
