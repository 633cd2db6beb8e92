//! The rows of usage: what each application has used in each day and month.

use alloc::{collections::BTreeMap, vec::Vec};

use proto::{id::ApplicationName, store::View, time::LogTime};
use serde::{Deserialize, Serialize};

use crate::{
    Table, Transaction,
    dates::{day_of, month_of, start_of_day},
    key,
};

/// The tag of the domain.
pub(crate) const TAG: u8 = 73;
/// For how many days usage is kept.
pub const DAYS_MAX: u32 = 400;
/// For how many minutes the nodes' bytes are added up for the peak rate. A report that comes later
/// counts alone.
const OPEN_MINUTES_MAX: usize = 10;

/// By application, and period.
const PERIODS: Table<(Period, Amounts)> = Table::with_tag(TAG, 0);
/// By application: the bytes to viewers in each of the latest minutes.
const OPEN_MINUTES: Table<BTreeMap<u64, u64>> = Table::with_tag(TAG, 1);

/// What is measured. The encoding is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Meter {
    /// The time that participants of any kind were connected.
    ParticipantMs,
    /// The part of it that agents have.
    AgentMs,
    /// The part of it that ingresses have.
    IngressMs,
    /// The part of it that telephones have.
    TelephoneMs,
    /// The media that was forwarded to participants.
    CallBytes,
    /// The media that was sent to the viewers of streams.
    ViewerBytes,
    /// The mean rate of that in the busiest minute, in bits a second.
    ViewerPeakBps,
    /// The time that egresses have mixed.
    MixingMs,
    /// The time of egresses that pass media on unchanged.
    PassthroughMs,
    /// The time of each rendition of a stream.
    RenditionMs,
    /// The duration of what the library has transcoded.
    TranscodingMs,
    /// What was played from the library.
    PlayedBytes,
    /// What was stored at the period's end.
    StoredBytes,
    /// Chat messages.
    Messages,
    /// The different users who used chat.
    ActiveUsers,
    /// The parts of SMS that carriers have accepted.
    SmsParts,
}

/// A day or a month in UTC, counted from 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Period {
    /// A day.
    Day(u32),
    /// A month.
    Month(u32),
}

impl Period {
    /// The day and the month of a moment.
    pub(crate) fn around(time: LogTime) -> [Self; 2] {
        [Self::Day(day_of(time)), Self::Month(month_of(time))]
    }

    /// The key of its row, in two parts. Periods of one kind share the first.
    fn key(self, owner: Option<&ApplicationName>) -> [Vec<u8>; 2] {
        let (kind, number) = match self {
            Self::Day(day) => ("d", day),
            Self::Month(month) => ("m", month),
        };
        [key(&[text_of(owner), kind]), number.to_be_bytes().into()]
    }

    fn is_outdated(self, now: LogTime) -> bool {
        let first_day = day_of(now).saturating_sub(DAYS_MAX);
        match self {
            Self::Day(day) => day < first_day,
            Self::Month(month) => month < month_of(start_of_day(first_day)),
        }
    }
}

/// The readings of meters.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Amounts(BTreeMap<Meter, u64>);

impl Amounts {
    /// The reading of one meter alone.
    #[must_use]
    pub fn of(meter: Meter, amount: u64) -> Self {
        Self([(meter, amount)].into())
    }

    /// The reading of a meter.
    #[must_use]
    pub fn get(&self, meter: Meter) -> u64 {
        self.0.get(&meter).copied().unwrap_or(0)
    }

    /// Whether every meter reads zero.
    #[must_use]
    pub fn is_zero(&self) -> bool {
        self.0.values().all(|reading| *reading == 0)
    }

    /// Takes in a later amount: a level replaces the reading, a peak raises it, and others add up.
    pub fn record(&mut self, meter: Meter, amount: u64) {
        let reading = self.0.entry(meter).or_default();
        *reading = match meter {
            Meter::StoredBytes => amount,
            Meter::ViewerPeakBps => amount.max(*reading),
            _ => reading.saturating_add(amount),
        };
    }
}

/// What an application has used in a period. `None` stands for all that no application owns.
#[must_use]
pub fn amounts(rows: &dyn View, owner: Option<&ApplicationName>, period: Period) -> Amounts {
    let [kind, number] = period.key(owner);
    if let Some((_, amounts)) = PERIODS.get(rows, &[&*kind, &number].concat()) {
        return amounts;
    }
    // An idle cluster writes no rows, and still stores what it stored before.
    let before = PERIODS.last(rows, &kind, Some(&number));
    Amounts::of(Meter::StoredBytes, before.map_or(0, |(_, last)| last.get(Meter::StoredBytes)))
}

/// Records amounts in one period. A new row replaces the outdated ones.
pub(crate) fn record(
    tx: &mut Transaction<'_>,
    owner: Option<&ApplicationName>,
    period: Period,
    more: &Amounts,
) {
    let mut sum = amounts(tx, owner, period);
    more.0.iter().for_each(|(meter, amount)| sum.record(*meter, *amount));

    let [kind, number] = period.key(owner);
    let row_key = [&*kind, &number].concat();
    // The newest of the outdated rows stays, for the stored bytes of the idle days after it.
    while PERIODS.get(tx, &row_key).is_none()
        && let [(oldest, _), (next, _)] = PERIODS.list(tx, &kind, 2).as_slice()
        && next.is_outdated(tx.at)
    {
        PERIODS.remove(tx, &oldest.key(owner).concat());
    }
    PERIODS.put(tx, &row_key, &(period, sum));
}

/// Adds a node's bytes to the viewers of a minute, and returns those of all nodes so far.
pub(crate) fn add_to_minute(
    tx: &mut Transaction<'_>,
    owner: Option<&ApplicationName>,
    minute: u64,
    bytes: u64,
) -> u64 {
    let row_key = text_of(owner).as_bytes();
    let mut minutes = OPEN_MINUTES.get(tx, row_key).unwrap_or_default();
    let sum = minutes.get(&minute).map_or(bytes, |others| others.saturating_add(bytes));

    minutes.insert(minute, sum);
    if minutes.len() > OPEN_MINUTES_MAX {
        minutes.pop_first();
    }
    OPEN_MINUTES.put(tx, row_key, &minutes);
    sum
}

/// Ends the usage of a deleted application, and keeps it for the last bill. The present day and
/// month keep their stored bytes, and the following ones have none.
pub(crate) fn close(tx: &mut Transaction<'_>, owner: &ApplicationName) {
    let next_day = Period::Day(day_of(tx.at).saturating_add(1));
    let next_month = Period::Month(month_of(tx.at).saturating_add(1));
    for period in [next_day, next_month] {
        record(tx, Some(owner), period, &Amounts::of(Meter::StoredBytes, 0));
    }
    OPEN_MINUTES.remove(tx, owner.as_str().as_bytes());
}

pub(crate) fn remove_all(tx: &mut Transaction<'_>, owner: &ApplicationName) {
    for (period, _) in PERIODS.list(tx, &key(&[owner.as_str()]), usize::MAX) {
        PERIODS.remove(tx, &period.key(Some(owner)).concat());
    }
    OPEN_MINUTES.remove(tx, owner.as_str().as_bytes());
}

fn text_of(owner: Option<&ApplicationName>) -> &str {
    owner.map_or("", ApplicationName::as_str)
}
