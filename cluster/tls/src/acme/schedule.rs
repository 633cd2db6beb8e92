//! Renewal times, back-off, and the choice among stored certificates, without I/O or clock.

use std::{cmp::Reverse, time::Duration};

use proto::time::LogTime;
use state_cluster::certificates::{Certificate, KeyId, Subject};
use state_machine::jobs::JobPolicy;

/// Bounds of the CA's polling interval (RFC 9773 section 4.3).
const ASK_AFTER_MIN: Duration = Duration::from_mins(1);
const ASK_AFTER_MAX: Duration = Duration::from_hours(6);
const BACKOFF_MAX: Duration = Duration::from_hours(6);
/// This ends the job of domains that no node has any more. Any other is queued again.
const ORDER_WITHIN: Duration = Duration::from_hours(72);
/// The least age of a certificate that is replaced, in units of `tls.retry_s`: an hour by default.
const AGE_RETRIES_MIN: u32 = 30;

/// The CA's renewal information (ARI).
#[derive(Clone, Copy)]
pub(super) struct Window {
    pub(super) start: LogTime,
    pub(super) end: LogTime,
    pub(super) ask_after: Duration,
}

/// The plan for one certificate.
pub(super) struct Renewal {
    pub(super) key: KeyId,
    pub(super) due_at: LogTime,
    /// When the CA is asked next.
    pub(super) ask_at: LogTime,
}

impl Renewal {
    /// At two thirds of its life.
    pub(super) fn of(stored: &Certificate) -> Self {
        let due_at = between(stored.issued_at, stored.expires_at, 2, 3);
        Self { key: stored.key, due_at, ask_at: LogTime(0) }
    }

    /// Takes the CA's answer. The key picks the point in the window, so all nodes pick the same.
    pub(super) fn update(&mut self, stored: &Certificate, window: Option<Window>, now: LogTime) {
        self.ask_at = now + ASK_AFTER_MAX;
        let Some(window) = window.filter(|window| window.start < window.end) else { return };
        let latest = between(stored.issued_at, stored.expires_at, 9, 10);
        self.due_at = between(window.start, window.end, stored.key.0[0].into(), 256).min(latest);
        self.ask_at = now + window.ask_after.clamp(ASK_AFTER_MIN, ASK_AFTER_MAX);
    }
}

/// A certificate stays until then, so that a fault cannot order in a tight loop.
pub(super) fn earliest(stored: &Certificate, retry: Duration) -> LogTime {
    Renewal::of(stored).due_at.min(stored.issued_at + retry * AGE_RETRIES_MIN)
}

/// When a certificate is replaced whose key has been missing `since` then.
///
/// A single node, as after a restore, has no peer to wait for. If the key of the replacement is
/// missing too, that is a fault which would repeat.
pub(super) fn without_key(
    stored: &Certificate,
    since: LogTime,
    is_alone: bool,
    retry: Duration,
) -> LogTime {
    if is_alone && stored.issued_at < since {
        return since;
    }
    earliest(stored, retry).max(since + retry)
}

pub(super) fn policy(retry: Duration, now: LogTime) -> JobPolicy {
    let deadline = Some(now + ORDER_WITHIN);
    JobPolicy { backoff: retry, backoff_max: BACKOFF_MAX, deadline, ..JobPolicy::default() }
}

/// The subject's certificate, then those with most of its domains.
pub(super) fn best_first(mut all: Vec<Certificate>, subject: &Subject) -> Vec<Certificate> {
    all.sort_by_key(|Certificate { subject: other, .. }| {
        let shared = other.domains.iter().filter(|domain| subject.domains.contains(domain));
        Reverse((other == subject, shared.count()))
    });
    all
}

fn between(start: LogTime, end: LogTime, parts: u32, of: u32) -> LogTime {
    start + end.since(start) * parts / of
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn day(number: u64) -> LogTime {
        LogTime(number * 86_400_000)
    }

    fn stored(domains: &str) -> Certificate {
        let domains = domains.split(',').map(String::from).collect();
        Certificate {
            subject: Subject { directory: String::new(), domains },
            chain: String::new(),
            key: KeyId([128; 32]),
            account: KeyId([0; 32]),
            issued_at: day(0),
            expires_at: day(90),
        }
    }

    #[test]
    fn renewal_is_in_a_sane_window_of_the_ca_or_else_at_two_thirds() {
        let window =
            |(start, end)| Window { start: day(start), end: day(end), ask_after: Duration::ZERO };
        let cases = [(None, 60), (Some((10, 12)), 11), (Some((12, 10)), 60), (Some((95, 97)), 81)];
        for (answer, due) in cases {
            let mut renewal = Renewal::of(&stored("a"));
            renewal.update(&stored("a"), answer.map(window), day(1));
            assert_eq!(renewal.due_at, day(due));
            assert!(renewal.ask_at >= day(1) + ASK_AFTER_MIN);
        }
    }

    #[test]
    fn a_new_certificate_stays_for_an_hour_unless_it_is_short_lived() {
        let retry = Duration::from_mins(2);
        assert_eq!(earliest(&stored("a"), retry), LogTime(3_600_000));
        let short = Certificate { expires_at: LogTime(30_000), ..stored("a") };
        assert_eq!(earliest(&short, retry), LogTime(20_000));
    }

    #[test]
    fn a_single_node_replaces_a_certificate_without_a_key_at_once_but_only_once() {
        let retry = Duration::from_mins(2);
        let since = LogTime(1_000);
        assert_eq!(without_key(&stored("a"), since, true, retry), since);
        assert_eq!(without_key(&stored("a"), since, false, retry), LogTime(3_600_000));
        assert_eq!(without_key(&stored("a"), day(1), false, retry), day(1) + retry);

        let replacement = Certificate { issued_at: LogTime(2_000), ..stored("a") };
        assert_eq!(without_key(&replacement, since, true, retry), LogTime(3_602_000));
    }

    #[test]
    fn the_closest_certificate_stands_in() {
        let all = ["x", "a", "a,b,c", "a,b"].map(stored).to_vec();
        assert_eq!(best_first(all, &stored("a,b").subject), ["a,b", "a,b,c", "a", "x"].map(stored));
    }
}
