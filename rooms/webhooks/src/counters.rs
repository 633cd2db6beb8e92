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
}

#[derive(Default)]
pub(crate) struct Counters {
    sent: AtomicU64,
    refused: AtomicU64,
    dropped: AtomicU64,
}

impl Counters {
    pub(crate) fn add_answer(&self, is_accepted: bool) {
        let counter = if is_accepted { &self.sent } else { &self.refused };
        counter.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn add_dropped(&self, count: u64) {
        self.dropped.fetch_add(count, Ordering::Relaxed);
    }

    pub(crate) fn read(&self) -> WebhookCounts {
        let [sent, refused, dropped] =
            [&self.sent, &self.refused, &self.dropped].map(|count| count.load(Ordering::Relaxed));
        WebhookCounts { sent, refused, dropped }
    }
}
