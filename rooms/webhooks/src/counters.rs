//! The counters behind `stoa_webhooks_total`.

use std::sync::atomic::{AtomicU64, Ordering};

/// How deliveries went since the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WebhookCounts {
    /// Accepted by their receiver.
    pub sent: u64,
    /// Refused by their receiver for good.
    pub refused: u64,
    /// Dropped: a queue was full, or the event grew too old. The leader counts for the outbox.
    pub dropped: u64,
    /// Set aside, because their receiver fails at them. Each is counted again by its final result.
    pub set_aside: u64,
}

#[derive(Default)]
pub(crate) struct Counters {
    sent: AtomicU64,
    refused: AtomicU64,
    dropped: AtomicU64,
    set_aside: AtomicU64,
}

impl Counters {
    pub(crate) fn add_answer(&self, is_accepted: bool) {
        let counter = if is_accepted { &self.sent } else { &self.refused };
        counter.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn add_dropped(&self, count: u64) {
        self.dropped.fetch_add(count, Ordering::Relaxed);
    }

    pub(crate) fn add_set_aside(&self) {
        self.set_aside.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn read(&self) -> WebhookCounts {
        let counts = [&self.sent, &self.refused, &self.dropped, &self.set_aside];
        let [sent, refused, dropped, set_aside] = counts.map(|count| count.load(Ordering::Relaxed));
        WebhookCounts { sent, refused, dropped, set_aside }
    }
}
