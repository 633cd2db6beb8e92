//! The limits of what an address or a caller may try on this node.

use std::{collections::HashMap, time::Duration};

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::{party::known_number, service::count_dropped};

/// Keys of one counter. Sources of UDP can be forged, so further keys go uncounted: refusing them
/// would refuse the carrier too.
const KEYS_MAX: usize = 10_000;
/// The part of a trunk's wrong PINs that callers without a number may use up. The rest is kept for
/// the others, whom hiding one's number must not be enough to lock out.
const WRONG_PINS_WITHOUT_NUMBER_MAX: u32 = 50;

/// All limits.
pub(crate) struct Attempts {
    /// Responses outside calls, by address.
    pub(crate) responses: WindowCounter,
    /// By address and trunk.
    pub(crate) wrong_passwords: WindowCounter,
    /// By trunk and calling number.
    wrong_pins_of_caller: WindowCounter,
    /// By trunk, because a caller can show any number. The part of those without a number is
    /// counted here too, so that both counts have the same window.
    wrong_pins_of_trunk: WindowCounter,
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

impl Attempts {
    pub(crate) fn may_try_pin(&self, trunk: &str, caller: &str) -> bool {
        let is_caller_out = match known_number(caller) {
            Some(number) => self.wrong_pins_of_caller.is_exhausted(&key(trunk, number.as_str())),
            None => self.wrong_pins_of_trunk.has(&key(trunk, ""), WRONG_PINS_WITHOUT_NUMBER_MAX),
        };
        !is_caller_out && !self.are_pins_locked(trunk)
    }

    /// Whether no caller of the trunk may try a PIN.
    pub(crate) fn are_pins_locked(&self, trunk: &str) -> bool {
        self.wrong_pins_of_trunk.is_exhausted(trunk)
    }

    pub(crate) fn count_wrong_pin(&self, trunk: &str, caller: &str) {
        self.wrong_pins_of_trunk.count(trunk.to_owned());
        match known_number(caller) {
            Some(number) => self.wrong_pins_of_caller.count(key(trunk, number.as_str())),
            None => self.wrong_pins_of_trunk.count(key(trunk, "")),
        };
    }
}

fn key(trunk: &str, number: &str) -> String {
    format!("{trunk} {number}")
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
        self.has(key, self.limit)
    }

    /// Whether the window has at least this many.
    fn has(&self, key: &str, least: u32) -> bool {
        let (ends_at, counts) = &*self.counts.lock();
        Instant::now() < *ends_at && counts.get(key).is_some_and(|count| *count >= least)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Enters wrong PINs for as long as that is allowed, and returns how many.
    fn guess(attempts: &Attempts, caller: &str) -> usize {
        let allowed = (0..1_000).take_while(|_| attempts.may_try_pin("ST_1", caller));
        allowed.map(|_| attempts.count_wrong_pin("ST_1", caller)).count()
    }

    #[test]
    fn no_single_number_nor_a_hidden_one_uses_up_the_wrong_pins_of_a_trunk() {
        let attempts = Attempts::default();
        assert_eq!(guess(&attempts, "anonymous"), 50);
        assert_eq!(guess(&attempts, "private"), 0);
        assert_eq!(guess(&attempts, "+15550111"), 6);

        let of_others: usize = (10..99).map(|end| guess(&attempts, &format!("+155502{end}"))).sum();
        assert_eq!(of_others, 100 - 50 - 6);
    }
}
