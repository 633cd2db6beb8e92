//! When work is done, and up to which time all of it is.

use std::{collections::BTreeMap, time::Duration};

use proto::{
    im::{ConversationId, UserId},
    time::LogTime,
};

use super::timetable::Timetable;
use crate::push::{
    counters::{self, Skip},
    model::{PushTask, PushWork, earlier},
};

/// Most waiting tasks. Further ones are left to a recovery.
pub(crate) const WAITING_MAX: usize = 100_000;
/// Most users who wait for the end of their quiet hours. Further ones get no summary.
const SUMMARIES_MAX: usize = 500_000;
/// Most users who wait for the end of a mute. The badges of further ones rise with their next push.
const MUTE_ENDS_MAX: usize = 500_000;
/// How long an overflow waits for its recovery, which reads every conversation's head.
const RECOVERY_AFTER: Duration = Duration::from_secs(10);
/// The pause between two rounds of a group, for each of its members.
const PAUSE_PER_MEMBER: Duration = Duration::from_millis(1);

/// The work that waits, and the batches under way.
#[derive(Debug, Default)]
pub(super) struct Schedule {
    tasks: Timetable,
    summaries: Timetable,
    mute_ends: Timetable,
    /// The rounds and reviews of large groups, and the end of their pause.
    pauses: BTreeMap<PushWork, LogTime>,
    /// By batch: the time from which on it is not settled.
    running: BTreeMap<u64, LogTime>,
}

impl Schedule {
    pub(super) fn len(&self) -> usize {
        self.tasks.len()
    }

    pub(super) fn add(&mut self, task: PushTask, due: LogTime) {
        let (since, is_lost) = (task.since, must_settle(&task.work));
        let due = self.pauses.get(&task.work).map_or(due, |end| due.max(*end));
        // Reviews are many and can be missed, so they leave room for news.
        let is_review = matches!(task.work, PushWork::Review(_) | PushWork::MemberReview(..));
        let limit = if is_review { WAITING_MAX / 2 } else { WAITING_MAX };
        if !self.tasks.add(task, due, limit) {
            counters::overflows().increment(1);
            if is_lost {
                self.recover(since, due + RECOVERY_AFTER);
            }
        }
    }

    pub(super) fn recover(&mut self, since: LogTime, due: LogTime) {
        self.tasks.add(PushTask { work: PushWork::Recovery, since }, due, usize::MAX);
    }

    pub(super) fn add_summary(&mut self, task: PushTask, due: LogTime) {
        if !self.summaries.add(task, due, SUMMARIES_MAX) {
            Skip::Overflow.count(1);
        }
    }

    pub(super) fn add_mute_end(&mut self, user: UserId, due: LogTime) {
        let task = PushTask { work: PushWork::MuteEnd(user), since: due };
        if !self.mute_ends.add(task, due, MUTE_ENDS_MAX) {
            Skip::Overflow.count(1);
        }
    }

    pub(super) fn cancel(&mut self, work: &PushWork) {
        self.tasks.remove(work);
    }

    /// Has a waiting summary look at its user's quiet hours again.
    pub(super) fn hasten_summary(&mut self, user: UserId, now: LogTime) {
        self.summaries.reschedule(&PushWork::Summary(user), now);
    }

    /// Puts off a group's next round or review, so that they cost the same whatever is written.
    pub(super) fn pause(&mut self, work: PushWork, members: u32, now: LogTime) {
        let end = now + PAUSE_PER_MEMBER * members;
        if self.tasks.due(&work).is_some_and(|due| due < end) {
            self.tasks.reschedule(&work, end);
        }
        self.pauses.retain(|_, end| *end > now);
        self.pauses.insert(work, end);
    }

    pub(super) fn is_paused(&self, group: &ConversationId, at: LogTime) -> bool {
        self.pauses.get(&PushWork::Round(group.clone())).is_some_and(|end| *end > at)
    }

    /// Takes at most `limit` due tasks for a batch.
    pub(super) fn take(&mut self, batch: u64, limit: usize, now: LogTime) -> Vec<PushTask> {
        let summaries_from = self.summaries_from();
        let timetables = [&mut self.tasks, &mut self.summaries, &mut self.mute_ends];
        let due = timetables.into_iter().flat_map(|one| std::iter::from_fn(move || one.pop(now)));
        let tasks: Vec<PushTask> = due.take(limit).collect();
        let unsettled = tasks.iter().filter_map(|task| match task.work {
            PushWork::Summary(_) => summaries_from,
            _ => must_settle(&task.work).then_some(task.since),
        });
        self.running.extend(unsettled.min().map(|since| (batch, since)));
        tasks
    }

    pub(super) fn finish(&mut self, batch: u64) {
        self.running.remove(&batch);
    }

    /// The time from which the next holder would have to search to find all unfinished work.
    pub(super) fn unsettled_from(&self) -> Option<LogTime> {
        let waiting = [self.tasks.earliest(must_settle), self.summaries_from()];
        waiting.into_iter().flatten().chain(self.running.values().copied()).min()
    }

    /// A recovery finds a summary if it starts within the quiet hours.
    fn summaries_from(&self) -> Option<LogTime> {
        self.summaries.first_due().map(|due| earlier(due, Duration::from_millis(1)))
    }
}

/// Whether the next holder must do it if this one does not. The rest depends on this one's memory,
/// or has rows of its own.
const fn must_settle(work: &PushWork) -> bool {
    matches!(
        work,
        PushWork::Round(_)
            | PushWork::Member(..)
            | PushWork::FriendRequest { .. }
            | PushWork::Recovery
    )
}
