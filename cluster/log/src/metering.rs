//! What this node has counted and not yet reported, and the permits that it asks for.

use std::{collections::BTreeSet, ops::Range};

use platform_runtime::conditions::Condition;
use proto::{
    application::{ApplicationRefusal, Limit, LimitReached, claimant},
    error::NodeError,
    id::ApplicationName,
    im::UserId,
    time::LogTime,
};
use state_machine::{
    application_limits::{Demand, Permit},
    application_table::ApplicationTable,
    dates::day_of,
    usage::{MINUTE_MS, Tally},
    usage_table::Meter,
};

use crate::LogClient;

/// Most entries of either kind that wait for a leader, and most users who are remembered as
/// reported.
const ENTRIES_MAX: usize = 200_000;

/// A warning, and never critical: the cluster does what its operator has asked for, and yet only
/// the operator can have the customer served again.
const APPLICATION_LIMITED: Condition = Condition::new(
    "applicationLimited",
    "Raise the limit, or tell the application's owner.",
    "/docs/operating/applications.html#set-quotas-for-a-tenant",
)
.brief();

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

    /// Holds a demand against the application that owns `name`, and counts a refusal.
    ///
    /// # Errors
    /// The application is shut out, or has reached a limit.
    pub fn permit(&self, name: &str, demand: Demand<'_>) -> Result<Permit, NodeError> {
        self.state().permit(name, demand, self.log_time()).map_err(counted_refusal)
    }

    /// Refuses a name whose application is suspended or deleted.
    ///
    /// # Errors
    /// `ApplicationSuspended`.
    pub fn require_active(&self, name: &str) -> Result<(), NodeError> {
        if claimant(name).is_some() {
            self.state().applications.active_owner(name)?;
        }
        Ok(())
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

/// Counts a refusal if a limit is its cause, and returns its error.
#[must_use]
pub fn counted_refusal(refusal: ApplicationRefusal) -> NodeError {
    if let ApplicationRefusal::Limit(reached) = &refusal {
        count_limit_refusal(reached);
    }
    refusal.into()
}

/// Counts a refusal by an application's limit, and tells operators who is refused.
pub fn count_limit_refusal(reached: &LimitReached) {
    let LimitReached { application, limit, maximum } = reached;
    let subject = finding_subject(application, *limit);
    let limit = limit.name();
    metrics::counter!("stoa_application_refusals_total").increment(1);
    metrics::counter!(
        "stoa_application_limit_refusals_total",
        "application" => application.to_string(),
        "limit" => limit,
    )
    .increment(1);

    APPLICATION_LIMITED.occurred(
        &subject,
        format_args!("The application {application} was refused at its limit {limit} = {maximum}"),
    );
}

/// Ends the findings about limits that have changed since they refused something.
pub fn forget_limit_refusals(before: &ApplicationTable, after: &ApplicationTable) {
    for application in before.all() {
        let present = after.get(application.name.as_str()).map(|it| &it.terms.limits);
        for (limit, maximum) in &application.terms.limits {
            if present.and_then(|limits| limits.get(limit)) != Some(maximum) {
                APPLICATION_LIMITED.clear(&finding_subject(&application.name, *limit));
            }
        }
    }
}

fn finding_subject(application: &ApplicationName, limit: Limit) -> String {
    format!("{application} {}", limit.name())
}

fn has_room(entries: usize) -> bool {
    if entries >= ENTRIES_MAX {
        metrics::counter!("stoa_usage_dropped_total").increment(1);
    }
    entries < ENTRIES_MAX
}
