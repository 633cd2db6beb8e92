//! What the cluster knows of each carrier: its link, stray receipts, and where it is demoted.

use alloc::{string::String, vec::Vec};
use core::time::Duration;

use proto::{store::View, time::LogTime};
use serde::{Deserialize, Serialize};
use state_machine::{Transaction, key};

use super::{
    Country,
    counters::Day,
    rows::{ExpiringTable, Number},
};

/// The outcomes that a demotion is judged by, and the fewest that can cause one.
const OUTCOMES_MAX: u32 = 100;
const OUTCOMES_MIN: u32 = 20;
/// How long a carrier that delivers less than half is last in a country.
const DEMOTED_FOR: Duration = Duration::from_mins(10);
/// How long the rows of a carrier outlive their last change.
const KEPT_FOR: Duration = Duration::from_hours(400 * 24);

/// By carrier.
const CARRIERS: ExpiringTable<CarrierState> = ExpiringTable::new(Number::Carriers);
/// By carrier and country.
const HEALTH: ExpiringTable<Health> = ExpiringTable::new(Number::Health);

/// The state of a link, as its holder last saw it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Link {
    /// Nothing is known yet.
    #[default]
    Unknown,
    /// It works.
    Up,
    /// It does not, for this reason.
    Down(String),
}

/// What is known of a carrier.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CarrierState {
    pub link: Link,
    /// When that last changed.
    pub since: LogTime,
    /// Receipts that named no known message.
    pub receipts_unmatched: u32,
    /// Receipts that came again.
    pub receipts_repeated: u32,
}

/// A carrier's latest outcomes in one country.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Health {
    country: Country,
    /// One bit for each outcome, the newest lowest; set for a delivery.
    deliveries: u128,
    outcomes: u32,
    demoted_until: LogTime,
}

/// What is known of a carrier.
#[must_use]
pub fn get(rows: &dyn View, now: LogTime, carrier: &str) -> CarrierState {
    CARRIERS.get(rows, now, carrier.as_bytes()).unwrap_or_default()
}

/// Whether a carrier is last in a country's order.
#[must_use]
pub fn is_demoted(rows: &dyn View, now: LogTime, carrier: &str, country: Country) -> bool {
    HEALTH.get(rows, now, &health_key(carrier, country)).is_some_and(|it| now < it.demoted_until)
}

/// The countries in which a carrier is last.
#[must_use]
pub fn demoted_in(rows: &dyn View, now: LogTime, carrier: &str) -> Vec<Country> {
    let all = HEALTH.page(rows, &key(&[carrier]), &[], usize::MAX).into_iter();
    all.filter(|health| now < health.demoted_until).map(|health| health.country).collect()
}

pub(super) fn update(
    tx: &mut Transaction<'_>,
    carrier: &str,
    change: impl FnOnce(&mut CarrierState),
) {
    let mut state = get(tx, tx.at, carrier);
    change(&mut state);
    CARRIERS.put(tx, carrier.as_bytes(), state, Day::of(tx.at).end() + KEPT_FOR);
}

pub(super) fn set_link(tx: &mut Transaction<'_>, carrier: &str, link: Link) {
    let since = tx.at;
    if get(tx, since, carrier).link != link {
        update(tx, carrier, |state| (state.link, state.since) = (link, since));
    }
}

/// Counts an outcome, and demotes a carrier that delivers less than half. It starts afresh then.
pub(super) fn observe(tx: &mut Transaction<'_>, carrier: &str, country: Country, is_good: bool) {
    let key = health_key(carrier, country);
    let fresh = Health { country, deliveries: 0, outcomes: 0, demoted_until: LogTime(0) };
    let mut health = HEALTH.get(tx, tx.at, &key).unwrap_or(fresh);
    health.deliveries = (health.deliveries << 1 | u128::from(is_good)) & ((1 << OUTCOMES_MAX) - 1);
    health.outcomes = OUTCOMES_MAX.min(health.outcomes + 1);
    if health.outcomes >= OUTCOMES_MIN && health.deliveries.count_ones() * 2 < health.outcomes {
        health = Health { demoted_until: tx.at + DEMOTED_FOR, ..fresh };
    }
    HEALTH.put(tx, &key, health, Day::of(tx.at).end() + KEPT_FOR);
}

fn health_key(carrier: &str, country: Country) -> Vec<u8> {
    [key(&[carrier]).as_slice(), &country.0].concat()
}
