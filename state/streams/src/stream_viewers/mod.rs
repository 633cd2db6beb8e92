//! The viewers of live streams over time: for each minute and protocol, of the whole cluster.
//!
//! Each node with viewers reports once a minute. A row holds an hour of one stream. Keys begin with
//! the hour, so the oldest rows are the first.

#[cfg(test)]
mod tests;

use alloc::{string::String, vec, vec::Vec};
use core::ops::Range;

use proto::{error::NodeError, store::View, time::LogTime};
use serde::{Deserialize, Serialize};
use state_machine::{Domain, Growth, Table, Tick, Transaction, application_sweep::Sweep};

use crate::stream_sessions::ReportId;

/// The name under which all streams together are counted.
pub const ALL_STREAMS: &str = "";
/// The protocols of [`Minute::protocols`], in their order.
pub const PROTOCOLS: [&str; 4] = ["rtmp", "flv", "hls", "whep"];
/// Milliseconds of a minute.
pub const MINUTE_MS: u64 = 60_000;
/// The hours that are kept: 30 days.
pub const HOURS_MAX: u32 = 720;
/// Most rows; those of the oldest hours make room. A full one has 1 to 3 KB.
const ROWS_MAX: u64 = 200_000;
/// Rows that one command expires.
const EXPIRIES_MAX: usize = 1_024;

/// By hour and stream.
const HOURS: Table<Hour> = Table::of::<StreamViewers>(0);
/// One row: the number of rows in [`HOURS`].
const COUNT: Table<u64> = Table::of::<StreamViewers>(1);
/// The latest report of each node.
const REPORTS: Table<ReportId> = Table::of::<StreamViewers>(2);

/// The viewers of a stream in one minute.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Minute {
    /// Minutes since 1970.
    pub number: u32,
    /// The most viewers at one time, by all protocols together.
    pub peak_viewers: u32,
    /// By [`PROTOCOLS`].
    pub protocols: [Viewing; 4],
}

impl Minute {
    /// The number of the minute that a time is in.
    #[must_use]
    pub fn number_at(time: LogTime) -> u32 {
        u32::try_from(time.0 / MINUTE_MS).unwrap_or(u32::MAX)
    }

    /// When it begins.
    #[must_use]
    pub fn start(&self) -> LogTime {
        LogTime(u64::from(self.number) * MINUTE_MS)
    }

    /// All protocols together.
    #[must_use]
    pub fn total(&self) -> Viewing {
        let mut total = Viewing { peak_viewers: self.peak_viewers, ..Viewing::default() };
        self.protocols.iter().for_each(|viewing| total.merge(*viewing));
        total
    }

    /// Adds what another node saw in the same minute, or the same node at another time of it.
    pub fn merge(&mut self, other: &Self) {
        self.peak_viewers = self.peak_viewers.max(other.peak_viewers);
        for (own, other) in self.protocols.iter_mut().zip(other.protocols) {
            own.merge(other);
        }
    }
}

/// How much was watched.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Viewing {
    /// The most viewers at one time. Each node reports that of the whole cluster, since the peaks
    /// of nodes need not fall together.
    pub peak_viewers: u32,
    /// The time of all viewers together, in seconds.
    pub watched_s: u32,
    /// The media sent to them.
    pub bytes: u64,
}

impl Viewing {
    fn merge(&mut self, other: Self) {
        self.peak_viewers = self.peak_viewers.max(other.peak_viewers);
        self.watched_s = self.watched_s.saturating_add(other.watched_s);
        self.bytes = self.bytes.saturating_add(other.bytes);
    }
}

/// A change of the history. Each may be applied twice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StreamViewerCommand {
    /// Adds what one node has counted.
    Report {
        id: ReportId,
        /// Streams, each with one minute.
        minutes: Vec<(String, Minute)>,
    },
    /// Removes the rows that are too old, or too many.
    Expire,
}

#[derive(Serialize, Deserialize)]
struct Hour {
    /// Hours since 1970.
    number: u32,
    stream: String,
    /// Those with viewers, in order.
    minutes: Vec<Minute>,
}

impl Hour {
    fn is_outdated(&self, now: LogTime) -> bool {
        self.number.saturating_add(HOURS_MAX) < Minute::number_at(now) / 60
    }
}

/// The history of viewers.
pub struct StreamViewers;

impl Domain for StreamViewers {
    const TAG: u8 = 22;
    const TRACE_NAME: &'static str = "state::stream_viewers::StreamViewers";
    type Command = StreamViewerCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: StreamViewerCommand) -> Result<(), NodeError> {
        match command {
            StreamViewerCommand::Report { id, minutes } => apply_report(tx, id, minutes),
            StreamViewerCommand::Expire => expire(tx),
        }
        Ok(())
    }

    fn due(tick: &Tick<'_>) -> Vec<StreamViewerCommand> {
        let is_due = count(tick.rows) > ROWS_MAX
            || HOURS.list(tick.rows, &[], 1).iter().any(|hour| hour.is_outdated(tick.now));
        if is_due { vec![StreamViewerCommand::Expire] } else { Vec::new() }
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        sweep.remove_owned(
            tx,
            &HOURS,
            |hour| &hour.stream,
            |tx, key, _| {
                HOURS.remove(tx, key);
                let count = count(tx).saturating_sub(1);
                COUNT.put(tx, &[], &count);
            },
        );
    }
}

impl Growth for StreamViewerCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

/// The minutes in which a stream, or [`ALL_STREAMS`], had viewers and that overlap a time, in
/// order. It reads one row for each hour, and at most the last [`HOURS_MAX`] of the time.
#[must_use]
pub fn history(rows: &dyn View, stream: &str, time: &Range<LogTime>) -> Vec<Minute> {
    let first = Minute::number_at(time.start);
    let last_hour = Minute::number_at(time.end) / 60;
    let first_hour = (first / 60).max(last_hour.saturating_sub(HOURS_MAX));

    let hours = (first_hour..=last_hour).filter_map(|hour| HOURS.get(rows, &row_key(hour, stream)));
    let minutes = hours.flat_map(|hour| hour.minutes);
    minutes.filter(|minute| minute.number >= first && minute.start() < time.end).collect()
}

fn apply_report(tx: &mut Transaction<'_>, id: ReportId, minutes: Vec<(String, Minute)>) {
    let reporter = id.node.0.to_be_bytes();
    if REPORTS.get(tx, &reporter).is_some_and(|latest| id.repeats(latest)) {
        return;
    }
    REPORTS.put(tx, &reporter, &id);

    let mut count = count(tx);
    for (stream, minute) in minutes {
        if !tx.state().applications.is_deleted(&stream) {
            count += u64::from(add(tx, stream, &minute));
        }
    }
    COUNT.put(tx, &[], &count);
}

/// Returns whether the row is new.
fn add(tx: &mut Transaction<'_>, stream: String, minute: &Minute) -> bool {
    let number = minute.number / 60;
    let key = row_key(number, &stream);
    let before = HOURS.get(tx, &key);
    let is_new = before.is_none();

    let mut minutes = before.map_or_else(Vec::new, |hour| hour.minutes);
    match minutes.iter_mut().find(|known| known.number == minute.number) {
        Some(known) => known.merge(minute),
        None => minutes.push(*minute),
    }
    minutes.sort_by_key(|minute| minute.number);

    HOURS.put(tx, &key, &Hour { number, stream, minutes });
    is_new
}

fn expire(tx: &mut Transaction<'_>) {
    let mut count = count(tx);
    for hour in HOURS.list(tx, &[], EXPIRIES_MAX) {
        if count > ROWS_MAX || hour.is_outdated(tx.at) {
            HOURS.remove(tx, &row_key(hour.number, &hour.stream));
            count = count.saturating_sub(1);
        }
    }
    COUNT.put(tx, &[], &count);
}

fn count(rows: &dyn View) -> u64 {
    COUNT.get(rows, &[]).unwrap_or(0)
}

fn row_key(hour: u32, stream: &str) -> Vec<u8> {
    [hour.to_be_bytes().as_slice(), stream.as_bytes()].concat()
}
