//! Circuit breakers: a service that is down gets a few requests now and then, not all of them.

use std::{collections::BTreeMap, time::Duration};

use proto::{backoff::Backoff, time::LogTime};

use super::shown::make_room;
use crate::providers::{Outcome, Report};

/// Most failing services that are known. Web Push users choose theirs.
const SERVICES_MAX: usize = 1_024;
/// The failures in a row that open a breaker.
const OPENS_AT_FAILURES: u32 = 20;
const OPEN_FOR: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_mins(1));

#[derive(Debug, Default)]
struct Breaker {
    failures: u32,
    failed_at: LogTime,
    pause: Duration,
    open_until: LogTime,
}

/// By service.
#[derive(Debug, Default)]
pub(super) struct Breakers(BTreeMap<String, Breaker>);

impl Breakers {
    /// Until when a service is left alone, if it is.
    pub(super) fn open_until(&self, service: &str, now: LogTime) -> Option<LogTime> {
        self.0.get(service).map(|breaker| breaker.open_until).filter(|until| *until > now)
    }

    pub(super) fn note(&mut self, service: &str, report: &Report, now: LogTime) {
        // 429 and 507 are about one device.
        let is_down = matches!(report.outcome, Outcome::Later { .. })
            && matches!(report.status, None | Some(500..=504));
        if !is_down {
            self.0.remove(service);
            return;
        }
        make_room(&mut self.0, SERVICES_MAX, |breaker| breaker.failed_at);
        let breaker = self.0.entry(service.to_owned()).or_default();
        (breaker.failures, breaker.failed_at) = (breaker.failures.saturating_add(1), now);
        if breaker.failures >= OPENS_AT_FAILURES && breaker.open_until <= now {
            breaker.pause = OPEN_FOR.after(breaker.pause);
            breaker.open_until = now + breaker.pause;
        }
    }
}
