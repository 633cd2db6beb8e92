//! Sender reports (RFC 3550 section 6.4.1): the mapping of RTP timestamps to our clock, for
//! audio/video synchronisation.

use std::{hint::black_box, time::Duration};

use proto::{
    media::{RtpTime, Ssrc},
    time::Instant,
};

use super::{Outbound, OutboundPacket};
use crate::rtcp::{SenderInfo, Writer};

/// The first report follows the first packet this soon: without one nothing can be played in step.
const FIRST_AFTER: Duration = Duration::from_millis(20);

/// The pace of further reports while packets are sent.
const EVERY: Duration = Duration::from_secs(1);

/// A report goes this much early with other RTCP, to save a datagram and a timer.
const EARLY_MAX: Duration = Duration::from_millis(100);

/// The packet that was least delayed within this time gives the clock offset.
const WINDOW: Duration = Duration::from_secs(4);

/// Times that differ by more than this are a new beginning, not a delay: at once when packets come
/// too soon, and when they come late if nothing else does for [`LATE_FOR`]. Single ones were
/// recovered upstream.
const JUMP_US: i64 = 1_000_000;
const LATE_FOR: Duration = Duration::from_millis(500);

/// A moment on both clocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Anchor {
    at: Instant,
    time: RtpTime,
}

impl Anchor {
    /// How much later than by this anchor another moment came, in microseconds.
    fn lag(&self, other: &Self, clock_hz: u32) -> i64 {
        let ticks = i64::from(other.time.distance_from(self.time));
        let us = ticks * 1_000_000 / i64::from(clock_hz.max(1));
        other.at.0.cast_signed().wrapping_sub(self.at.0.cast_signed()).wrapping_sub(us)
    }
}

/// Sender report state of one stream.
#[derive(Debug, Default)]
pub(super) struct Report {
    packets: u32,
    bytes: u32,
    /// Both at the last call of [`Outbound::take_sent_counts`].
    taken_packets: u32,
    taken_bytes: u32,
    clock_hz: u32,
    /// The least delayed packets of the last window and of this one.
    last: Option<Anchor>,
    current: Option<Anchor>,
    turn_at: Instant,
    /// Since when all packets come too late.
    late_since: Option<Instant>,
    /// The last packet and its lateness; the next of the same frame mostly came with it.
    previous: Option<(Anchor, i64)>,
    /// `None`: nothing was sent since the last report.
    pub(super) due_at: Option<Instant>,
    reported_at: Option<Instant>,
}

impl Report {
    /// Records a packet; returns by how many microseconds it is later than the fastest.
    pub(super) fn on_packet(&mut self, now: Instant, packet: &OutboundPacket<'_>) -> i64 {
        self.packets = self.packets.wrapping_add(1);
        let len = u32::try_from(packet.content.payload.len()).unwrap_or(0);
        self.bytes = self.bytes.wrapping_add(len);
        self.clock_hz = packet.clock_hz;
        if self.due_at.is_none() {
            let next = self.reported_at.map_or(now + FIRST_AFTER, |at| at + EVERY);
            self.due_at = Some(next.max(now));
        }
        let fresh = Anchor { at: packet.live_at, time: packet.time };
        let known = self.previous.filter(|(previous, _)| *previous == fresh);
        let late_us = known.map_or_else(|| self.follow(now, fresh), |(_, late_us)| late_us);
        self.previous = Some((fresh, late_us));
        late_us
    }

    /// Prefetches what [`Self::on_packet`] reads.
    #[inline]
    pub(super) const fn prefetch(&self) {
        black_box((self.packets, self.turn_at));
        black_box((self.last.is_some(), self.previous.is_some(), self.due_at.is_some()));
    }

    /// Updates the clock offset; returns how much later than the fastest a packet is.
    fn follow(&mut self, now: Instant, fresh: Anchor) -> i64 {
        if now >= self.turn_at {
            (self.last, self.current) = (self.current, None);
            self.turn_at = now + WINDOW;
        }
        let fastest = self.fastest();
        let lag = fastest.map_or(0, |fastest| fastest.lag(&fresh, self.clock_hz));
        let late_since = (lag > JUMP_US).then(|| self.late_since.unwrap_or(now));
        self.late_since = late_since;
        if lag < -JUMP_US || late_since.is_some_and(|since| now.since(since) > LATE_FOR) {
            (self.last, self.current, self.late_since) = (None, Some(fresh), None);
            return 0;
        }
        let current = self.current.map(|current| current.lag(&fresh, self.clock_hz));
        if current.is_none_or(|lag| lag < 0) && late_since.is_none() {
            self.current = Some(fresh);
        }
        lag.max(0)
    }

    /// The least delayed packet of late.
    fn fastest(&self) -> Option<Anchor> {
        match (self.last, self.current) {
            (Some(last), Some(current)) if last.lag(&current, self.clock_hz) > 0 => Some(last),
            (last, current) => current.or(last),
        }
    }

    /// RTP time at a moment, by the least delayed packet.
    fn time_at(&self, now: Instant) -> Option<RtpTime> {
        let anchor = self.fastest()?;
        let us = now.0.wrapping_sub(anchor.at.0);
        // RTP time wraps: the low 32 bits of the product are what is carried.
        let ticks = u128::from(us) * u128::from(self.clock_hz) / 1_000_000;
        Some(anchor.time.wrapping_add(u32::try_from(ticks & u128::from(u32::MAX)).unwrap_or(0)))
    }
}

impl Outbound {
    /// Writes the reports that are due; `ntp` is the moment on the wall clock (RFC 3550 section 4).
    pub fn write_reports(&mut self, now: Instant, ntp: u64, writer: &mut Writer<'_>) {
        if self.report_at.is_none_or(|at| at > now + EARLY_MAX) {
            return;
        }
        for stream in self.streams.iter_mut().flatten() {
            let ssrc: Ssrc = stream.spec.ssrc;
            let report = &mut stream.report;
            if report.due_at.is_none_or(|at| at > now + EARLY_MAX) {
                continue;
            }
            let Some(time) = report.time_at(now) else { continue };
            let info = SenderInfo { ntp, time, packets: report.packets, bytes: report.bytes };
            (report.due_at, report.reported_at) = (None, Some(now));
            writer.sender_report(ssrc, &info, &[]);
        }
        self.report_at = self.streams.iter().flatten().filter_map(|s| s.report.due_at).min();
    }

    /// The packets and the bytes of payload that were sent since the last call, from the counters
    /// of sender reports.
    pub fn take_sent_counts(&mut self) -> (u64, u64) {
        let mut packets = 0;
        let mut bytes = 0;
        for report in self.streams.iter_mut().flatten().map(|stream| &mut stream.report) {
            packets += u64::from(report.packets.wrapping_sub(report.taken_packets));
            bytes += u64::from(report.bytes.wrapping_sub(report.taken_bytes));
            report.taken_packets = report.packets;
            report.taken_bytes = report.bytes;
        }
        (packets, bytes)
    }

    /// When the next report is due.
    #[must_use]
    pub const fn report_at(&self) -> Option<Instant> {
        self.report_at
    }

    /// Handles the client's report block for a stream.
    pub fn on_report_block(&mut self, ssrc: Ssrc) {
        let is = |stream: &&mut super::Stream| stream.spec.ssrc == ssrc;
        if let Some(stream) = self.streams.iter_mut().flatten().find(is) {
            stream.is_known = true;
        }
    }
}
