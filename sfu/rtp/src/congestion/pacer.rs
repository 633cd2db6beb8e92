//! Packet pacer. Hot path.
//!
//! Packets are sent in runs, one system call each. A run covers a few milliseconds at the pacing
//! rate, which exceeds the estimate so that a frame is out before the next one.

use core::time::Duration;

use proto::{time::Instant, unit::Bitrate};

use super::Probe;

/// The pace, in percent of the estimate.
const PACE_PERCENT: u64 = 250;

/// The pace at most, in percent of the capacity if that is known: a little more than can be right,
/// so that a capacity that grew shows.
const CAPACITY_PERCENT: u64 = 120;

/// Time of the pace that is saved up while nothing is sent. More makes longer bursts, less delays
/// the first packets of a frame.
const SAVED: Duration = Duration::from_millis(40);

/// Maximum pacing debt. Audio bypasses the pacer even when the path is too slow for it: video must
/// not wait for all that debt once the path recovers.
const OWED_MAX: Duration = Duration::from_secs(1);

/// A run is worth this time of the pace at least, or [`RUN_PACKETS`] if they take no longer than
/// [`RUN_MAX`].
const RUN_MIN: Duration = Duration::from_millis(5);
const RUN_MAX: Duration = Duration::from_millis(20);
const RUN_PACKETS: u64 = 8;
/// Bytes of a packet of usual size.
const PACKET_BYTES: u64 = 1_200;

/// A run within a probe: short, for the measurement.
const PROBE_RUN: Duration = Duration::from_millis(2);
/// A probe that cannot be sent in this time, for lack of anything to send, is given up.
const PROBE_FOR_MAX: Duration = Duration::from_millis(500);

/// A probe that is being sent.
#[derive(Clone, Copy, Debug)]
struct ActiveProbe {
    probe: Probe,
    since: Instant,
    packets: u16,
    bytes: u32,
}

/// Schedules outgoing bytes.
#[derive(Clone, Copy, Debug)]
pub struct Pacer {
    pace: Bitrate,
    capacity: Option<Bitrate>,
    /// When all that was sent will have been paid for, at the pace.
    paid_at: Instant,
    /// A run has begun and may go on until it is paid for.
    is_open: bool,
    running: Option<ActiveProbe>,
}

impl Pacer {
    /// A pacer for an estimate, as if much was sent just before.
    #[must_use]
    pub fn new(estimate: Bitrate, now: Instant) -> Self {
        let mut pacer = Self {
            pace: Bitrate::ZERO,
            capacity: None,
            paid_at: now,
            is_open: true,
            running: None,
        };
        pacer.set_rate(estimate);
        pacer
    }

    /// Follows the estimate.
    pub fn set_rate(&mut self, estimate: Bitrate) {
        let pace = estimate.percent(PACE_PERCENT);
        let pace = self.capacity.map_or(pace, |most| pace.min(most.max(estimate)));
        self.pace = pace.max(Bitrate::from_kbps(10));
    }

    /// Follows what is known of the capacity, [`Estimator::capacity`](super::Estimator::capacity).
    /// Takes effect with the next [`Self::set_rate`].
    pub fn set_capacity(&mut self, capacity: Option<Bitrate>) {
        self.capacity = capacity.map(|capacity| capacity.percent(CAPACITY_PERCENT));
    }

    /// Whether a packet may leave. Once it may, others may follow until the run is over.
    pub fn may_send(&mut self, now: Instant) -> bool {
        self.end_probe(now);
        self.is_open = if self.is_open { self.paid_at <= now } else { now >= self.next_at(now) };
        self.is_open
    }

    /// Records what left, be it media, repair or padding.
    pub fn on_sent(&mut self, now: Instant, bytes: usize) {
        let bytes = u64::try_from(bytes).unwrap_or(u64::MAX);
        let paid_at = self.paid_at.max(now - self.saved()) + self.takes(bytes);
        self.paid_at = paid_at.min(now + OWED_MAX);
        if let Some(running) = &mut self.running {
            running.packets = running.packets.saturating_add(1);
            let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
            running.bytes = running.bytes.saturating_add(bytes);
        }
        self.end_probe(now);
    }

    /// When the next run may begin; not after `now` if it may at once.
    #[must_use]
    pub fn next_at(&self, now: Instant) -> Instant {
        if self.is_open && self.paid_at <= now {
            return now;
        }
        // A run begins when it can be as long as it should be: the time saved up has to reach that
        // far.
        self.paid_at + self.run()
    }

    /// Begins a probe. One that is running is given up.
    pub fn probe(&mut self, now: Instant, probe: Probe) {
        self.running = Some(ActiveProbe { probe, since: now, packets: 0, bytes: 0 });
        self.paid_at = now;
        self.is_open = true;
    }

    /// The probe to which packets sent at this moment belong.
    #[must_use]
    pub fn active_probe(&self) -> Option<u16> {
        self.running.map(|running| running.probe.id)
    }

    /// Bytes of padding that the probe still needs at this moment. Ask when nothing else is to be
    /// sent.
    pub fn padding(&mut self, now: Instant) -> usize {
        if !self.may_send(now) {
            return 0;
        }
        let Some(ActiveProbe { probe, packets, bytes, .. }) = self.running else { return 0 };
        let left = probe.bytes.saturating_sub(bytes);
        let whole = u32::from(probe.packets.saturating_sub(packets)).min(1) * 200;
        usize::try_from(left.max(whole)).unwrap_or(0)
    }

    /// Ends the probe that is running, if one is: what it lacks cannot be sent.
    pub const fn abort_probe(&mut self) {
        self.running = None;
    }

    fn end_probe(&mut self, now: Instant) {
        let is_over = self.running.is_some_and(|ActiveProbe { probe, since, packets, bytes }| {
            (packets >= probe.packets && bytes >= probe.bytes) || now.since(since) > PROBE_FOR_MAX
        });
        if is_over {
            self.running = None;
            self.paid_at = self.paid_at.max(now);
        }
    }

    fn rate(&self) -> Bitrate {
        self.running.map_or(self.pace, |running| running.probe.rate)
    }

    /// Time that bytes take at the pace.
    fn takes(&self, bytes: u64) -> Duration {
        let us = bytes.saturating_mul(8_000_000).checked_div(self.rate().as_bps()).unwrap_or(0);
        Duration::from_micros(us)
    }

    fn run(&self) -> Duration {
        if self.running.is_some() {
            return PROBE_RUN;
        }
        self.takes(RUN_PACKETS * PACKET_BYTES).clamp(RUN_MIN, RUN_MAX)
    }

    /// Time that may be saved up; none within a probe.
    fn saved(&self) -> Duration {
        if self.running.is_some() { PROBE_RUN } else { SAVED }
    }
}
