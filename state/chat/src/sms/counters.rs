//! Statistics and budgets, by days in UTC.

use alloc::{collections::BTreeMap, string::String, vec::Vec};
use core::time::Duration;

use proto::{store::View, time::LogTime};
use serde::{Deserialize, Serialize};
use state_machine::Transaction;

use super::{
    Attempt, Category, Cause, Charge, Country, Message,
    rows::{ExpiringTable, Number},
};

const DAY_MS: u64 = 86_400_000;
/// Long enough to compare a month with the same one a year before.
const COUNTERS_KEPT_FOR: Duration = Duration::from_hours(400 * 24);

/// By day, country, category and carrier.
const COUNTERS: ExpiringTable<Row> = ExpiringTable::new(Number::Counters);
/// By day.
const SPENDING: ExpiringTable<Spending> = ExpiringTable::new(Number::Spending);

/// A day in UTC, counted from 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Day(pub u64);

impl Day {
    /// The day of a time.
    #[must_use]
    pub const fn of(at: LogTime) -> Self {
        Self(at.0 / DAY_MS)
    }

    /// Its midnight.
    #[must_use]
    pub const fn start(self) -> LogTime {
        LogTime(self.0.saturating_mul(DAY_MS))
    }

    /// The next midnight.
    #[must_use]
    pub const fn end(self) -> LogTime {
        Self(self.0.saturating_add(1)).start()
    }

    const fn key(self) -> [u8; 8] {
        self.0.to_be_bytes()
    }
}

/// The counters of one day, country, category and carrier.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Row {
    /// The day on which the attempts were claimed.
    pub day: Day,
    /// The recipients' country.
    pub country: Country,
    /// The kind and channel of the messages.
    pub category: Category,
    /// Empty for messages that failed in the queue.
    pub carrier: String,
    pub counters: Counters,
}

/// What became of attempts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counters {
    /// All that were claimed.
    pub attempts: u32,
    /// Taken by the carrier.
    pub accepted: u32,
    pub delivered: u32,
    /// Delivered within 10 s of being due.
    pub delivered_quickly: u32,
    /// Failed, by cause.
    pub failed: BTreeMap<Cause, u32>,
    /// Not answered by the carrier.
    pub unanswered: u32,
    /// Codes whose receipt did not come in time.
    pub overdue: u32,
    /// The parts that may have left.
    pub parts: u32,
    /// Their cost, in millionths.
    pub cost: u64,
}

impl Counters {
    pub(super) fn add_failure(&mut self, cause: Cause) {
        *self.failed.entry(cause).or_default() += 1;
    }
}

/// What one day has cost in each country, in millionths.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Spending(pub BTreeMap<Country, u64>);

impl Spending {
    /// In all countries together.
    #[must_use]
    pub fn total(&self) -> u64 {
        self.0.values().fold(0, |sum, cost| sum.saturating_add(*cost))
    }

    /// In one country.
    #[must_use]
    pub fn of(&self, country: Country) -> u64 {
        self.0.get(&country).copied().unwrap_or_default()
    }
}

/// All rows of a day.
#[must_use]
pub fn of_day(rows: &dyn View, day: Day) -> Vec<Row> {
    COUNTERS.page(rows, &day.key(), &[], usize::MAX)
}

/// What has been spent on the day of `now`.
#[must_use]
pub fn spending(rows: &dyn View, now: LogTime) -> Spending {
    SPENDING.get(rows, now, &Day::of(now).key()).unwrap_or_default()
}

/// Whether today's budgets have room for a charge, beside what is planned in all and in its
/// country.
pub(super) fn fits(
    rows: &dyn View,
    now: LogTime,
    country: Country,
    charge: Charge,
    (planned, planned_in_country): (u64, u64),
) -> bool {
    let spending = spending(rows, now);
    let after = |spent: u64, planned| spent.saturating_add(planned).saturating_add(charge.cost);
    after(spending.total(), planned) <= charge.total_max
        && charge
            .country_max
            .is_none_or(|max| after(spending.of(country), planned_in_country) <= max)
}

/// Counts a claimed attempt and its cost.
pub(super) fn charge(tx: &mut Transaction<'_>, message: &Message, attempt: &Attempt) {
    update_spending(tx, message.to.country, |spent| spent.saturating_add(attempt.cost));
    update(tx, message, Some(attempt), |counters| {
        counters.attempts += 1;
        counters.parts = counters.parts.saturating_add(attempt.billed_parts.into());
        counters.cost = counters.cost.saturating_add(attempt.cost);
    });
}

/// Takes back the cost of an attempt that did not leave.
pub(super) fn refund(tx: &mut Transaction<'_>, message: &Message, attempt: &Attempt) {
    if Day::of(attempt.claimed_at) == Day::of(tx.at) {
        update_spending(tx, message.to.country, |spent| spent.saturating_sub(attempt.cost));
    }
    update(tx, message, Some(attempt), |counters| {
        counters.parts = counters.parts.saturating_sub(attempt.billed_parts.into());
        counters.cost = counters.cost.saturating_sub(attempt.cost);
    });
}

fn update_spending(tx: &mut Transaction<'_>, country: Country, change: impl FnOnce(u64) -> u64) {
    let (day, mut spending) = (Day::of(tx.at), spending(tx, tx.at));
    spending.0.insert(country, change(spending.of(country)));
    SPENDING.put(tx, &day.key(), spending, day.end());
}

/// Changes the counters of an attempt, or of a message that fails in the queue.
pub(super) fn update(
    tx: &mut Transaction<'_>,
    message: &Message,
    attempt: Option<&Attempt>,
    change: impl FnOnce(&mut Counters),
) {
    let day = Day::of(attempt.map_or(tx.at, |attempt| attempt.claimed_at));
    let carrier = attempt.map_or("", |attempt| &attempt.carrier);
    let country = message.to.country;
    let category = message.category;
    let key = [&day.key()[..], &country.0, &[category.key()], carrier.as_bytes()].concat();
    let new =
        || Row { day, country, category, carrier: carrier.into(), counters: Counters::default() };
    let mut row = COUNTERS.get(tx, tx.at, &key).unwrap_or_else(new);
    change(&mut row.counters);
    COUNTERS.put(tx, &key, row, day.end() + COUNTERS_KEPT_FOR);
}
