//! Bandwidth probe scheduling: short clusters that test for capacity above the send rate.

use core::time::Duration;

use proto::{time::Instant, unit::Bitrate};

use super::{SentPacket, history::PacketFeedback, probe_result::ProbeCluster};

/// A probe lasts so long. Longer measures better and makes a longer queue where the path carries no
/// more.
const LASTS: Duration = Duration::from_millis(20);
/// Where packets are held up probes last longer, up to this.
const LASTS_MAX: Duration = Duration::from_millis(300);
/// Packets of a probe at least; fewer measure the spacing of single packets.
const PACKETS_MIN: u64 = 5;
/// Bytes of a packet of usual size.
const PACKET_BYTES: u64 = 1_200;

/// The first probe is so many times the estimate, later ones [`STEP`] times.
const FIRST: u64 = 3;
const STEP: u64 = 2;

/// No probe is faster than this share of what is wanted, in percent. Timers are as coarse as its
/// packets are apart: it leaves up to a fifth slower, and must still show that all that is wanted
/// fits.
const MOST_PERCENT: u64 = 140;

/// Slower ones find nothing worth knowing.
const RATE_MIN: Bitrate = Bitrate::from_kbps(300);

/// Interval between unsuccessful probes. A shorter one finds recovered capacity sooner; a probe
/// costs about 2 % of the interval's bytes.
const EVERY: Duration = Duration::from_secs(2);
/// Probes cost at most one in so many of the bytes that may be sent, and twice that while not even
/// the next layer can begin.
const COST: u64 = 8;
/// After a demand rose the next probe may follow the last one so soon.
const AGAIN_AFTER: Duration = Duration::from_millis(300);
/// A probe was sent so long after it was asked for, or not at all.
const SENT_IN: Duration = Duration::from_millis(500);
/// A probe of which nothing was heard for so long is given up.
const HEARD_AFTER_MAX: Duration = Duration::from_secs(4);

/// A probe to be sent: media first, then padding, all packets marked with its id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Probe {
    /// Marks its packets, in [`SentPacket::probe`](super::SentPacket::probe).
    pub id: u16,
    /// The rate to send at.
    pub rate: Bitrate,
    /// Packets at least.
    pub packets: u16,
    /// Bytes at least.
    pub bytes: u32,
}

/// Demand and path conditions that size a probe.
#[derive(Clone, Copy, Debug)]
pub(super) struct ProbeConditions {
    /// What the next layer and all that is wanted would take.
    pub(super) minimum: Bitrate,
    pub(super) wanted: Bitrate,
    /// Baseline loss in permille.
    pub(super) usual: u32,
    /// How long packets are held up without a queue.
    pub(super) held: Duration,
}

/// Decides when to send probes, and measures them.
#[derive(Clone, Copy, Debug)]
pub(super) struct Prober {
    id: u16,
    is_first: bool,
    /// When the next may begin.
    next_at: Instant,
    began: Option<Instant>,
    /// The last one is paid for after this time.
    paid_after: Duration,
    pending: Option<Probe>,
    burst: Option<ProbeCluster>,
}

impl Prober {
    pub(super) const fn new(now: Instant) -> Self {
        Self {
            id: 0,
            is_first: true,
            next_at: now,
            began: None,
            paid_after: Duration::ZERO,
            pending: None,
            burst: None,
        }
    }

    /// More is wanted than before: does not wait for the next turn.
    pub(super) fn hurry(&mut self) {
        if let Some(began) = self.began {
            self.next_at = self.next_at.min(began + AGAIN_AFTER);
        }
    }

    /// When [`Self::begin`] is worth calling.
    pub(super) fn due_at(&self) -> Instant {
        self.burst.map_or(self.next_at, |burst| burst.began + HEARD_AFTER_MAX)
    }

    /// Begins a probe if it is time.
    pub(super) fn begin(&mut self, now: Instant, estimate: Bitrate, way: &ProbeConditions) {
        if self.burst.is_some_and(|burst| now.since(burst.began) >= HEARD_AFTER_MAX) {
            self.burst = None;
            self.pending = None;
        }
        if self.burst.is_some() || now < self.next_at {
            return;
        }
        let times = if self.is_first { FIRST } else { STEP };
        let rate = estimate.percent(times * 100).max(RATE_MIN);
        let rate = rate.min(way.wanted.percent(MOST_PERCENT)).max(estimate);
        let lasts = LASTS.max(way.held / 3).min(LASTS_MAX);
        let of_time = rate.as_bps().saturating_mul(micros(lasts)) / 8_000_000;
        let arriving = u64::from(1000 - way.usual.min(600));
        let bytes = of_time.max(PACKETS_MIN * PACKET_BYTES) * 1000 / arriving;
        let packets = PACKETS_MIN * 1000 / arriving;
        self.id = self.id.wrapping_add(1);
        let probe = Probe {
            id: self.id,
            rate,
            packets: u16::try_from(packets).unwrap_or(u16::MAX),
            bytes: u32::try_from(bytes).unwrap_or(u32::MAX),
        };
        let cost = if estimate < way.minimum { COST / 2 } else { COST };
        let paid_after = time(bytes * cost, estimate);
        self.paid_after = AGAIN_AFTER.max(Duration::from_micros(paid_after));
        self.next_at = now + EVERY.max(self.paid_after);
        self.is_first = false;
        self.began = Some(now);
        self.pending = Some(probe);
        self.burst = Some(ProbeCluster::new(probe, now));
    }

    pub(super) fn poll(&mut self) -> Option<Probe> {
        self.pending.take()
    }

    /// Records a packet that left.
    pub(super) fn on_sent(&mut self, sent: &SentPacket) {
        if let Some(burst) = self.burst.as_mut().filter(|burst| sent.probe == Some(burst.id())) {
            burst.on_sent(sent);
        }
    }

    /// Records feedback on a packet. Returns the probe's result once all its packets had `grace` to
    /// be reported.
    pub(super) fn on_packet(
        &mut self,
        news: &PacketFeedback,
        arrived_us: Option<i64>,
        grace: Duration,
    ) -> Option<ProbeCluster> {
        let burst = self.burst.as_mut()?;
        let packet = &news.packet;
        if packet.probe == Some(burst.id()) {
            burst.on_feedback(packet.at, news.is_first, arrived_us);
            return None;
        }
        let reported_by = burst.ended_at().map_or(burst.began + SENT_IN, |last| last + grace);
        if packet.at <= reported_by || arrived_us.is_none() {
            return None;
        }
        let burst = *burst;
        self.burst = None;
        Some(burst)
    }

    /// The last probe was inconclusive: the next follows as soon as this one is paid for.
    pub(super) fn repeat(&mut self, now: Instant) {
        if let Some(began) = self.began {
            self.next_at = self.next_at.min(now.max(began + self.paid_after));
        }
    }

    /// The last probe succeeded: the next follows at once.
    pub(super) fn go_on(&mut self, now: Instant) {
        self.next_at = now;
    }
}

/// Microseconds that bytes take at a rate.
fn time(bytes: u64, rate: Bitrate) -> u64 {
    (bytes * 8_000_000).checked_div(rate.as_bps()).unwrap_or(0)
}

fn micros(time: Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}
