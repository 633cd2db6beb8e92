//! What the holder of the lease knows and decides. It has no clock or I/O.
//!
//! Events become waiting work, and due work becomes a [`Batch`] for the planner. Of its candidates
//! the holder admits those that devices do not show yet, leaves out connected devices, and turns
//! each answer into a retry, a failure or nothing. All of it reaches the log as settlements.
//!
//! Codemap: `events` and `schedule` before planning, `deliveries` and `reviews` after it; `shown`
//! and `badges` what devices show; `retries`; `breakers` services that are down; `journal` the
//! operator's view.

mod badges;
mod breakers;
mod deliveries;
mod events;
mod journal;
mod retries;
mod reviews;
mod schedule;
mod shown;
mod timetable;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use parking_lot::Mutex;
use proto::{
    im::{ConversationId, UserId},
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_chat::push::{ClaimedPage, Failure, Retry, SETTLED_ROWS_MAX, Settlement, TargetId};

#[cfg(test)]
pub(crate) use self::schedule::WAITING_MAX;
use self::{
    badges::Badges, breakers::Breakers, retries::Retries, schedule::Schedule, shown::Shown,
};
pub(crate) use self::{
    deliveries::{Delivery, claimed_pages},
    journal::{Journal, Record},
};
use crate::push::{
    config::Policy,
    counters,
    model::{PushTask, PushWork, earlier},
    unread::UnreadCounts,
};

/// Most tasks of a batch.
const BATCH_TASKS_MAX: usize = 500;
/// The pause between two settlements after pushes.
const SETTLE_EVERY: Duration = Duration::from_secs(1);
/// The pause while messages needed no pushes.
const SETTLE_IDLY_EVERY: Duration = Duration::from_secs(10);
/// The calls or tests that one user may send to another in a minute.
const RINGS_PER_MINUTE: u32 = 10;
/// Most pairs of users whose calls are counted.
const RINGS_MAX: usize = 50_000;

/// Tasks that are planned and sent together.
#[derive(Debug)]
pub(crate) struct Batch {
    number: u64,
    pub(crate) tasks: Vec<PushTask>,
}

/// The holder's part of the cluster's status.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Status {
    pub(crate) journal: Journal,
    pub(crate) rounds_waiting: usize,
    pub(crate) retries_waiting: usize,
}

/// The memory of one lease.
#[derive(Debug)]
pub(crate) struct Holder {
    pub(crate) policy: Policy,
    schedule: Schedule,
    shown: Shown,
    badges: Badges,
    /// It has its own lock, which is held while rows are read.
    pub(crate) unread: Arc<Mutex<UnreadCounts>>,
    retries: Retries,
    breakers: Breakers,
    journal: Journal,
    /// What earlier holders claimed and did not settle.
    doubtful: BTreeMap<ConversationId, Vec<ClaimedPage>>,
    /// By caller and callee: when their minute began, and the calls in it.
    rings: BTreeMap<(UserId, UserId), (LogTime, u32)>,
    batches: u64,
    /// When it took over, unless it is the cluster's first holder.
    pub(crate) succeeded_at: Option<LogTime>,
    /// Events up to this time have been handled.
    seen: LogTime,
    /// The `before` of the last settlement, and when that was made.
    settled: LogTime,
    settled_at: LogTime,
    /// Whether requests were made since.
    has_sent: bool,
    failures: Vec<Failure>,
    environments: Vec<(TargetId, bool)>,
}

impl Holder {
    /// Takes over at the log's time `now`, and begins with a recovery.
    pub(crate) fn new(
        policy: Policy,
        settled: LogTime,
        claims: Vec<ClaimedPage>,
        now: LogTime,
    ) -> Self {
        let mut doubtful = BTreeMap::<_, Vec<_>>::new();
        for page in claims {
            doubtful.entry(page.conversation.clone()).or_default().push(page);
        }
        let mut holder = Self {
            policy,
            schedule: Schedule::default(),
            shown: Shown::default(),
            badges: Badges::default(),
            unread: Arc::default(),
            retries: Retries::default(),
            breakers: Breakers::default(),
            journal: Journal::default(),
            doubtful,
            rings: BTreeMap::new(),
            batches: 0,
            succeeded_at: None,
            seen: now,
            settled,
            settled_at: now,
            has_sent: false,
            failures: Vec::new(),
            environments: Vec::new(),
        };
        holder.recover(now);
        holder
    }

    pub(crate) fn restore_retries(&mut self, retries: Vec<Retry>) {
        retries.into_iter().for_each(|retry| self.retries.restore(retry));
    }

    /// Searches the rows for all that is not settled, because events were missed.
    pub(crate) fn recover(&mut self, now: LogTime) {
        self.unread.lock().clear();
        self.schedule.recover(self.settled.max(earlier(now, self.policy.ttl)), now);
    }

    /// Notes that all events up to a time of the log have been handled.
    pub(crate) fn advance(&mut self, to: LogTime) {
        self.seen = self.seen.max(to);
    }

    /// Tries every failed target at once, since the configuration may have been mended.
    pub(crate) fn retry_all(&mut self, now: LogTime) {
        self.breakers = Breakers::default();
        self.retries.hasten_all(now);
    }

    /// The next batch of due work. [`Self::finish`] must follow.
    pub(crate) fn poll_batch(&mut self, now: LogTime) -> Option<Batch> {
        self.batches += 1;
        let mut tasks = self.schedule.take(self.batches, BATCH_TASKS_MAX, now);
        let room = BATCH_TASKS_MAX - tasks.len();
        tasks.extend(std::iter::from_fn(|| self.retries.pop(now)).take(room));
        (!tasks.is_empty()).then_some(Batch { number: self.batches, tasks })
    }

    /// All pushes of a batch have their answer.
    pub(crate) fn finish(&mut self, batch: &Batch) {
        self.schedule.finish(batch.number);
        for task in &batch.tasks {
            if let PushWork::Retry(id) = &task.work {
                self.retries.finish(id);
            }
        }
    }

    /// What to write to the log, if it is time to.
    pub(crate) fn poll_settlement(&mut self, now: LogTime) -> Option<Settlement> {
        let is_urgent = self.has_sent || self.has_rows_to_settle();
        let pause = if is_urgent { SETTLE_EVERY } else { SETTLE_IDLY_EVERY };
        if now.since(self.settled_at) < pause {
            return None;
        }
        let settlement = self.settlement()?;
        if !self.has_rows_to_settle() {
            self.settled_at = now;
        }
        Some(settlement)
    }

    /// What is to be written to the log, or the first part of it.
    pub(crate) fn settlement(&mut self) -> Option<Settlement> {
        let handled = self.seen + Duration::from_millis(1);
        let before = self.schedule.unsettled_from().map_or(handled, |from| from.min(handled));
        if before <= self.settled && !self.has_rows_to_settle() {
            return None;
        }
        let mut settlement = Settlement {
            failures: first_rows(&mut self.failures),
            environments: first_rows(&mut self.environments),
            ..Settlement::default()
        };
        self.retries.settle(&mut settlement);
        // A push that failed is settled only with the row of its retry.
        if !self.retries.has_changes() {
            self.settled = self.settled.max(before);
            self.has_sent &= before < handled;
        }
        Some(Settlement { before: self.settled, ..settlement })
    }

    /// Counts a call or a test. Returns how long to wait if there were too many.
    pub(crate) fn count_ring(
        &mut self,
        from: &UserId,
        to: &UserId,
        now: LogTime,
    ) -> Option<Duration> {
        shown::make_room(&mut self.rings, RINGS_MAX, |(since, _)| *since);
        let (since, count) = self.rings.entry((from.clone(), to.clone())).or_default();
        if *since + Duration::from_mins(1) <= now {
            (*since, *count) = (now, 0);
        }
        *count = count.saturating_add(1);
        (*count > RINGS_PER_MINUTE).then(|| (*since + Duration::from_mins(1)).since(now))
    }

    pub(crate) fn status(&self) -> Status {
        let (rounds_waiting, retries_waiting) = (self.schedule.len(), self.retries.len());
        Status { journal: self.journal.clone(), rounds_waiting, retries_waiting }
    }

    pub(crate) fn update_gauges(&mut self, now: LogTime) {
        self.journal.expire_alarms(now);
        counters::set_gauges(self.schedule.len(), self.journal.alarms.len());
    }

    fn has_rows_to_settle(&self) -> bool {
        self.retries.has_changes() || !self.failures.is_empty() || !self.environments.is_empty()
    }
}

fn first_rows<T>(rows: &mut Vec<T>) -> Vec<T> {
    rows.drain(..rows.len().min(SETTLED_ROWS_MAX)).collect()
}
