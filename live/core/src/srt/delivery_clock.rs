//! Timestamp-based packet delivery (draft-sharabayko-srt-01, 4.5): when a packet is due.
//!
//! A packet is due one latency after it would have arrived on the fastest recent trip. Only
//! differences of wrapping times are used, so the wrap of timestamps is no special case. The
//! fastest trip is forgotten after a while, which follows both a drifting clock and a longer route.

use std::time::Duration;

use proto::time::Instant;

use super::packet::low_word;

/// The fastest trip is that of this period and of the one before.
const PERIOD: Duration = Duration::from_secs(5);

/// Turns the sender's timestamps into times of delivery.
#[derive(Debug)]
pub(super) struct DeliveryClock {
    latency: Duration,
    fastest: Option<FastestTrips>,
}

/// Each is an arrival time less a timestamp, in wrapping microseconds.
#[derive(Clone, Copy, Debug)]
struct FastestTrips {
    period_began: Instant,
    current: u32,
    previous: u32,
}

impl DeliveryClock {
    pub(super) const fn new(latency: Duration) -> Self {
        Self { latency, fastest: None }
    }

    /// When a packet that arrives now is due: never later than one latency from now.
    pub(super) fn due(&mut self, now: Instant, timestamp_us: u32) -> Instant {
        let trip = low_word(now.0).wrapping_sub(timestamp_us);
        let first = FastestTrips { period_began: now, current: trip, previous: trip };
        let fastest = self.fastest.get_or_insert(first);
        if now.since(fastest.period_began) >= PERIOD {
            *fastest = FastestTrips { previous: fastest.current, ..first };
        }
        fastest.current = faster(fastest.current, trip);

        let delay_us = trip.wrapping_sub(faster(fastest.current, fastest.previous));
        now + self.latency.saturating_sub(Duration::from_micros(delay_us.into()))
    }
}

const fn faster(one: u32, other: u32) -> u32 {
    if one.wrapping_sub(other).cast_signed() < 0 { one } else { other }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LATENCY: Duration = Duration::from_millis(120);

    #[test]
    fn a_delayed_packet_is_due_as_if_it_had_been_fast_also_where_timestamps_wrap() {
        let mut clock = DeliveryClock::new(LATENCY);

        assert_eq!(clock.due(Instant(1_000_000), u32::MAX - 9_999), Instant(1_120_000));
        assert_eq!(clock.due(Instant(1_070_000), 10_000), Instant(1_140_000));
        assert_eq!(clock.due(Instant(2_000_000), 20_000), Instant(2_000_000));
    }

    #[test]
    fn a_sender_whose_clock_drifts_keeps_its_latency_for_hours() {
        for sender_us_per_second in [999_800, 1_000_200] {
            let mut clock = DeliveryClock::new(LATENCY);
            for second in 0..4 * 3_600 {
                let now = Instant(second * 1_000_000);
                let held = clock.due(now, low_word(second * sender_us_per_second)).since(now);
                assert!((117..=120).contains(&held.as_millis()), "{held:?} after {second} s");
            }
        }
    }
}
