//! Targets whose service failed. Each waits once, whatever it misses meanwhile.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use proto::time::LogTime;
use state_chat::push::{Retry, SETTLED_ROWS_MAX, Settlement, TargetId};

use super::timetable::Timetable;
use crate::push::{
    counters::Skip,
    model::{PushTask, PushWork, earlier},
};

/// Most targets that wait. Pushes to further ones are given up.
const RETRIES_MAX: usize = 200_000;

#[derive(Clone, Copy, Debug)]
struct Entry {
    since: LogTime,
    not_before: LogTime,
    failures: u32,
}

/// The retries, and which of their rows are out of date.
#[derive(Debug, Default)]
pub(super) struct Retries {
    entries: BTreeMap<TargetId, Entry>,
    /// An entry that is not here is being retried.
    timetable: Timetable,
    changed: BTreeSet<TargetId>,
}

impl Retries {
    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(super) fn restore(&mut self, Retry { id, since, not_before }: Retry) {
        self.entries.insert(id.clone(), Entry { since, not_before, failures: 0 });
        self.timetable.add(PushTask { work: PushWork::Retry(id), since }, not_before, usize::MAX);
    }

    pub(super) fn is_waiting(&self, id: &TargetId) -> bool {
        !self.entries.is_empty() && self.timetable.due(&PushWork::Retry(id.clone())).is_some()
    }

    /// Counts a failed request of a target, and returns how many there were in a row.
    pub(super) fn count_failure(&mut self, id: &TargetId) -> u32 {
        self.entries.get_mut(id).map_or(1, |entry| {
            entry.failures = entry.failures.saturating_add(1);
            entry.failures
        })
    }

    /// Has a target catch up on what came from `since` on, at `due` unless it waits longer already.
    /// `is_demanded` says that its service named that time, which then binds the next holder too.
    pub(super) fn add(&mut self, id: &TargetId, since: LogTime, due: LogTime, is_demanded: bool) {
        let old = self.entries.get(id).copied();
        if old.is_none() && self.entries.len() >= RETRIES_MAX {
            return Skip::Overflow.count(1);
        }
        let mut entry = old.unwrap_or(Entry { since, not_before: LogTime(0), failures: 1 });
        entry.since = entry.since.min(since);
        entry.not_before = if is_demanded { due } else { entry.not_before };
        if old.is_none_or(|old| old.since != entry.since) || is_demanded {
            self.changed.insert(id.clone());
        }
        self.entries.insert(id.clone(), entry);
        let work = PushWork::Retry(id.clone());
        let due = self.timetable.due(&work).map_or(due, |known| known.max(due));
        self.timetable.add(PushTask { work: work.clone(), since }, due, usize::MAX);
        self.timetable.reschedule(&work, due);
    }

    /// Gives up the older half of what a target has missed for `ttl`. Returns whether it did.
    pub(super) fn expire(&mut self, id: &TargetId, ttl: Duration, now: LogTime) -> bool {
        let expired = self.entries.get_mut(id).filter(|entry| entry.since + ttl <= now);
        let Some(entry) = expired else { return false };
        entry.since = earlier(now, ttl / 2);
        self.changed.insert(id.clone());
        true
    }

    pub(super) fn hasten(&mut self, id: TargetId, now: LogTime) {
        self.timetable.reschedule(&PushWork::Retry(id), now);
    }

    pub(super) fn hasten_all(&mut self, now: LogTime) {
        for id in self.entries.keys() {
            self.timetable.reschedule(&PushWork::Retry(id.clone()), now);
        }
    }

    /// Takes a retry that is due.
    pub(super) fn pop(&mut self, now: LogTime) -> Option<PushTask> {
        let work = self.timetable.pop(now)?.work;
        let PushWork::Retry(id) = &work else { return None };
        let since = self.entries.get(id)?.since;
        Some(PushTask { work, since })
    }

    /// Ends a retry, unless it failed again.
    pub(super) fn finish(&mut self, id: &TargetId) {
        if !self.is_waiting(id) && self.entries.remove(id).is_some() {
            self.changed.insert(id.clone());
        }
    }

    pub(super) fn has_changes(&self) -> bool {
        !self.changed.is_empty()
    }

    /// Moves as many changes into a settlement as it takes.
    pub(super) fn settle(&mut self, settlement: &mut Settlement) {
        for id in std::iter::from_fn(|| self.changed.pop_first()).take(SETTLED_ROWS_MAX) {
            match self.entries.get(&id) {
                Some(&Entry { since, not_before, .. }) => {
                    settlement.retries.push(Retry { id, since, not_before });
                }
                None => settlement.recovered.push(id),
            }
        }
    }
}
