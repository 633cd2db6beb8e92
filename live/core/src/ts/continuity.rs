//! Finds lost and repeated packets by their continuity counters (ISO/IEC 13818-1 2.4.3.3).

use super::packet::Packet;

/// How a packet relates to the one before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Continuity {
    Follows,
    Duplicate,
    Gap,
}

/// The counter of one PID.
#[derive(Clone, Debug, Default)]
pub(super) struct ContinuityCounter {
    last: Option<u8>,
    /// A loss of 15 packets repeats the counter too; only a duplicate also repeats the payload.
    last_payload: Vec<u8>,
    /// The counter has changed at least once. Some muxers leave it at zero.
    is_counting: bool,
}

impl ContinuityCounter {
    pub(super) fn check(&mut self, packet: &Packet<'_>) -> Continuity {
        let last = self.last.replace(packet.counter);
        // Without a counter, equal payloads within a PES packet may well be silence or filler.
        let may_be_duplicate = self.is_counting || packet.is_unit_start;
        if may_be_duplicate && last == Some(packet.counter) && self.last_payload == packet.payload {
            return Continuity::Duplicate;
        }
        self.last_payload.clear();
        self.last_payload.extend_from_slice(packet.payload);

        let Some(last) = last else { return Continuity::Follows };
        self.is_counting |= last != packet.counter;
        let is_next = packet.counter == (last + 1) % 16;
        if is_next || packet.is_discontinuous || !self.is_counting {
            Continuity::Follows
        } else {
            Continuity::Gap
        }
    }

    /// Accepts any counter in the next packet.
    pub(super) const fn restart(&mut self) {
        self.last = None;
    }
}
