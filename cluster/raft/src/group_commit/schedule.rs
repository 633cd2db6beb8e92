//! How long a group of batches waits for those of other proposers. Pure.
//!
//! Only a large group waits, and only for proposers that are *busy*: voters whose batch was large a
//! moment ago, and who will therefore send the next one soon.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use tokio::time::Instant;

use crate::pacing::BATCH_COMMANDS_MAX;

/// Batches in a group: as many as one message of replication carries.
pub(super) const GROUP_BATCHES_MAX: usize = 64;
/// A batch or a group is large from so many commands on. From this size on all proposers pause
/// equally long, which keeps them in step.
const LARGE_COMMANDS: usize = 16;
/// A proposer counts as busy for this long after a large batch.
const BUSY_FOR: Duration = Duration::from_millis(100);
/// A group waits this long for each of its commands..
const WAIT_EACH: Duration = Duration::from_micros(100);
/// ..and never longer than this.
const WAIT_MAX: Duration = Duration::from_millis(10);

/// What is remembered from one group to the next.
#[derive(Default)]
pub(super) struct GroupSchedule {
    /// The busy proposers by their node ids, each with the time of its last large batch.
    busy: BTreeMap<u16, Instant>,
}

impl GroupSchedule {
    /// Opens a group, whose first batch has just arrived.
    pub(super) fn open(&mut self, now: Instant) -> OpenGroup<'_> {
        self.busy.retain(|_, at| now < *at + BUSY_FOR);
        OpenGroup { busy: &mut self.busy, opened_at: now, commands: 0, arrived: BTreeSet::new() }
    }
}

/// A group that still takes batches.
pub(super) struct OpenGroup<'a> {
    busy: &'a mut BTreeMap<u16, Instant>,
    opened_at: Instant,
    commands: usize,
    /// The proposers of whom no further batch is expected.
    arrived: BTreeSet<u16>,
}

impl OpenGroup<'_> {
    /// Notes a voter's batch of so many commands.
    pub(super) fn add(&mut self, now: Instant, proposer: u16, commands: usize) {
        self.commands = self.commands.saturating_add(commands);
        if commands >= LARGE_COMMANDS {
            self.busy.insert(proposer, now);
        }

        // What did not fit into a full batch follows at once.
        if commands < BATCH_COMMANDS_MAX {
            self.arrived.insert(proposer);
        }
    }

    /// Notes a learner's batch. A learner is never waited for: a distant one does not fall into
    /// step with the voters, so most of their groups would wait in vain.
    pub(super) const fn add_from_learner(&mut self, commands: usize) {
        self.commands = self.commands.saturating_add(commands);
    }

    /// Until when to wait for another batch; `None` if the group is to be written now.
    pub(super) fn waits_until(&self) -> Option<Instant> {
        let is_complete = self.busy.keys().all(|proposer| self.arrived.contains(proposer));
        if is_complete || self.busy.len() < 2 || self.commands < LARGE_COMMANDS {
            return None;
        }

        let commands = u32::try_from(self.commands).unwrap_or(u32::MAX);
        Some(self.opened_at + WAIT_EACH.saturating_mul(commands).min(WAIT_MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::{BATCH_COMMANDS_MAX, BUSY_FOR, Duration, GroupSchedule, Instant, WAIT_MAX};

    /// A schedule to which these proposers have just sent large batches.
    fn with_busy(proposers: &[u16]) -> (GroupSchedule, Instant) {
        let now = crate::clock::instant();
        let mut schedule = GroupSchedule::default();
        for proposer in proposers {
            schedule.open(now).add(now, *proposer, 30);
        }
        (schedule, now)
    }

    #[test]
    fn a_large_group_waits_by_its_size_until_every_busy_proposer_has_arrived() {
        let (mut schedule, now) = with_busy(&[1, 2, 3]);
        let mut group = schedule.open(now);

        group.add(now, 2, 30);
        assert_eq!(group.waits_until(), Some(now + Duration::from_millis(3)));
        group.add(now + Duration::from_millis(2), 1, 200);
        assert_eq!(group.waits_until(), Some(now + WAIT_MAX));
        group.add(now + Duration::from_millis(4), 3, 1);
        assert_eq!(group.waits_until(), None);
    }

    #[test]
    fn a_small_group_never_waits_and_nobody_waits_for_a_quiet_proposer() {
        let (mut schedule, now) = with_busy(&[1, 2]);
        let mut group = schedule.open(now);
        group.add(now, 3, 15);
        assert_eq!(group.waits_until(), None);

        let mut group = schedule.open(now);
        group.add(now, 1, 30);
        group.add(now, 2, 30);
        assert_eq!(group.waits_until(), None);
    }

    #[test]
    fn a_learner_waits_for_the_busy_voters_but_they_do_not_wait_for_it() {
        let (mut schedule, now) = with_busy(&[1, 2]);
        let mut group = schedule.open(now);
        group.add_from_learner(200);
        assert_eq!(group.waits_until(), Some(now + WAIT_MAX));

        let mut group = schedule.open(now);
        group.add(now, 1, 30);
        group.add(now, 2, 30);
        assert_eq!(group.waits_until(), None);
    }

    #[test]
    fn a_proposer_that_has_stopped_is_soon_no_longer_waited_for() {
        let (mut schedule, began) = with_busy(&[1, 2]);
        for (now, waits) in [(began + BUSY_FOR / 2, true), (began + BUSY_FOR, false)] {
            let mut group = schedule.open(now);
            group.add(now, 1, 30);
            assert_eq!(group.waits_until().is_some(), waits);
        }
    }

    #[test]
    fn the_rest_of_a_full_batch_is_awaited_unless_its_proposer_is_the_only_busy_one() {
        let (mut schedule, now) = with_busy(&[1, 2]);
        let mut group = schedule.open(now);
        group.add(now, 1, 30);
        group.add(now, 2, BATCH_COMMANDS_MAX);
        assert!(group.waits_until().is_some());
        group.add(now, 2, 5);
        assert_eq!(group.waits_until(), None);

        let (mut schedule, now) = with_busy(&[1]);
        let mut group = schedule.open(now);
        group.add(now, 1, BATCH_COMMANDS_MAX);
        assert_eq!(group.waits_until(), None);
    }
}
