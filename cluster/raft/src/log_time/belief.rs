//! Which clock a node believes. Pure.
//!
//! Log time that is behind catches up by itself, but log time that is ahead has already ended
//! logins and deleted messages. So in doubt the earlier clock wins.
//!
//! ```text
//! clocks heard   believed
//! three or more  their median
//! two            the one that did not jump; after a start, the earlier, unless the log refutes it
//! its own        that, but a jump ahead only once it has lasted
//! ```
//!
//! Clocks are compared by what each says that the time was when this node started. That number
//! stands still for as long as a clock runs evenly. All numbers are milliseconds.

/// Clocks that differ by less agree.
pub(super) const AGREE_MS: u64 = 1_000;
/// A step up to this size is an ordinary correction, and ends nothing much too early.
const STEP_MAX_MS: i64 = 60_000;
/// A node that has nobody to ask follows a jump ahead that has lasted so long. A paused virtual
/// machine looks the same, and must get the right time by itself.
pub(super) const JUMP_HELD_MS: i64 = 30_000;
/// A jump stays a finding for this long.
const JUMP_SHOWN_MS: i64 = 3_600_000;

/// What one poll of the clocks has found.
#[derive(Clone, Debug, Default)]
pub(super) struct Poll {
    /// The time since the node's start, by the clock that never jumps.
    pub(super) running: i64,
    /// How long the machine was suspended since the last poll, which that clock leaves out.
    pub(super) slept: i64,
    pub(super) own: i64,
    /// The other nodes that answered.
    pub(super) others: Vec<i64>,
    /// The clock that the log's latest entry implies. The true time is hardly earlier.
    pub(super) log: i64,
    /// The node may lead without any other.
    pub(super) is_only_voter: bool,
}

/// A jump ahead of a clock that no other could confirm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Jump {
    pub(super) ahead: i64,
    pub(super) outcome: JumpOutcome,
    /// [`Poll::running`] when it was first seen.
    seen_at: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum JumpOutcome {
    Held,
    /// The clock came back in time.
    Ignored,
    Followed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Ground {
    /// Only the node's own clock, although others have a say. It must date no entry.
    Unchecked,
    /// The safer of two clocks that disagree.
    Disputed,
    /// Clocks agreed on it, or there is no other.
    Settled,
}

/// What a node takes for the time.
#[derive(Clone, Copy, Debug)]
pub(super) struct Belief {
    pub(super) clock: i64,
    ground: Ground,
    /// How far the own clock is ahead of the others', if they contradict it.
    pub(super) own_error: Option<i64>,
    pub(super) jump: Option<Jump>,
}

impl Belief {
    pub(super) const fn new(own: i64) -> Self {
        Self { clock: own, ground: Ground::Unchecked, own_error: None, jump: None }
    }

    pub(super) fn is_checked(&self) -> bool {
        self.ground != Ground::Unchecked
    }

    pub(super) fn on_poll(&mut self, poll: &Poll) {
        self.clock = self.clock.saturating_add(poll.slept);
        self.jump = self.jump.filter(|jump| poll.running - jump.seen_at < JUMP_SHOWN_MS);
        if !poll.others.is_empty() {
            self.compare(poll);
        } else if poll.is_only_voter {
            self.follow_own(poll);
        }
        // Otherwise the node is cut off, and no leader for long: what it believed will do.
    }

    fn compare(&mut self, poll: &Poll) {
        let mut all = poll.others.clone();
        all.push(poll.own);
        all.sort_unstable();
        let middle = |index: usize| all.get(index).copied().unwrap_or(poll.own);
        let (early, late) = (middle((all.len() - 1) / 2), middle(all.len() / 2));

        let said = if agree(early, late) || self.ground == Ground::Settled {
            self.ground = Ground::Settled;
            if self.clock.abs_diff(early) <= self.clock.abs_diff(late) { early } else { late }
        } else {
            self.ground = Ground::Disputed;
            let is_refuted = |clock: i64| clock < poll.log.saturating_sub(STEP_MAX_MS);
            if is_refuted(early) && !is_refuted(late) { late } else { early }
        };
        self.own_error = (!agree(said, poll.own)).then(|| poll.own.saturating_sub(said));
        self.clock = if self.own_error.is_some() { said } else { poll.own };
        self.end_hold(JumpOutcome::Ignored);
    }

    /// After a start, a long pause cannot be told from a wrong clock, so the clock is believed.
    fn follow_own(&mut self, poll: &Poll) {
        let is_jump = poll.own.saturating_sub(self.clock.max(poll.log)) > STEP_MAX_MS;
        if is_jump && self.is_checked() {
            let ahead = poll.own.saturating_sub(self.clock);
            let held = self.jump.filter(|jump| jump.outcome == JumpOutcome::Held);
            let seen_at = held.map_or(poll.running, |jump| jump.seen_at);
            self.jump = Some(Jump { ahead, outcome: JumpOutcome::Held, seen_at });
            if poll.running - seen_at < JUMP_HELD_MS {
                return;
            }
            self.end_hold(JumpOutcome::Followed);
        } else if self.clock.saturating_sub(poll.own) > STEP_MAX_MS {
            // The clock was corrected. What remains of its jump shows as log time that is ahead.
            self.jump = None;
        }
        self.end_hold(JumpOutcome::Ignored);
        (self.clock, self.ground, self.own_error) = (poll.own, Ground::Settled, None);
    }

    fn end_hold(&mut self, outcome: JumpOutcome) {
        if let Some(jump) = self.jump.as_mut().filter(|jump| jump.outcome == JumpOutcome::Held) {
            jump.outcome = outcome;
        }
    }
}

const fn agree(one: i64, other: i64) -> bool {
    one.abs_diff(other) <= AGREE_MS
}

#[cfg(test)]
mod tests {
    use proptest::{
        collection::vec,
        prelude::{prop_assert, proptest},
    };

    use super::{Belief, JumpOutcome, Poll};

    const RIGHT: i64 = 1_800_000_000_000;
    const HOUR: i64 = 3_600_000;
    const WEEK: i64 = 168 * HOUR;
    const YEAR: i64 = 52 * WEEK;

    fn with_others(own: i64, others: &[i64], log: i64) -> Poll {
        Poll { own, others: others.to_vec(), log, ..Poll::default() }
    }

    fn alone(second: i64, own: i64) -> Poll {
        Poll { running: second * 1_000, own, log: RIGHT, is_only_voter: true, ..Poll::default() }
    }

    fn after(polls: &[Poll]) -> Belief {
        let mut belief = Belief::new(polls[0].own);
        for poll in polls {
            belief.on_poll(poll);
        }
        belief
    }

    proptest! {
        /// From its start on, the node hears any number of others, and one clock is wild.
        #[test]
        fn one_wrong_clock_never_takes_the_time_ahead(
            is_own_wrong: bool,
            switched_off_for in 0..YEAR,
            polls in vec((0..6_usize, -YEAR..YEAR), 1..20),
        ) {
            let mut belief = Belief::new(RIGHT + if is_own_wrong { polls[0].1 } else { 0 });
            for (heard, error) in polls {
                let mut clocks = vec![RIGHT; heard + 1];
                if let Some(wrong) = clocks.get_mut(usize::from(!is_own_wrong)) {
                    *wrong += error;
                }
                belief.on_poll(&with_others(clocks[0], &clocks[1..], RIGHT - switched_off_for));
                prop_assert!(!belief.is_checked() || belief.clock <= RIGHT + 1_000);
                prop_assert!(heard < 2 || belief.clock.abs_diff(RIGHT) <= 1_000);
            }
        }
    }

    #[test]
    fn a_node_that_has_heard_no_other_voter_dates_nothing() {
        assert!(!after(&[with_others(RIGHT, &[], RIGHT)]).is_checked());
    }

    #[test]
    fn of_two_clocks_after_a_start_the_earlier_counts_unless_it_is_before_the_log() {
        let ahead = after(&[with_others(RIGHT + HOUR, &[RIGHT], RIGHT - WEEK)]);
        assert_eq!((ahead.clock, ahead.own_error), (RIGHT, Some(HOUR)));
        assert_eq!(after(&[with_others(RIGHT - YEAR, &[RIGHT], RIGHT - WEEK)]).clock, RIGHT);
        assert_eq!(after(&[with_others(RIGHT, &[RIGHT + HOUR], RIGHT + YEAR)]).clock, RIGHT);
    }

    #[test]
    fn of_two_clocks_that_agreed_the_one_that_did_not_jump_counts() {
        for jumped in [RIGHT + HOUR, RIGHT - HOUR] {
            let polls = [with_others(RIGHT, &[RIGHT], 0), with_others(jumped, &[RIGHT], 0)];
            assert_eq!(after(&polls).clock, RIGHT);
        }
    }

    #[test]
    fn a_single_node_follows_a_jump_ahead_only_if_it_lasts() {
        let outcome = |polls: &[Poll]| {
            let belief = after(polls);
            (belief.clock - RIGHT, belief.jump.map(|jump| jump.outcome))
        };
        let mut polls = vec![alone(0, RIGHT), alone(10, RIGHT + YEAR), alone(39, RIGHT + YEAR)];
        assert_eq!(outcome(&polls), (0, Some(JumpOutcome::Held)));
        let brief = [&polls[..], &[alone(40, RIGHT)]].concat();
        assert_eq!(outcome(&brief), (0, Some(JumpOutcome::Ignored)));

        polls.push(alone(40, RIGHT + YEAR));
        assert_eq!(outcome(&polls), (YEAR, Some(JumpOutcome::Followed)));
        polls.push(alone(50, RIGHT));
        assert_eq!(outcome(&polls), (0, None));
    }

    #[test]
    fn a_single_node_has_the_time_at_once_after_a_week_off_a_sleep_or_a_small_step() {
        let slept = Poll { slept: WEEK, ..alone(10, RIGHT + WEEK) };
        for polls in [
            &[alone(0, RIGHT + WEEK)][..],
            &[alone(0, RIGHT), slept],
            &[alone(0, RIGHT + WEEK - 50_000), alone(10, RIGHT + WEEK)],
        ] {
            let belief = after(polls);
            assert_eq!((belief.clock, belief.jump), (RIGHT + WEEK, None));
        }
    }
}
