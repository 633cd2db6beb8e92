//! The loss and the round trip of one connection, for those who look into a stream.

use std::{collections::VecDeque, time::Duration};

use proto::time::Instant;
use serde::{Deserialize, Serialize};

use super::Statistics;
use crate::rates::{WINDOW_SECONDS, ratio};

const SAMPLE_EVERY: Duration = Duration::from_secs(1);

/// How a connection does. Nodes exchange it.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct SrtHealth {
    /// `None`: it has not been measured yet.
    pub round_trip: Option<Duration>,
    /// How long packets are held for their repair.
    pub latency: Duration,
    /// Packets that were delivered, since the connection began.
    pub delivered: u64,
    /// Packets that had to be asked for again, since then.
    pub missed: u64,
    /// Packets that were given up, since then.
    pub lost: u64,
    /// The share of the last ten seconds' packets that had to be asked for again, from 0 to 1.
    pub missed_share: f64,
    /// The share of them that was given up.
    pub lost_share: f64,
}

/// Adds up the [`Statistics`] of a connection.
#[derive(Debug)]
pub struct SrtMeter {
    latency: Duration,
    total: Statistics,
    /// The totals at the latest samples, oldest first.
    earlier: VecDeque<Statistics>,
    sampled_at: Instant,
}

impl SrtMeter {
    /// The meter of a connection that begins.
    #[must_use]
    pub fn new(now: Instant, latency: Duration) -> Self {
        let total = Statistics::default();
        Self { latency, total, earlier: VecDeque::from([total]), sampled_at: now }
    }

    /// Takes the counts since the last call.
    pub const fn add(&mut self, counts: Statistics) {
        self.total.delivered += counts.delivered;
        self.total.missed += counts.missed;
        self.total.lost += counts.lost;
    }

    /// The health, once a second.
    pub fn poll(&mut self, now: Instant, round_trip: Option<Duration>) -> Option<SrtHealth> {
        if now.since(self.sampled_at) < SAMPLE_EVERY {
            return None;
        }
        self.sampled_at = now;

        let before = *self.earlier.front()?;
        if self.earlier.len() == WINDOW_SECONDS {
            self.earlier.pop_front();
        }
        self.earlier.push_back(self.total);

        let Statistics { delivered, missed, lost, .. } = self.total;
        let packets = (delivered + lost) - (before.delivered + before.lost);
        Some(SrtHealth {
            round_trip,
            latency: self.latency,
            delivered,
            missed,
            lost,
            // A packet is missed at once, and counted among the others only after the latency.
            missed_share: ratio(missed - before.missed, packets).min(1.0),
            lost_share: ratio(lost - before.lost, packets),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_are_of_the_last_ten_seconds_and_totals_of_the_connection() {
        let mut meter = SrtMeter::new(Instant(0), Duration::ZERO);
        let mut sample = |second: u64, missed, lost| {
            meter.add(Statistics { delivered: 100 - lost, missed, lost, invalid: 0 });
            meter.poll(Instant(second * 1_000_000), None).unwrap()
        };

        let lossy = sample(1, 50, 25);
        assert_eq!((lossy.missed_share, lossy.lost_share), (0.5, 0.25));
        let later: Vec<_> = (2..=11).map(|second| sample(second, 0, 0)).collect();
        assert_eq!((later[8].missed_share, later[8].lost), (0.05, 25));
        assert_eq!((later[9].missed_share, later[9].missed), (0.0, 50));
    }
}
