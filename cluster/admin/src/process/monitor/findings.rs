//! The findings of this node's last survey of the cluster, which scrapes share.

use std::{sync::Arc, time::Duration};

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::health::verdict::FindingCounts;

/// What the last survey has found, for the metric.
#[derive(Default)]
pub(crate) struct LatestFindings {
    counts: Mutex<Option<(Instant, FindingCounts)>>,
    /// Held by the one survey that scrapes wait for.
    pub(crate) renewal: Arc<tokio::sync::Mutex<()>>,
}

impl LatestFindings {
    pub(crate) fn set(&self, counts: FindingCounts) {
        *self.counts.lock() = Some((Instant::now(), counts));
    }

    pub(crate) fn younger_than(&self, age: Duration) -> Option<FindingCounts> {
        let counts = self.counts.lock();
        counts.as_ref().filter(|(at, _)| at.elapsed() < age).map(|(_, counts)| counts.clone())
    }
}
