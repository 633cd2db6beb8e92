//! Media time: the RTP timestamps of one encoding without their wraps, in microseconds.

use proto::media::{MediaKind, RtpTime};

use super::{CLOCK_MAX, signed};
use crate::worker_protocol::SenderClock;

/// A report is of the time at which it came. One that is further from the packets around it is of
/// another clock.
const REPORT_AGE_MAX: i64 = 15_000_000;

/// The ticks a second of an RTP clock.
#[derive(Clone, Copy, Debug)]
pub(super) struct ClockRate(i64);

impl ClockRate {
    pub(super) const fn of(kind: MediaKind) -> Self {
        match kind {
            MediaKind::Audio => Self(48_000),
            MediaKind::Video => Self(90_000),
        }
    }

    /// RTP time with its rounds of 32 bits: the round that is nearest to what should have come
    /// `at`. `newest` has the extended time and the arrival of the newest packet.
    pub(super) fn extend(self, newest: Option<(i64, i64)>, time: RtpTime, at: i64) -> i64 {
        let Some((ticks, then)) = newest else { return i64::from(time.0) };
        let expected = ticks + self.ticks((at - then).max(0));
        // Implausible clocks are reset.
        if expected.abs() > CLOCK_MAX { i64::from(time.0) } else { near(expected, time) }
    }

    /// The sender's wall clock at media time 0, by a report that came with a packet of the extended
    /// time `ticks`. `None`: the report is of another clock.
    pub(super) fn wall_at_zero(self, report: SenderClock, ticks: i64) -> Option<i64> {
        let reported = self.us(near(ticks, report.time));
        let wall = signed(report.wallclock_us);
        let is_believed = wall < CLOCK_MAX && (self.us(ticks) - reported).abs() <= REPORT_AGE_MAX;
        is_believed.then_some(wall - reported)
    }

    /// Microseconds in ticks.
    pub(super) fn ticks(self, us: i64) -> i64 {
        let ticks = i128::from(us) * i128::from(self.0) / 1_000_000;
        i64::try_from(ticks).unwrap_or(0)
    }

    /// Ticks in microseconds.
    pub(super) fn us(self, ticks: i64) -> i64 {
        let us = i128::from(ticks) * 1_000_000 / i128::from(self.0);
        i64::try_from(us).map_or(CLOCK_MAX, |us| us.clamp(-CLOCK_MAX, CLOCK_MAX))
    }
}

/// The extended time nearest to `ticks` whose low 32 bits are `time`.
fn near(ticks: i64, time: RtpTime) -> i64 {
    let low = u32::try_from(ticks.rem_euclid(1 << 32)).unwrap_or(0);
    ticks + i64::from(time.distance_from(RtpTime(low)))
}
