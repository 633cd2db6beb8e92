//! Loss-based rate control, separating congestion loss from random loss.
//!
//! Radio links lose packets at any rate; a policer or a shallow queue drops the excess. When loss
//! exceeds the baseline, the rate is lowered briefly as a trial: if the loss persists, it is
//! inherent to the path and the rate is restored.
//!
//! Losses are compared with the rate at which those same packets were sent, however late their
//! feedback arrives.

use core::time::Duration;

use proto::{time::Instant, unit::Bitrate};

use super::history::Tally;

/// The loss is judged over steps of at least this time and these packets.
const STEP: Duration = Duration::from_millis(250);
const STEP_PACKETS_MIN: u32 = 20;

/// So many steps in a row must lose more: a key frame that a short queue cannot hold is none of the
/// rate's business.
const STEPS_MIN: u32 = 3;

/// Loss above the baseline, in permille, that is not worth a trial.
const EXCESS_MIN: u32 = 30;

/// Below this rate, paths queue excess packets instead of dropping them.
const TRIED_MIN: Bitrate = Bitrate::from_kbps(500);

/// A trial sends so much of what came through: little enough to empty a queue that may be there
/// unseen.
const TRIED_PERCENT: u64 = 80;
/// What is lost in this time after less is sent is still that queue's.
const TRIAL_SETTLES: Duration = Duration::from_millis(400);
/// A trial has its result when less was sent for so long.
const TRIAL_FOR: Duration = Duration::from_millis(750);
/// It ends without one when nothing less was sent for this time.
const TRIAL_MAX: Duration = Duration::from_secs(3);

/// Loss reported to a sender, in permille; doubled if it has not reduced its rate after this time.
const SAID_MAX: u32 = 100;
const HINTED_FOR: Duration = Duration::from_secs(1);

/// Growth of a bound in a step, in percent.
const BOUND_GROWTH: u64 = 2;

/// Packets sent in a row.
#[derive(Clone, Copy, Debug)]
struct Step {
    took: Duration,
    rate: Bitrate,
    tally: Tally,
}

#[derive(Clone, Copy, Debug)]
struct Trial {
    /// Loss in permille and send rate before the trial.
    lost: u32,
    sent: Bitrate,
    bound: Bitrate,
    /// Loss counts since the rate was reduced, and their duration.
    tally: Tally,
    less_for: Duration,
    /// Time spent waiting for the send rate to fall.
    waited: Duration,
}

#[derive(Clone, Copy, Debug)]
enum Phase {
    /// Loss is independent of the send rate.
    Free,
    /// Less is sent, to see whether less gets lost.
    Trying(Trial),
    /// Traffic above this rate is lost; with the observed loss in permille.
    Bound(Bitrate, u32),
}

/// The loss-based controller.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Judge {
    phase: Phase,
    /// Baseline loss in permille, independent of the send rate.
    usual: u32,
    /// Nothing is known of the path.
    is_new: bool,
    /// The last trial found a bound.
    is_narrow: bool,
    /// Loss of the last step in permille, and its variation.
    last: u32,
    spread: u32,
    /// Steps in a row that clearly lost more.
    more_for: u32,
    step: Tally,
    step_from: Instant,
}

impl Judge {
    pub(crate) fn new(now: Instant) -> Self {
        Self {
            phase: Phase::Free,
            usual: 0,
            is_new: true,
            is_narrow: false,
            last: 0,
            spread: 0,
            more_for: 0,
            step: Tally::default(),
            step_from: now,
        }
    }

    /// The loss-based upper bound on the rate.
    pub(super) const fn bound(&self) -> Option<Bitrate> {
        match self.phase {
            Phase::Free => None,
            Phase::Trying(Trial { bound, .. }) | Phase::Bound(bound, _) => Some(bound),
        }
    }

    /// Baseline loss in permille, independent of the send rate.
    pub(crate) const fn usual(&self) -> u32 {
        self.usual
    }

    /// Maximum loss reported to a sender, in permille. `None`: all loss is reported.
    ///
    /// Browsers treat any loss as congestion and are slow to recover. While the cause is unknown,
    /// only enough loss is reported to make them send a little less.
    pub(crate) fn said_max(&self) -> Option<u32> {
        match self.phase {
            _ if self.is_narrow => None,
            Phase::Trying(Trial { waited, .. }) if waited >= HINTED_FOR => Some(SAID_MAX * 2),
            _ => Some(SAID_MAX),
        }
    }

    /// Whether sending less is being tried.
    pub(super) const fn is_trying(&self) -> bool {
        matches!(self.phase, Phase::Trying(_))
    }

    /// Whether the last step lost clearly more than is usual.
    pub(super) fn is_lossy(&self) -> bool {
        self.last > self.usual + EXCESS_MIN.max(self.spread * 2)
    }

    /// A probe succeeded at this rate without unusual loss.
    pub(super) fn on_proof(&mut self, rate: Bitrate) {
        if let Phase::Bound(bound, _) = &mut self.phase {
            *bound = (*bound).max(rate);
        }
    }

    /// Records loss counts. `has_queue`: losses are those of a queue that is being drained.
    pub(crate) fn on_tally(&mut self, tally: Tally, has_queue: bool) {
        self.step.add(tally);
        let took = self.step.up_to.since(self.step_from);
        if took < STEP || self.step.packets() < STEP_PACKETS_MIN {
            return;
        }
        let tally = core::mem::take(&mut self.step);
        self.step_from = tally.up_to;
        let step = Step { took, rate: Bitrate::from_bytes(tally.bytes, took), tally };
        let (before, lost) = (self.last, tally.permille());
        self.last = lost;
        if has_queue {
            self.more_for = 0;
            if self.is_trying() {
                self.phase = Phase::Free;
            }
            return;
        }
        if step.rate < TRIED_MIN && !self.is_trying() {
            self.usual = if self.is_new { lost } else { u32::midpoint(self.usual, lost) };
            self.is_new = false;
            self.more_for = 0;
            self.doubt();
            return;
        }
        self.spread = (self.spread * 7 + lost.abs_diff(before)) / 8;
        let clear = self.usual + self.clear_excess(&step);
        if lost <= clear {
            self.more_for = 0;
            self.get_used_to(lost);
        } else {
            self.more_for += 1;
        }
        self.judge(&step, u32::midpoint(lost, before));
        self.doubt();
    }

    /// A trial in a lucky moment finds a bound where there is none: if much gets lost below it as
    /// well, it was not the rate.
    fn doubt(&mut self) {
        if let Phase::Bound(_, lost) = self.phase
            && self.usual > lost / 2
        {
            (self.phase, self.is_narrow) = (Phase::Free, false);
        }
    }

    fn judge(&mut self, step: &Step, lost: u32) {
        let is_more = self.more_for >= STEPS_MIN;
        self.phase = match self.phase {
            Phase::Free | Phase::Bound(..) if is_more => {
                let kept = u64::from(1000 - lost.saturating_sub(self.usual).min(900));
                let bound =
                    Bitrate::from_bps(step.rate.as_bps() * kept / 1000).percent(TRIED_PERCENT);
                let (less_for, waited) = (Duration::ZERO, Duration::ZERO);
                let tally = Tally::default();
                Phase::Trying(Trial { lost, sent: step.rate, bound, tally, less_for, waited })
            }
            Phase::Free => Phase::Free,
            Phase::Bound(bound, _) if bound > step.rate.percent(300) => Phase::Free,
            Phase::Bound(bound, lost) => Phase::Bound(bound.percent(100 + BOUND_GROWTH), lost),
            Phase::Trying(trial) => self.on_trial(trial, step),
        };
    }

    fn on_trial(&mut self, mut trial: Trial, step: &Step) -> Phase {
        let excess = trial.lost.saturating_sub(self.usual);
        let less = u64::from(1000 - excess / 2);
        if step.rate.as_bps() > trial.sent.as_bps() * less / 1000 {
            trial.waited += step.took;
        } else {
            if trial.less_for >= TRIAL_SETTLES {
                trial.tally.add(step.tally);
            }
            trial.less_for += step.took;
        }
        let lost = trial.tally.permille();
        if trial.less_for >= TRIAL_SETTLES + TRIAL_FOR {
            self.more_for = 0;
            self.is_narrow = lost.saturating_sub(self.usual) < excess / 2;
            if self.is_narrow {
                return Phase::Bound(trial.bound, trial.lost);
            }
            self.usual = lost;
            return Phase::Free;
        }
        if trial.waited >= TRIAL_MAX {
            self.more_for = 0;
            self.usual = self.last;
            return Phase::Free;
        }
        Phase::Trying(trial)
    }

    /// Follows slowly, or a rate that creeps up would make its own losses usual.
    fn get_used_to(&mut self, lost: u32) {
        let step = 1 + lost.abs_diff(self.usual) / 64;
        self.usual =
            if lost > self.usual { self.usual + step } else { self.usual.saturating_sub(step) };
    }

    /// Loss above the baseline, in permille, that cannot be chance: three deviations of so few
    /// packets, or what is common here.
    fn clear_excess(&self, step: &Step) -> u32 {
        let share = step.tally.permille().max(self.usual).min(1000);
        let deviation = (share * (1000 - share) / step.tally.packets().max(1)).isqrt();
        EXCESS_MIN.max(deviation * 3).max(self.spread * 2)
    }
}
