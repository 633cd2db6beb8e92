//! Send history matched against transport-wide feedback. Hot path.

use core::{hint::black_box, time::Duration};
use std::collections::VecDeque;

use proto::time::Instant;

use super::SentPacket;
use crate::twcc::Report;

/// Packets remembered at most, 8 s of a thousand a second. Older ones are forgotten unclassified.
pub(super) const IN_FLIGHT_MAX: usize = 8_192;

/// A packet is remembered for this long after it was sent: a report about an older one says nothing
/// of use.
const KEPT_FOR: Duration = Duration::from_secs(3);

/// Longest wait for a missing packet; the wait follows the observed reordering. Longer only delays
/// retransmission.
const GRACE_MAX: Duration = Duration::from_secs(1);

/// The grace period is halved after this long without reordering.
const GRACE_HALVED_AFTER: Duration = Duration::from_secs(10);

/// Delivery status of a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PacketFate {
    /// No feedback yet: it is in flight, or the feedback was lost.
    Unknown,
    /// Reported missing; it may have been reordered.
    Missing,
    /// Declared lost.
    Lost,
    /// It arrived.
    Arrived,
    /// It was lost, and came when it was retransmitted under its number.
    Repaired,
}

/// A packet that was sent.
#[derive(Clone, Copy, Debug)]
pub(super) struct Packet {
    pub(super) at: Instant,
    pub(super) bytes: u16,
    pub(super) probe: Option<u16>,
    /// It was retransmitted under the same number: its arrival time is not a delay sample.
    pub(super) is_resent: bool,
    /// It was retransmitted before any feedback: whether the original was lost is unknown.
    is_unclear: bool,
    fate: PacketFate,
}

impl Packet {
    const fn has_come(&self) -> bool {
        matches!(self.fate, PacketFate::Arrived | PacketFate::Repaired)
    }
}

/// New feedback on a packet.
#[derive(Clone, Copy, Debug)]
pub(super) struct PacketFeedback {
    pub(super) packet: Packet,
    /// This is the first feedback on it.
    pub(super) is_first: bool,
}

/// Counts of received and lost packets since they were last taken.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct LossCount {
    pub(crate) arrived: u32,
    /// Declared lost, and those of them that came after all.
    pub(crate) lost: u32,
    pub(crate) found: u32,
    /// Bytes of all packets that were decided about or left undecided, and when the last of them
    /// was sent.
    pub(crate) bytes: u64,
    pub(crate) up_to: Instant,
}

/// The packets in flight, by their numbers.
#[derive(Debug, Default)]
pub(super) struct FeedbackHistory {
    packets: VecDeque<Packet>,
    /// Number of the first that is remembered.
    first: u64,
    /// All packets below this number are classified.
    decided: u64,
    /// The newest that arrived, and when it was sent.
    newest: Option<(u64, Instant)>,
    /// How long reordered packets are waited for; learned from those that came.
    grace: Duration,
    graced_at: Instant,
    counts: LossCount,
}

impl FeedbackHistory {
    /// Records a sent packet. Numbers must increase; a gap restarts the history.
    pub(super) fn push(&mut self, sent: SentPacket) {
        let next = self.next();
        if self.packets.is_empty() || sent.seq > next {
            self.packets.clear();
            self.first = sent.seq;
            self.decided = self.decided.max(sent.seq);
        } else if sent.seq < next {
            return;
        }
        let SentPacket { at, bytes, probe, .. } = sent;
        let (is_resent, is_unclear, fate) = (false, false, PacketFate::Unknown);
        self.packets.push_back(Packet { at, bytes, probe, is_resent, is_unclear, fate });
        while self.packets.len() > IN_FLIGHT_MAX
            || self.packets.front().is_some_and(|packet| packet.at + KEPT_FOR < at)
        {
            self.forget_first();
        }
    }

    /// Records that a packet was retransmitted under the number it had.
    pub(super) fn on_retransmitted(&mut self, seq: u64) {
        if let Some(packet) = self.get_mut(seq) {
            packet.is_resent = true;
            packet.is_unclear |= packet.fate == PacketFate::Unknown;
        }
    }

    /// Records a report. Returns the packet if the report is new information; adds its number to
    /// `lost` if nothing needs to be waited for.
    pub(super) fn on_report(
        &mut self,
        report: &Report,
        lost: &mut Vec<u64>,
    ) -> Option<PacketFeedback> {
        let is_decided = report.seq < self.decided;
        let newest = self.newest;
        let packet = self.get_mut(report.seq)?;
        let was = packet.fate;
        packet.fate = match (was, report.arrived_us) {
            (PacketFate::Arrived | PacketFate::Repaired, _)
            | (PacketFate::Missing | PacketFate::Lost, None) => {
                return None;
            }
            (PacketFate::Unknown, None) if is_decided => PacketFate::Lost,
            (PacketFate::Unknown, None) => PacketFate::Missing,
            (PacketFate::Missing | PacketFate::Lost, Some(_)) if packet.is_resent => {
                PacketFate::Repaired
            }
            (PacketFate::Unknown | PacketFate::Missing | PacketFate::Lost, Some(_)) => {
                PacketFate::Arrived
            }
        };
        let packet = *packet;
        match packet.fate {
            PacketFate::Lost => {
                self.counts.lost += u32::from(!packet.is_unclear);
                lost.push(report.seq);
            }
            PacketFate::Arrived => {
                if newest.is_none_or(|(seq, _)| seq < report.seq) {
                    self.newest = Some((report.seq, packet.at));
                }
                if let (PacketFate::Missing | PacketFate::Lost, Some((_, overtaken_by))) =
                    (was, newest)
                {
                    self.on_reordered(overtaken_by.since(packet.at), overtaken_by);
                }
                if is_decided && !packet.is_unclear {
                    self.counts.arrived += 1;
                    self.counts.found += u32::from(was == PacketFate::Lost);
                }
            }
            PacketFate::Unknown | PacketFate::Missing | PacketFate::Repaired => {}
        }
        Some(PacketFeedback { packet, is_first: was == PacketFate::Unknown })
    }

    /// Classifies the packets whose grace period is over; appends the numbers of those declared
    /// lost.
    pub(super) fn decide(&mut self, lost: &mut Vec<u64>) {
        let Some((newest, newest_at)) = self.newest else { return };
        if newest_at.since(self.graced_at) > GRACE_HALVED_AFTER {
            self.graced_at = newest_at;
            self.grace /= 2;
        }
        while self.decided < newest {
            let (seq, grace) = (self.decided, self.grace);
            let Some(packet) = self.get_mut(seq) else {
                self.decided = self.first.max(seq + 1);
                continue;
            };
            if packet.at + grace > newest_at {
                break;
            }
            let (bytes, at) = (u64::from(packet.bytes), packet.at);
            let counts = u32::from(!packet.is_unclear);
            match packet.fate {
                PacketFate::Missing => {
                    packet.fate = PacketFate::Lost;
                    self.counts.lost += counts;
                    lost.push(seq);
                }
                PacketFate::Arrived => self.counts.arrived += counts,
                // It needs no retransmission, but the path lost it.
                PacketFate::Repaired => self.counts.lost += counts,
                PacketFate::Unknown | PacketFate::Lost => {}
            }
            self.counts.bytes += bytes;
            self.counts.up_to = at;
            self.decided += 1;
        }
        while self.first < self.decided && self.packets.front().is_some_and(Packet::has_come) {
            self.forget_first();
        }
    }

    /// Loss counts since the last call.
    pub(super) fn take_loss_count(&mut self) -> LossCount {
        core::mem::take(&mut self.counts)
    }

    /// How long missing packets are waited for.
    pub(super) const fn grace(&self) -> Duration {
        self.grace
    }

    /// Whether a packet is in flight without feedback.
    pub(super) fn is_waiting(&self) -> bool {
        self.packets.back().is_some_and(|packet| packet.fate == PacketFate::Unknown)
    }

    /// Prefetches both ends of the history.
    #[inline]
    pub(super) fn prefetch(&self) {
        let oldest = self.packets.front().map(|packet| packet.at);
        black_box((oldest, self.is_waiting(), self.first));
    }

    fn on_reordered(&mut self, by: Duration, at: Instant) {
        let wanted = (by + by / 4).min(GRACE_MAX);
        if wanted >= self.grace / 2 {
            self.graced_at = at;
        }
        self.grace = self.grace.max(wanted);
    }

    fn next(&self) -> u64 {
        self.first + self.packets.len() as u64
    }

    fn forget_first(&mut self) {
        self.packets.pop_front();
        self.first += 1;
        self.decided = self.decided.max(self.first);
    }

    fn get_mut(&mut self, seq: u64) -> Option<&mut Packet> {
        let index = usize::try_from(seq.checked_sub(self.first)?).ok()?;
        self.packets.get_mut(index)
    }
}
