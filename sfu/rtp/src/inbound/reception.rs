//! Reception statistics of one SSRC for receiver reports (RFC 3550 section 6.4.1, appendix A).

use std::time::Duration;

use proto::{
    media::{RtpTime, Ssrc},
    time::Instant,
};

use crate::rtcp::{Block, SenderInfo};

/// Counts of one SSRC, as its packets came on the wire.
#[derive(Debug, Default)]
pub(super) struct Reception {
    /// The first number that is counted, and one after the highest.
    first: u64,
    next: u64,
    received: u64,
    /// Expected and received at the last report.
    reported: (u64, u64),
    /// Something came since the last report.
    pub(super) is_heard: bool,
    clock: JitterMeter,
    /// The last sender report, and when it came.
    pub(super) sender: Option<(SenderInfo, Instant)>,
}

/// Interarrival jitter.
#[derive(Debug, Default)]
struct JitterMeter {
    hz: u32,
    /// Time of the last packet, and how long it took by both clocks.
    last: Option<(RtpTime, u32)>,
    /// In 16ths of a tick.
    jitter: u32,
}

impl Reception {
    pub(super) fn starting_at(number: u64) -> Self {
        Self { first: number, next: number, ..Self::default() }
    }

    /// Restarts counting at `number`; the sender's clock is kept.
    pub(super) fn restart(&mut self, number: u64) {
        *self = Self { sender: self.sender, ..Self::starting_at(number) };
    }

    /// Counts a packet that came for the first time.
    pub(super) fn on_packet(&mut self, number: u64) {
        self.first = self.first.min(number);
        self.next = self.next.max(number + 1);
        self.received += 1;
        self.is_heard = true;
    }

    /// Notes when the content of a packet was sampled.
    pub(super) fn on_time(&mut self, now: Instant, time: RtpTime, hz: u32) {
        let clock = &mut self.clock;
        let ticks = now.0.wrapping_mul(u64::from(hz)) / 1_000_000;
        let [_, _, _, _, ticks @ ..] = ticks.to_be_bytes();
        let transit = u32::from_be_bytes(ticks).wrapping_sub(time.0);
        if clock.hz != hz {
            *clock = JitterMeter { hz, last: None, jitter: 0 };
        }
        if let Some((last, before)) = clock.last {
            if last == time {
                return;
            }
            let change = transit.wrapping_sub(before).cast_signed().unsigned_abs();
            // A change of seconds is no jitter: the sender has set its clock.
            if change < hz.saturating_mul(8) {
                clock.jitter = (clock.jitter - (clock.jitter + 8) / 16).saturating_add(change);
            }
        }
        clock.last = Some((time, transit));
    }

    /// The sender's wall clock in microseconds since 1900, with the same moment in the clock of its
    /// packets.
    pub(super) fn sender_clock(&self) -> Option<(u64, RtpTime)> {
        let (info, _) = self.sender?;
        let fraction = ((info.ntp & 0xffff_ffff) * 1_000_000) >> 32;
        Some(((info.ntp >> 32) * 1_000_000 + fraction, info.time))
    }

    pub(super) const fn expected(&self) -> u64 {
        self.next - self.first
    }

    pub(super) const fn received(&self) -> u64 {
        self.received
    }

    pub(super) fn jitter(&self) -> Duration {
        let ticks = u64::from(self.clock.jitter / 16) * 1_000_000;
        Duration::from_micros(ticks.checked_div(u64::from(self.clock.hz)).unwrap_or(0))
    }

    /// The SSRC's report block at `now`; losses count from one call to the next.
    pub(super) fn block(&mut self, now: Instant, ssrc: Ssrc) -> Block {
        let (expected, received) = (self.expected(), self.received);
        let (expected_before, received_before) = self.reported;
        self.reported = (expected, received);
        self.is_heard = false;
        let interval = expected.saturating_sub(expected_before);
        let lost = interval.saturating_sub(received.saturating_sub(received_before));
        let fraction = (lost * 256).checked_div(interval).unwrap_or(0);
        let total = i64::try_from(expected).unwrap_or(i64::MAX)
            - i64::try_from(received).unwrap_or(i64::MAX);
        let [_, _, _, _, highest @ ..] = self.next.saturating_sub(1).to_be_bytes();
        let (last_report, delay) = self.sender.map_or((0, 0), |(info, at)| {
            let [_, _, middle @ .., _, _] = info.ntp.to_be_bytes();
            let delay = (now.since(at).as_micros() << 16) / 1_000_000;
            (u32::from_be_bytes(middle), u32::try_from(delay).unwrap_or(u32::MAX))
        });
        Block {
            ssrc,
            fraction_lost: u8::try_from(fraction).unwrap_or(u8::MAX),
            lost: i32::try_from(total).unwrap_or(i32::MAX),
            highest: u32::from_be_bytes(highest),
            jitter: self.clock.jitter / 16,
            last_report,
            delay,
        }
    }
}
