//! The limits of what an address or a caller may try on this node.

use std::{collections::HashMap, time::Duration};

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::service::count_dropped;

/// Keys of one counter. Sources of UDP can be forged, so further keys go uncounted: refusing them
/// would refuse the carrier too.
const KEYS_MAX: usize = 10_000;

/// All limits.
pub(crate) struct Attempts {
    /// Responses outside calls, by address.
    pub(crate) responses: WindowCounter,
    /// By address and trunk.
    pub(crate) wrong_passwords: WindowCounter,
    /// By trunk and calling number.
    pub(crate) wrong_pins_of_caller: WindowCounter,
    /// By trunk, because a caller can show any number.
    pub(crate) wrong_pins_of_trunk: WindowCounter,
    /// Refusals that are logged, by their reason.
    pub(crate) log_lines: WindowCounter,
}

impl Default for Attempts {
    fn default() -> Self {
        Self {
            responses: WindowCounter::new(200, Duration::from_secs(1)),
            wrong_passwords: WindowCounter::new(10, Duration::from_mins(1)),
            wrong_pins_of_caller: WindowCounter::new(6, Duration::from_mins(10)),
            wrong_pins_of_trunk: WindowCounter::new(100, Duration::from_mins(10)),
            log_lines: WindowCounter::new(10, Duration::from_mins(1)),
        }
    }
}

/// Counts by key, and forgets all counts at the end of each window.
pub(crate) struct WindowCounter {
    limit: u32,
    window: Duration,
    /// The end of the window, and its counts.
    counts: Mutex<(Instant, HashMap<String, u32>)>,
}

impl WindowCounter {
    fn new(limit: u32, window: Duration) -> Self {
        Self { limit, window, counts: Mutex::new((Instant::now(), HashMap::new())) }
    }

    /// Counts one more, and returns whether that is within the limit.
    pub(crate) fn count(&self, key: String) -> bool {
        let (ends_at, counts) = &mut *self.counts.lock();
        if *ends_at <= Instant::now() {
            *ends_at = Instant::now() + self.window;
            counts.clear();
        }
        if counts.len() >= KEYS_MAX && !counts.contains_key(&key) {
            count_dropped("uncounted");
            return true;
        }
        let count = counts.entry(key).or_default();
        *count = count.saturating_add(1);
        *count <= self.limit
    }

    /// Whether one more would be too many.
    pub(crate) fn is_exhausted(&self, key: &str) -> bool {
        let (ends_at, counts) = &*self.counts.lock();
        Instant::now() < *ends_at && counts.get(key).is_some_and(|count| *count >= self.limit)
    }
}
