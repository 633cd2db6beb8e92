//! Probe result: whether a probe cluster arrived as fast as it was sent.

use core::time::Duration;

use proto::{time::Instant, unit::Bitrate};

use super::{Probe, SentPacket};

/// Minimum number of received packets for a result.
const ARRIVED_MIN: i64 = 4;

/// Probes that take longer than this, in microseconds, measure a capacity even if they were held
/// up.
const HELD_UP_MAX_US: u64 = 150_000;

/// Probes sent below this percentage of their target rate are inconclusive.
const SLOW_PERCENT: u64 = 50;

/// Baseline loss, in permille, from which a probe's own losses are ignored.
const LOSSY: u32 = 50;

/// Longest plausible arrival span of a probe, in microseconds.
const ARRIVES_IN_MAX_US: i64 = 10_000_000;

/// The result of a probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ProbeResult {
    /// The path carries this rate at least.
    Carries(Bitrate),
    /// Inconclusive.
    Unclear,
}

/// A probe cluster that is being sent or awaits feedback.
#[derive(Clone, Copy, Debug)]
pub(super) struct ProbeCluster {
    probe: Probe,
    pub(super) began: Instant,
    /// When the first and the last packet left.
    sent: Option<(Instant, Instant)>,
    /// Total bytes, and the bytes sent last, which do not count towards the rate.
    bytes: u64,
    bytes_last: u64,
    /// Packets covered by feedback.
    reported: i64,
    line: Regression,
}

/// Linear regression of arrival times on send times, as sums. Its slope is how much slower packets
/// came than they were sent; some lost or late ones hardly move it.
#[derive(Clone, Copy, Debug, Default)]
struct Regression {
    points: i64,
    first_arrived_us: i64,
    sent: i64,
    arrived: i64,
    sent_sent: i64,
    sent_arrived: i64,
}

impl ProbeCluster {
    pub(super) fn new(probe: Probe, began: Instant) -> Self {
        let line = Regression::default();
        Self { probe, began, sent: None, bytes: 0, bytes_last: 0, reported: 0, line }
    }

    pub(super) const fn id(&self) -> u16 {
        self.probe.id
    }

    /// When its last packet left.
    pub(super) fn ended_at(&self) -> Option<Instant> {
        self.sent.map(|(_, last)| last)
    }

    /// Records one of its packets that left.
    pub(super) fn on_sent(&mut self, sent: &SentPacket) {
        let bytes = u64::from(sent.bytes);
        let (first, last) = self.sent.unwrap_or((sent.at, sent.at));
        self.bytes_last = if sent.at > last { bytes } else { self.bytes_last + bytes };
        self.bytes += bytes;
        self.sent = Some((first, last.max(sent.at)));
    }

    /// Records feedback on one of its packets.
    pub(super) fn on_feedback(
        &mut self,
        sent_at: Instant,
        is_first: bool,
        arrived_us: Option<i64>,
    ) {
        let Some((began, _)) = self.sent else { return };
        self.reported += i64::from(is_first);
        if let Some(arrived_us) = arrived_us {
            let sent_us = i64::try_from(micros(sent_at.since(began))).unwrap_or(0);
            self.line.add(sent_us, arrived_us);
        }
    }

    /// The probe's result. `usual`: baseline loss in permille.
    pub(super) fn outcome(&self, usual: u32) -> ProbeResult {
        let (Some((first, last)), Some((came, left))) = (self.sent, self.line.slope()) else {
            return ProbeResult::Unclear;
        };
        let took = last.since(first);
        if came < left / 2 && micros(took) < HELD_UP_MAX_US {
            // Something held them up and let them go at once: that is not the path's capacity.
            return ProbeResult::Unclear;
        }
        let sent = Bitrate::from_bytes(self.bytes - self.bytes_last, took).min(self.probe.rate);
        // With high baseline loss, losses among so few packets are not significant.
        let arrived = self.line.points.min(self.reported);
        let (arrived, reported) =
            if usual >= LOSSY { (1, 1) } else { (arrived, self.reported.max(1)) };
        let carried = i128::from(sent.as_bps()) * i128::from(left) / i128::from(came.max(left));
        let carried = carried * i128::from(arrived) / i128::from(reported);
        let carried = Bitrate::from_bps(u64::try_from(carried).unwrap_or(0));
        let is_full = carried < sent.percent(90);
        if !is_full && sent < self.probe.rate.percent(SLOW_PERCENT) {
            // There was too little to send: its delivery proves nothing new.
            return ProbeResult::Unclear;
        }
        ProbeResult::Carries(if is_full { carried.percent(95) } else { carried })
    }
}

impl Regression {
    fn add(&mut self, sent: i64, arrived_us: i64) {
        if self.points == 0 {
            self.first_arrived_us = arrived_us;
        }
        let arrived = arrived_us
            .saturating_sub(self.first_arrived_us)
            .clamp(-ARRIVES_IN_MAX_US, ARRIVES_IN_MAX_US);
        self.points += 1;
        self.sent += sent;
        self.arrived += arrived;
        self.sent_sent += sent * sent;
        self.sent_arrived += sent * arrived;
    }

    /// Time of arrivals over time of sending, as a fraction. `None`: too few packets, or all left
    /// at once.
    fn slope(&self) -> Option<(i64, i64)> {
        let came = self.points * self.sent_arrived - self.sent * self.arrived;
        let left = self.points * self.sent_sent - self.sent * self.sent;
        (self.points >= ARRIVED_MIN && left > 0).then_some((came, left))
    }
}

fn micros(time: Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}
