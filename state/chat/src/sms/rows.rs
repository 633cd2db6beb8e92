//! The numbers of the tables, rows that expire, and the timers that remove them.

use alloc::vec::Vec;

use proto::{store::View, time::LogTime};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use state_machine::{Table, Transaction};

use super::{Digest, MessageId, Sms};

/// Most timers, claims or receipts that one `Expire` handles.
pub(super) const EXPIRE_MAX: usize = 256;

/// Every table. The numbers are stored.
#[derive(Clone, Copy)]
pub(super) enum Number {
    Totals = 0,
    Timers = 1,
    Messages = 2,
    MessagesBySuffix = 3,
    Queue = 4,
    Claims = 5,
    Parts = 6,
    EarlyReceipts = 7,
    Batches = 8,
    Counters = 9,
    Spending = 10,
    Carriers = 11,
    Health = 12,
    Windows = 13,
    Prefixes = 14,
    Codes = 15,
    Phones = 16,
    Owners = 17,
    Catalogs = 18,
    OptOuts = 19,
    Unread = 20,
    UnreadByTime = 21,
    Standbys = 22,
    CallDurations = 23,
}

pub(super) const fn table<V: Serialize + DeserializeOwned>(number: Number) -> Table<V> {
    Table::of::<Sms>(number as u8)
}

pub(super) const TOTALS: Table<Totals> = table(Number::Totals);
/// By time and timer.
const TIMERS: Table<(LogTime, Timer)> = table(Number::Timers);

/// The sizes of tables, and what else exists once.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Totals {
    pub(super) last_id: u64,
    pub(super) queued: u32,
    pub(super) early_receipts: u32,
    pub(super) opt_outs: u32,
    pub(super) phones: u64,
    /// The fingerprint of the secret that the numbers of accounts are stored under.
    pub(super) secret: Digest,
}

pub(super) fn totals(rows: &dyn View) -> Totals {
    TOTALS.get(rows, &[]).unwrap_or_default()
}

pub(super) fn update_totals(tx: &mut Transaction<'_>, change: impl FnOnce(&mut Totals)) -> Totals {
    let mut totals = totals(tx);
    change(&mut totals);
    TOTALS.put(tx, &[], &totals);
    totals
}

/// What is to be done at a time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Timer {
    /// Removes a row of an [`ExpiringTable`].
    Row { table: u8, key: Vec<u8> },
    /// Resends, expires or forgets a message.
    Message(MessageId),
    /// Ends the wait of the early receipt with this key.
    EarlyReceipt(Vec<u8>),
    /// Makes the call that stands by for this SMS, if it is still needed.
    Standby(MessageId),
}

impl Timer {
    pub(super) fn set(self, tx: &mut Transaction<'_>, at: LogTime) {
        TIMERS.put(tx, &self.key(at), &(at, self));
    }

    pub(super) fn clear(&self, tx: &mut Transaction<'_>, at: LogTime) {
        TIMERS.remove(tx, &self.key(at));
    }

    fn key(&self, at: LogTime) -> Vec<u8> {
        [&at.0.to_be_bytes(), state_machine::table::encode(self).as_slice()].concat()
    }
}

pub(super) fn has_due_timer(rows: &dyn View, now: LogTime) -> bool {
    TIMERS.has_due(rows, now)
}

pub(super) fn take_due_timers(tx: &mut Transaction<'_>) -> Vec<Timer> {
    let due = TIMERS.due(tx, tx.at, EXPIRE_MAX).into_iter();
    due.inspect(|(at, timer)| timer.clear(tx, *at)).map(|(_, timer)| timer).collect()
}

pub(super) fn remove_expired(tx: &mut Transaction<'_>, table: u8, key: &[u8]) {
    Table::<()>::of::<Sms>(table).remove(tx, key);
}

/// A table whose rows each end at a time.
pub(super) struct ExpiringTable<V> {
    number: Number,
    rows: Table<(LogTime, V)>,
}

impl<V: Serialize + DeserializeOwned> ExpiringTable<V> {
    pub(super) const fn new(number: Number) -> Self {
        Self { number, rows: table(number) }
    }

    /// A row that has not ended at `now`.
    pub(super) fn get(&self, rows: &dyn View, now: LogTime, key: &[u8]) -> Option<V> {
        self.rows.get(rows, key).filter(|(until, _)| now < *until).map(|(_, value)| value)
    }

    /// As [`Table::page`], with rows that have ended and are not removed yet.
    pub(super) fn page(&self, rows: &dyn View, prefix: &[u8], from: &[u8], limit: usize) -> Vec<V> {
        self.rows.page(rows, prefix, from, limit).into_iter().map(|(_, value)| value).collect()
    }

    pub(super) fn put(&self, tx: &mut Transaction<'_>, key: &[u8], value: V, until: LogTime) {
        let before = self.rows.get(tx, key).map(|(until, _)| until);
        if before != Some(until) {
            before.into_iter().for_each(|at| self.timer(key).clear(tx, at));
            self.timer(key).set(tx, until);
        }
        self.rows.put(tx, key, &(until, value));
    }

    pub(super) fn remove(&self, tx: &mut Transaction<'_>, key: &[u8]) {
        if let Some((until, _)) = self.rows.get(tx, key) {
            self.timer(key).clear(tx, until);
            self.rows.remove(tx, key);
        }
    }

    fn timer(&self, key: &[u8]) -> Timer {
        Timer::Row { table: self.number as u8, key: key.to_vec() }
    }
}
