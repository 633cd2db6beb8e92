//! What this node has counted and not yet reported, and the check of what the meters allow.

use std::{collections::BTreeSet, ops::Range};

use proto::{
    application::{Limit, LimitReached, claimant},
    error::NodeError,
    im::UserId,
    time::LogTime,
};
use state_machine::{
    dates::day_of,
    usage::{MINUTE_MS, Tally},
    usage_table::Meter,
};

use crate::LogClient;

/// Most entries of either kind that wait for a leader, and most users who are remembered as
/// reported.
const ENTRIES_MAX: usize = 200_000;

/// The counts of a node.
#[derive(Default)]
pub(crate) struct PendingUsage {
    tally: Tally,
    day: u32,
    /// Who was active on that day. A user who is not remembered is reported again, and still
    /// counts once.
    noted_users: BTreeSet<UserId>,
}

impl PendingUsage {
    fn note_active(&mut self, day: u32, user: &UserId) {
        if day != self.day || self.noted_users.len() >= ENTRIES_MAX {
            self.day = day;
            self.noted_users.clear();
        }
        if !self.noted_users.contains(user) && has_room(self.tally.active_users.len()) {
            self.noted_users.insert(user.clone());
            self.tally.active_users.insert((day, user.clone()));
        }
    }
}

impl LogClient {
    /// Counts what the owner of `name` has just used.
    pub fn count_usage(&self, name: &str, meter: Meter, amount: u64) {
        self.count_at(self.log_time(), meter, &mut [(name, amount)].into_iter());
    }

    /// Counts the milliseconds of a span of log time, each in the minute that it belongs to.
    pub fn count_span(&self, name: &str, meter: Meter, span: Range<LogTime>) {
        let mut from = span.start.0;
        while from < span.end.0 {
            let until = span.end.0.min((from / MINUTE_MS + 1) * MINUTE_MS);
            self.count_at(LogTime(from), meter, &mut [(name, until - from)].into_iter());
            from = until;
        }
    }

    /// Counts a message of each sender. They come in batches, which share the clock and the locks.
    pub fn count_messages(&self, senders: &[UserId]) {
        if !senders.is_empty() {
            let mut messages = senders.iter().map(|sender| (sender.as_str(), 1));
            self.count_at(self.log_time(), Meter::Messages, &mut messages);
            self.count_active(senders);
        }
    }

    /// Counts users as active today.
    pub fn count_active(&self, users: &[UserId]) {
        let day = day_of(self.log_time());
        let mut usage = self.0.usage.lock();
        users.iter().for_each(|user| usage.note_active(day, user));
    }

    /// Takes the counts for a report.
    #[must_use]
    pub fn take_usage(&self) -> Tally {
        std::mem::take(&mut self.0.usage.lock().tally)
    }

    /// Refuses something new if the meters of the owner of `name` have reached a limit.
    ///
    /// # Errors
    /// They have.
    pub fn check_meter(&self, name: &str, limit: Limit) -> Result<(), NodeError> {
        claimant(name).map_or(Ok(()), |application| self.check_meter_of(application, limit))
    }

    /// As [`Self::check_meter`], by the name of the application itself.
    ///
    /// # Errors
    /// The limit is reached.
    pub fn check_meter_of(&self, application: &str, limit: Limit) -> Result<(), NodeError> {
        let state = self.state();
        let Some(owner) = state.applications.get(application) else { return Ok(()) };
        owner.check_meter(limit, self.log_time()).map_err(limit_refusal)
    }

    fn count_at(&self, time: LogTime, meter: Meter, uses: &mut dyn Iterator<Item = (&str, u64)>) {
        let state = self.state();
        let minutes = &mut self.0.usage.lock().tally.minutes;
        for (name, amount) in uses {
            if amount > 0 && has_room(minutes.len()) {
                let owner = state.applications.owner_name(name).cloned();
                minutes.entry((time.0 / MINUTE_MS, owner)).or_default().record(meter, amount);
            }
        }
    }
}

/// Counts a refusal by an application's limit, and returns its error.
#[must_use]
pub fn limit_refusal(reached: LimitReached) -> NodeError {
    count_limit_refusal();
    reached.into()
}

/// Counts a refusal by an application's limit that the log has decided.
pub fn count_limit_refusal() {
    metrics::counter!("stoa_application_refusals_total").increment(1);
}

fn has_room(entries: usize) -> bool {
    if entries >= ENTRIES_MAX {
        metrics::counter!("stoa_usage_dropped_total").increment(1);
    }
    entries < ENTRIES_MAX
}
