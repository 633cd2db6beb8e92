//! Work that waits for its time.

use std::collections::{BTreeMap, BTreeSet};

use proto::time::LogTime;

use crate::push::model::{PushTask, PushWork};

/// Tasks by due time, one for each work.
#[derive(Debug, Default)]
pub(super) struct Timetable {
    /// Each with its due time and its `since`.
    waiting: BTreeMap<PushWork, (LogTime, LogTime)>,
    order: BTreeSet<(LogTime, PushWork)>,
}

impl Timetable {
    pub(super) fn len(&self) -> usize {
        self.waiting.len()
    }

    pub(super) fn due(&self, work: &PushWork) -> Option<LogTime> {
        self.waiting.get(work).map(|(due, _)| *due)
    }

    pub(super) fn first_due(&self) -> Option<LogTime> {
        self.order.first().map(|(due, _)| *due)
    }

    /// The earliest `since` of the work that `counts`.
    pub(super) fn earliest(&self, counts: impl Fn(&PushWork) -> bool) -> Option<LogTime> {
        self.waiting.iter().filter(|(work, _)| counts(work)).map(|(_, (_, since))| *since).min()
    }

    /// Adds a task, or merges it into the waiting one: the earlier times hold. Returns `false` if
    /// `limit` other tasks wait.
    pub(super) fn add(
        &mut self,
        PushTask { work, since }: PushTask,
        due: LogTime,
        limit: usize,
    ) -> bool {
        if let Some((known_due, known_since)) = self.waiting.get_mut(&work) {
            *known_since = since.min(*known_since);
            if due < *known_due {
                self.reschedule(&work, due);
            }
        } else if self.waiting.len() < limit {
            self.order.insert((due, work.clone()));
            self.waiting.insert(work, (due, since));
        } else {
            return false;
        }
        true
    }

    /// Gives waiting work another time.
    pub(super) fn reschedule(&mut self, work: &PushWork, due: LogTime) {
        if let Some((known, _)) = self.waiting.get_mut(work) {
            self.order.remove(&(std::mem::replace(known, due), work.clone()));
            self.order.insert((due, work.clone()));
        }
    }

    pub(super) fn remove(&mut self, work: &PushWork) {
        if let Some((due, _)) = self.waiting.remove(work) {
            self.order.remove(&(due, work.clone()));
        }
    }

    /// Takes the first task, if it is due.
    pub(super) fn pop(&mut self, now: LogTime) -> Option<PushTask> {
        self.first_due().filter(|due| *due <= now)?;
        let (_, work) = self.order.pop_first()?;
        let (_, since) = self.waiting.remove(&work)?;
        Some(PushTask { work, since })
    }
}
