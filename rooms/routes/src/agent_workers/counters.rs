//! The counters of offers and of limits that were reached.

use metrics::Counter;

/// Makes every counter show as 0 before its first event.
pub(crate) fn register() {
    for outcome in ["accepted", "declined", "unanswered"] {
        offers(outcome).increment(0);
    }
    for limit in ["workers", "pools", "dispatches", "jobs", "orders"] {
        refusals(limit).increment(0);
    }
}

pub(crate) fn offers(outcome: &'static str) -> Counter {
    metrics::counter!("stoa_agent_offers_total", "outcome" => outcome)
}

pub(crate) fn refusals(limit: &'static str) -> Counter {
    metrics::counter!("stoa_agent_refusals_total", "limit" => limit)
}
