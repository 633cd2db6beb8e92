//! Path statistics from receiver reports, and the threshold for reporting a new estimate.

use std::time::Duration;

use proto::{time::Instant, unit::Bitrate};

use crate::{congestion::Estimator, outbound::Path, rtcp::Block};

/// Weight of the newest report in the running means, in percent.
const NEWEST_PERCENT: f32 = 30.0;

/// The round trip that is assumed before one was measured. On a longer path some packets are
/// retransmitted once too often at first.
const ROUND_TRIP_FIRST: Duration = Duration::from_millis(20);

/// Smallest change of the estimate that is reported, in percent.
const SIGNIFICANT_PERCENT: u64 = 3;

/// All of what is sent, in the unit in which the share of media is kept.
const ALL: u64 = 1_000_000;
/// The share is looked at so often, and follows in so many steps: a key frame of which much gets
/// lost is no reason for another layer.
const SHARE_EVERY: Duration = Duration::from_millis(100);
const SHARE_STEPS: u64 = 20;
/// Lower bound of the media share.
const SHARE_MIN: u64 = ALL / 20;

/// How much of what is sent is media. Repairs take the rest, and will take as much of more.
#[derive(Clone, Copy, Debug)]
pub(super) struct MediaShare {
    media: u64,
    looked_at: Instant,
}

impl MediaShare {
    pub(super) const fn new(now: Instant) -> Self {
        Self { media: ALL, looked_at: now }
    }

    /// Records all that is sent, and the repairs among it.
    pub(super) fn follow(&mut self, now: Instant, sent: Bitrate, repairs: Bitrate) {
        if now.since(self.looked_at) < SHARE_EVERY || sent == Bitrate::ZERO {
            return;
        }
        self.looked_at = now;
        let repairs = (repairs.as_bps().saturating_mul(ALL) / sent.as_bps()).min(ALL - SHARE_MIN);
        self.media = (self.media * (SHARE_STEPS - 1) + ALL - repairs) / SHARE_STEPS;
    }

    /// The media in a rate.
    pub(super) const fn media_in(self, all: Bitrate) -> Bitrate {
        Bitrate::from_bps(all.as_bps().saturating_mul(self.media) / ALL)
    }

    /// The total rate needed for this media rate.
    pub(super) fn all_for(self, media: Bitrate) -> Bitrate {
        Bitrate::from_bps(media.as_bps().saturating_mul(ALL) / self.media.max(SHARE_MIN))
    }
}

/// Running means of a connection.
#[derive(Debug, Default)]
pub(super) struct ConnectionStats {
    round_trip: Option<Duration>,
    loss: f32,
    reported: Option<Bitrate>,
}

impl ConnectionStats {
    /// Takes a report block; `ntp` is now.
    pub(super) fn on_block(&mut self, ntp: u64, block: &Block) {
        let newest = f32::from(block.fraction_lost) / 256.0;
        self.loss += (newest - self.loss) * NEWEST_PERCENT / 100.0;
        if block.last_report == 0 {
            return;
        }
        // RFC 3550 section 6.4.1: the middle 32 bits of the times, in units of 1/65536 s.
        let middle = u32::try_from(ntp >> 16 & u64::from(u32::MAX)).unwrap_or(0);
        let units = middle.wrapping_sub(block.last_report).wrapping_sub(block.delay);
        // A clock that ran backwards makes a huge number.
        if units < 1 << 31 {
            let measured = Duration::from_micros(u64::from(units) * 1_000_000 / 65_536);
            let blend = |old: Duration| old.mul_f32(0.7) + measured.mul_f32(0.3);
            self.round_trip = Some(self.round_trip.map_or(measured, blend));
        }
    }

    pub(super) const fn round_trip(&self) -> Option<Duration> {
        self.round_trip
    }

    pub(super) fn path(&self, estimator: Option<&Estimator>) -> Path {
        let measured = estimator.and_then(Estimator::round_trip);
        Path {
            round_trip: measured.or(self.round_trip).unwrap_or(ROUND_TRIP_FIRST),
            loss: estimator.map_or(self.loss, Estimator::loss).max(0.0),
            is_congested: estimator.is_some_and(Estimator::is_congested),
        }
    }

    /// Whether a rate changed enough to be reported; if so, records it as reported.
    pub(super) fn is_significant(&mut self, rate: Bitrate) -> bool {
        let near = |reported: Bitrate| {
            let (low, high) = (
                reported.percent(100 - SIGNIFICANT_PERCENT),
                reported.percent(100 + SIGNIFICANT_PERCENT),
            );
            (low..=high).contains(&rate)
        };
        let is_news = !self.reported.is_some_and(near);
        if is_news {
            self.reported = Some(rate);
        }
        is_news
    }
}
