//! What operators see: counts, alarms, and the latest requests.

use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

use platform_runtime::conditions::{Condition, MINUTE};
use proto::time::LogTime;
use serde::{Deserialize, Serialize};
use state_chat::push::{Kind, TargetId};

use super::shown::make_room;
use crate::{
    providers::{Outcome, Report},
    push::{compose::ComposedPush, counters},
};

/// Most accepted requests that are kept, and most others.
const RECORDS_MAX: usize = 100;
/// Most alarms.
const ALARMS_MAX: usize = 64;
/// An alarm ends when its service accepts a push, or has refused none for so long.
const ALARM_KEPT: Duration = Duration::from_hours(2);

const REFUSED: Condition = Condition::new(
    "pushRefused",
    "Renew the credentials. The console's Push page has the details.",
    "/docs/chat/push.html#if-it-does-not-work",
);
const FAILING: Condition = Condition::new(
    "pushFailing",
    "Check the way to the service. The console's Push page has the details.",
    "/docs/chat/push.html#if-it-does-not-work",
)
.after(MINUTE);

/// One request to a push service.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Record {
    pub(crate) at: LogTime,
    pub(crate) id: TargetId,
    pub(crate) kind: Kind,
    /// Masked.
    pub(crate) address: String,
    pub(crate) event: String,
    /// One of [`Outcome::NAMES`].
    pub(crate) outcome: String,
    pub(crate) status: Option<u16>,
    pub(crate) cause: String,
}

/// A service that refuses the cluster's credentials.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Alarm {
    pub(crate) cause: String,
    pub(crate) since: LogTime,
    last_at: LogTime,
}

/// The requests of one lease.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Journal {
    /// By kind and outcome.
    pub(crate) counts: BTreeMap<(Kind, String), u64>,
    /// By kind and host.
    pub(crate) alarms: BTreeMap<(Kind, String), Alarm>,
    /// Newest first.
    pub(crate) accepted: VecDeque<Record>,
    /// Likewise.
    pub(crate) failed: VecDeque<Record>,
}

impl Record {
    pub(crate) fn new(push: &ComposedPush, event: &str, report: &Report, at: LogTime) -> Self {
        Self {
            at,
            id: push.id.clone(),
            kind: push.kind,
            address: push.target.hint(),
            event: event.to_owned(),
            outcome: report.outcome.name().to_owned(),
            status: report.status,
            cause: report.reason.clone(),
        }
    }
}

fn set_conditions(kind: Kind, Report { outcome, service, reason, .. }: &Report) {
    let name = format!("{} at {service}", kind.name());
    match outcome {
        Outcome::Accepted => {
            REFUSED.clear(&name);
            FAILING.clear(&name);
        }
        Outcome::Alarm { .. } => REFUSED.occurred(
            &name,
            format_args!("The push service {name} refuses the cluster's credentials: {reason}"),
        ),
        Outcome::Later { .. } => {
            FAILING
                .occurred(&name, format_args!("The push service {name} keeps failing: {reason}"));
        }
        Outcome::Gone { .. } | Outcome::Rejected | Outcome::Skipped => {}
    }
}

impl Journal {
    pub(super) fn add(&mut self, record: Record, report: &Report) {
        counters::requests(record.kind, report.outcome.name()).increment(1);
        *self.counts.entry((record.kind, record.outcome.clone())).or_default() += 1;
        set_conditions(record.kind, report);
        let service = (record.kind, report.service.clone());
        let records = if report.outcome == Outcome::Accepted {
            self.alarms.remove(&service);
            &mut self.accepted
        } else {
            if matches!(report.outcome, Outcome::Alarm { .. }) {
                self.raise(service, &record);
            }
            &mut self.failed
        };
        records.push_front(record);
        records.truncate(RECORDS_MAX);
    }

    pub(super) fn expire_alarms(&mut self, now: LogTime) {
        self.alarms.retain(|_, alarm| now.since(alarm.last_at) < ALARM_KEPT);
    }

    fn raise(&mut self, service: (Kind, String), Record { at, cause, .. }: &Record) {
        make_room(&mut self.alarms, ALARMS_MAX, |alarm| alarm.last_at);
        let since = self.alarms.get(&service).map(|alarm| alarm.since);
        if since.is_none() {
            let (kind, host) = (service.0.name(), &service.1);
            // Finding: pushRefused.
            tracing::warn!(kind, host, cause, "a push service refuses this cluster's credentials");
        }
        let since = since.unwrap_or(*at);
        self.alarms.insert(service, Alarm { cause: cause.clone(), since, last_at: *at });
    }
}
