//! Limits against pumping: sliding windows, and prefixes whose codes nobody enters.
//!
//! Only admitted requests are counted, so refused ones fill no table.

use alloc::vec::Vec;
use core::{fmt, time::Duration};

use proto::{store::View, time::LogTime};
use serde::{Deserialize, Serialize};
use state_machine::Transaction;

use super::{
    Digest, Refusal,
    rows::{ExpiringTable, Number},
};

/// The highest count of a window, and so the most times in a row.
pub const WINDOW_COUNT_MAX: u32 = 10_000;
/// A prefix is judged by its latest codes within this time.
const PREFIX_SPAN: Duration = Duration::from_hours(24);
const PREFIX_CODES_MAX: usize = 100;
const PREFIX_CODES_MIN: usize = 20;
/// A prefix is closed when fewer than one in this many codes were entered.
const ENTERED_ONE_IN: usize = 5;

/// By scope and subject: the times of admitted requests, ascending.
const WINDOWS: ExpiringTable<Vec<LogTime>> = ExpiringTable::new(Number::Windows);
/// By prefix: when each code expires, ascending, and whether it was entered.
const PREFIXES: ExpiringTable<Vec<(LogTime, bool)>> = ExpiringTable::new(Number::Prefixes);

/// At most `count` requests in any `span`. A span of zero is no limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Window {
    /// `1..=WINDOW_COUNT_MAX`.
    pub count: u32,
    /// Its length.
    pub span: Duration,
}

/// What a limit applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Scope {
    /// One text for one number.
    Repetition,
    /// Codes for one number.
    Number,
    /// Codes asked for from one IPv4 address or IPv6 /64.
    Address,
    /// Codes for numbers that differ only in their last four digits.
    Prefix,
    /// The same numbers, when too few of their codes are entered.
    ClosedPrefix,
    /// Messages of last resort for one account.
    LastResort,
    /// Calls with codes to one number.
    CallsToNumber,
    /// The same to numbers that differ only in their last four digits.
    CallsToPrefix,
    /// The same for one IPv4 address or IPv6 /64.
    CallsFromAddress,
}

impl fmt::Display for Scope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Repetition => "the same text was just sent to this number",
            Self::Number => "too many codes for this number",
            Self::Address => "too many codes were requested from this address",
            Self::Prefix => "too many codes for this range of numbers",
            Self::ClosedPrefix => "too few codes for this range of numbers were entered",
            Self::LastResort => "the account has had its SMS for today",
            Self::CallsToNumber => "too many calls to this number",
            Self::CallsToPrefix => "too many calls to this range of numbers",
            Self::CallsFromAddress => "too many calls were requested from this address",
        })
    }
}

/// A subject and its windows.
pub(super) type Limit<'a> = (Scope, Digest, &'a [Window]);

/// Refuses with the longest wait of any limit.
pub(super) fn check(rows: &dyn View, now: LogTime, limits: &[Limit<'_>]) -> Result<(), Refusal> {
    let mut waits = Vec::new();
    for (scope, subject, windows) in limits.iter().filter(|limit| !longest(limit.2).is_zero()) {
        let times = requests(rows, now, &window_key(*scope, *subject));
        for window in *windows {
            let oldest = times.iter().rev().nth((window.count as usize).saturating_sub(1));
            waits.extend(oldest.map(|oldest| (*scope, (*oldest + window.span).since(now))));
        }
    }
    let worst = waits.into_iter().filter(|(_, wait)| !wait.is_zero()).max_by_key(|(_, wait)| *wait);
    worst.map_or(Ok(()), |(scope, wait)| Err(Refusal::Limited(scope, wait)))
}

/// Counts a request that passed [`check`].
pub(super) fn count(tx: &mut Transaction<'_>, limits: &[Limit<'_>]) {
    for (scope, subject, windows) in limits.iter().filter(|limit| !longest(limit.2).is_zero()) {
        let (key, span) = (window_key(*scope, *subject), longest(windows));
        let mut times = requests(tx, tx.at, &key);
        times.retain(|at| tx.at < *at + span);
        times.push(tx.at);
        WINDOWS.put(tx, &key, times, tx.at + span);
    }
}

/// The times of counted requests. Those far ahead are from before a reset of log time, and would
/// hold the limit until then.
fn requests(rows: &dyn View, now: LogTime, key: &[u8]) -> Vec<LogTime> {
    let mut times = WINDOWS.get(rows, now, key).unwrap_or_default();
    times.retain(|at| *at <= now + Duration::from_mins(1));
    times
}

fn longest(windows: &[Window]) -> Duration {
    windows.iter().map(|window| window.span).max().unwrap_or_default()
}

fn window_key(scope: Scope, subject: Digest) -> Vec<u8> {
    [&[scope as u8][..], &subject.0].concat()
}

/// Refuses a prefix of whose codes too few were entered. Those still valid do not count against it.
pub(super) fn check_prefix(rows: &dyn View, now: LogTime, prefix: Digest) -> Result<(), Refusal> {
    let mut codes = PREFIXES.get(rows, now, &prefix.0).unwrap_or_default();
    codes.retain(|(end, is_entered)| now < *end + PREFIX_SPAN && (*is_entered || *end <= now));
    let entered = codes.iter().filter(|(_, is_entered)| *is_entered).count();
    match codes.iter().rev().nth(PREFIX_CODES_MIN - 1) {
        Some((end, _)) if entered * ENTERED_ONE_IN < codes.len() => {
            Err(Refusal::Limited(Scope::ClosedPrefix, (*end + PREFIX_SPAN).since(now)))
        }
        Some(_) | None => Ok(()),
    }
}

/// Notes a code that was sent to a prefix and expires at `end`.
pub(super) fn on_code_sent(tx: &mut Transaction<'_>, prefix: Digest, end: LogTime) {
    let mut codes = PREFIXES.get(tx, tx.at, &prefix.0).unwrap_or_default();
    codes.push((end, false));
    codes.drain(..codes.len().saturating_sub(PREFIX_CODES_MAX));
    PREFIXES.put(tx, &prefix.0, codes, end + PREFIX_SPAN);
}

/// Notes that the code which expires at `end` was entered.
pub(super) fn on_code_entered(tx: &mut Transaction<'_>, prefix: Digest, end: LogTime) {
    let mut codes = PREFIXES.get(tx, tx.at, &prefix.0).unwrap_or_default();
    let until = codes.last().map_or(end, |(last, _)| *last) + PREFIX_SPAN;
    if let Some(code) = codes.iter_mut().find(|code| **code == (end, false)) {
        code.1 = true;
        PREFIXES.put(tx, &prefix.0, codes, until);
    }
}
