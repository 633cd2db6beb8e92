//! Sliding-window meters of send rate, delivery rate and loss rate. Hot path.

use core::{hint::black_box, time::Duration};

use proto::{time::Instant, unit::Bitrate};

use super::history::LossCount;

/// Buckets of a [`SendRate`] meter.
const BUCKETS: usize = 8;
/// Time that one of them covers; eight make the second over which a rate is smoothed.
const BUCKET_US: u64 = 125_000;

/// The rate at which packets are handed to the network, over the last second.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SendRate {
    buckets: [u32; BUCKETS],
    newest: u64,
    began: Option<u64>,
}

impl SendRate {
    pub(super) fn on_sent(&mut self, at: Instant, bytes: u16) {
        let bucket = at.0 / BUCKET_US;
        self.began.get_or_insert(bucket);
        let passed = bucket.saturating_sub(self.newest).min(BUCKETS as u64);
        for nth in 1..=passed {
            self.put(bucket + 1 - nth, 0);
        }
        self.newest = self.newest.max(bucket);
        let sum = self.at(self.newest) + u32::from(bytes);
        self.put(self.newest, sum);
    }

    /// The rate up to `now`; over less than a second in the beginning.
    pub(super) fn rate(&self, now: Instant) -> Bitrate {
        let current = now.0 / BUCKET_US;
        let since = self.began.unwrap_or(current).max((current + 1).saturating_sub(BUCKETS as u64));
        let bytes: u64 = (since..=current)
            .filter(|bucket| *bucket <= self.newest && self.newest - bucket < BUCKETS as u64)
            .map(|bucket| u64::from(self.at(bucket)))
            .sum();
        let span = now.0.saturating_sub(since * BUCKET_US).max(BUCKET_US);
        Bitrate::from_bytes(bytes, Duration::from_micros(span))
    }

    /// Prefetches what [`Self::on_sent`] reads.
    #[inline]
    pub(super) fn prefetch(&self) {
        black_box((self.began, self.at(self.newest)));
    }

    fn at(&self, bucket: u64) -> u32 {
        self.buckets.get(slot(bucket)).copied().unwrap_or(0)
    }

    fn put(&mut self, bucket: u64, bytes: u32) {
        if let Some(place) = self.buckets.get_mut(slot(bucket)) {
            *place = bytes;
        }
    }
}

fn slot(bucket: u64) -> usize {
    usize::try_from(bucket % BUCKETS as u64).unwrap_or(0)
}

/// Half of the time over which deliveries are measured: long enough for some frames, short enough
/// to see a capacity fall.
const HALF_US: u64 = 100_000;

/// A receiver's clock that steps back further than this was reset.
const CLOCK_BACK_MAX_US: i64 = 3_000_000;

/// The rate at which packets arrive, by the receiver's clock. Time of which no report came is left
/// out, so that lost reports make no difference.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct DeliveryRate {
    latest: Option<i64>,
    /// Bytes and microseconds, the older half first.
    halves: [(u64, u64); 2],
}

impl DeliveryRate {
    /// Records the next packet. `follows`: its predecessor was reported, too.
    pub(super) fn on_packet(&mut self, arrived_us: Option<i64>, bytes: u16, follows: bool) {
        if !follows {
            self.latest = None;
        }
        let Some(at) = arrived_us else { return };
        let Some(latest) = self.latest else {
            self.latest = Some(at);
            return;
        };
        if at < latest.saturating_sub(CLOCK_BACK_MAX_US) {
            self.latest = Some(at);
            return;
        }
        self.latest = Some(latest.max(at));
        let [older, newer] = &mut self.halves;
        newer.0 += u64::from(bytes);
        newer.1 += u64::try_from(at.saturating_sub(latest)).unwrap_or(0);
        if newer.1 >= HALF_US {
            *older = *newer;
            *newer = (0, 0);
        }
    }

    /// The rate over the last 100 to 200 ms in which packets were reported.
    pub(super) fn rate(&self) -> Option<Bitrate> {
        let [older, newer] = self.halves;
        let span = older.1 + newer.1;
        (span >= HALF_US)
            .then(|| Bitrate::from_bytes(older.0 + newer.0, Duration::from_micros(span)))
    }
}

/// Steps of a [`LossRate`] window.
const STEPS: usize = 4;
/// Time that one of them covers.
const STEP: Duration = Duration::from_millis(250);

/// The share of packets that were lost, in permille, over about a second.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct LossRate {
    steps: [LossCount; STEPS],
    began: Instant,
    /// Of all steps; read far more often than it changes.
    permille: u32,
}

impl LossRate {
    pub(super) fn add(&mut self, now: Instant, counts: LossCount) {
        if now.since(self.began) >= STEP {
            self.began = now;
            self.steps.rotate_right(1);
            self.steps[0] = LossCount::default();
        }
        self.steps[0].add(counts);
        let mut all = LossCount::default();
        self.steps.iter().for_each(|step| all.add(*step));
        self.permille = all.permille();
    }

    pub(super) const fn permille(&self) -> u32 {
        self.permille
    }
}

impl LossCount {
    pub(super) fn add(&mut self, other: Self) {
        self.arrived += other.arrived;
        self.lost += other.lost;
        self.found += other.found;
        self.bytes += other.bytes;
        self.up_to = self.up_to.max(other.up_to);
    }

    /// Packets classified as received or lost.
    pub(super) const fn packets(self) -> u32 {
        self.arrived + self.lost.saturating_sub(self.found)
    }

    /// Loss in permille.
    pub(super) fn permille(self) -> u32 {
        let lost = self.lost.saturating_sub(self.found);
        lost.saturating_mul(1000).checked_div(self.packets()).unwrap_or(0)
    }
}
