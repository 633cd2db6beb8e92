//! The order in which the queues of one receiver are served: round robin, with back-off for those
//! that fail. It holds only queues with entries, which the outbox bounds.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    time::Duration,
};

use proto::backoff::Backoff;
use tokio::time::Instant;

/// Most requests under way to one receiver.
const TURNS_MAX: usize = 64;
/// Most of them that are retries, so that queues that hang leave space for others.
const RETRIES_MAX: usize = TURNS_MAX / 2;
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(250), Duration::from_secs(5));
/// A receiver that is down gets one retry in this time, however many queues wait.
const FAILED_RETRY_EVERY: Duration = Duration::from_millis(10);

/// The right to send the first entries of a queue.
#[derive(Debug)]
pub struct Turn<Q> {
    pub queue: Q,
    /// How many turns in a row failed before it.
    pub failures: u32,
}

/// How a turn ended.
#[derive(Clone, Copy, Debug)]
pub enum TurnEnd {
    /// The queue had no entry.
    Empty,
    /// Entries were answered, and there may be more.
    Answered,
    /// The queue backs off.
    Failed,
}

/// The turns of the queues `Q`: rooms, or conversations.
#[derive(Debug)]
pub(crate) struct Schedule<Q> {
    /// Every queue that waits or has its turn, and whether it was woken since its last turn began.
    queues: BTreeMap<Q, bool>,
    ready: VecDeque<Q>,
    /// The end of the back-off, the queue, and its failures.
    backing_off: BTreeSet<(Instant, Q, u32)>,
    no_retry_before: Instant,
    turns: usize,
    retries: usize,
}

impl<Q: Clone + Ord> Schedule<Q> {
    /// A schedule without queues.
    pub(crate) const fn new(now: Instant) -> Self {
        Self {
            queues: BTreeMap::new(),
            ready: VecDeque::new(),
            backing_off: BTreeSet::new(),
            no_retry_before: now,
            turns: 0,
            retries: 0,
        }
    }

    /// Notes that a queue has entries.
    pub(crate) fn wake(&mut self, queue: Q) {
        if self.queues.insert(queue.clone(), true).is_none() {
            self.ready.push_back(queue);
        }
    }

    /// When the next retry may begin, unless it waits for the end of a turn.
    pub(crate) fn retry_at(&self) -> Option<Instant> {
        let has_space = self.turns < TURNS_MAX && self.retries < RETRIES_MAX;
        self.backing_off.first().filter(|_| has_space).map(|(at, ..)| self.no_retry_before.max(*at))
    }

    /// A turn that may begin now.
    pub(crate) fn begin(&mut self, now: Instant) -> Option<Turn<Q>> {
        let turn = if self.retry_at().is_some_and(|at| at <= now) {
            let (_, queue, failures) = self.backing_off.pop_first()?;
            self.retries += 1;
            Turn { queue, failures }
        } else if self.turns < TURNS_MAX {
            Turn { queue: self.ready.pop_front()?, failures: 0 }
        } else {
            return None;
        };
        self.turns += 1;
        self.queues.insert(turn.queue.clone(), false);
        Some(turn)
    }

    /// Ends a turn.
    pub(crate) fn end(&mut self, Turn { queue, failures }: Turn<Q>, end: TurnEnd, now: Instant) {
        self.turns -= 1;
        self.retries -= usize::from(failures > 0);
        match end {
            TurnEnd::Empty if self.queues.get(&queue) == Some(&false) => {
                _ = self.queues.remove(&queue);
            }
            TurnEnd::Empty | TurnEnd::Answered => self.ready.push_back(queue),
            TurnEnd::Failed => {
                if failures > 0 {
                    self.no_retry_before = self.no_retry_before.max(now) + FAILED_RETRY_EVERY;
                }
                let at = now + BACKOFF.delay(failures);
                self.backing_off.insert((at, queue, failures.saturating_add(1)));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_room_that_is_woken_in_its_turn_gets_another_after_it() {
        let now = Instant::now();
        let mut schedule = Schedule::new(now);
        schedule.wake("a");
        let turn = schedule.begin(now).unwrap();
        schedule.wake("a");
        assert!(schedule.begin(now).is_none());
        schedule.end(turn, TurnEnd::Empty, now);
        let turn = schedule.begin(now).unwrap();
        schedule.end(turn, TurnEnd::Empty, now);
        assert!(schedule.queues.is_empty() && schedule.begin(now).is_none());
    }

    #[test]
    fn the_pause_doubles_up_to_its_limit() {
        let mut now = Instant::now();
        let mut schedule = Schedule::new(now);
        schedule.wake("a");
        for pause_ms in [250, 500, 1_000, 2_000, 4_000, 5_000, 5_000] {
            let turn = schedule.begin(now).unwrap();
            schedule.end(turn, TurnEnd::Failed, now);
            now += Duration::from_millis(pause_ms);
            assert_eq!(schedule.retry_at(), Some(now));
        }
    }

    #[test]
    fn retries_are_paced_and_leave_space_for_other_rooms() {
        let mut now = Instant::now();
        let mut schedule = Schedule::new(now);
        (0..1_000).for_each(|room| schedule.wake(format!("{room}")));
        while let Some(turn) = schedule.begin(now) {
            schedule.end(turn, TurnEnd::Failed, now);
        }
        now += BACKOFF.delay(0);
        (0..1_000).for_each(|room| schedule.wake(format!("healthy {room}")));
        let (retries, others): (Vec<_>, Vec<_>) =
            std::iter::from_fn(|| schedule.begin(now)).partition(|turn| turn.failures > 0);
        assert_eq!((retries.len(), others.len()), (32, 32));
        retries.into_iter().for_each(|turn| schedule.end(turn, TurnEnd::Failed, now));
        assert_eq!(schedule.retry_at(), Some(now + FAILED_RETRY_EVERY * 32));
    }
}
