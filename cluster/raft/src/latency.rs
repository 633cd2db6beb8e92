//! Latency histograms: of local commands until they are applied here, and of the log's syncs.

use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

/// Upper bounds of the buckets, in microseconds; the last bucket has none.
pub const WRITE_BOUNDS_US: [u64; 12] = [
    1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000,
    5_000_000,
];

/// How long commands or syncs took.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WriteLatency {
    /// Those in each bucket of [`WRITE_BOUNDS_US`] and beyond, each counted once.
    pub buckets: [u64; WRITE_BOUNDS_US.len() + 1],
    /// All of their times, in microseconds.
    pub sum_us: u64,
}

#[derive(Default)]
pub(crate) struct LatencyHistogram {
    buckets: [AtomicU64; WRITE_BOUNDS_US.len() + 1],
    sum_us: AtomicU64,
}

impl LatencyHistogram {
    pub(crate) fn record(&self, took: Duration, commands: usize) {
        let took_us = u64::try_from(took.as_micros()).unwrap_or(u64::MAX);
        let commands = u64::try_from(commands).unwrap_or(u64::MAX);
        let bucket = WRITE_BOUNDS_US.partition_point(|bound| *bound < took_us);
        if let Some(bucket) = self.buckets.get(bucket) {
            bucket.fetch_add(commands, Ordering::Relaxed);
        }
        self.sum_us.fetch_add(took_us.saturating_mul(commands), Ordering::Relaxed);
    }

    pub(crate) fn read(&self) -> WriteLatency {
        let buckets = self.buckets.each_ref().map(|bucket| bucket.load(Ordering::Relaxed));
        WriteLatency { buckets, sum_us: self.sum_us.load(Ordering::Relaxed) }
    }
}
