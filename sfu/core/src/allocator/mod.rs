//! Bandwidth allocation among one subscriber's video tracks: a pure function over demands.
//!
//! First every slot gets the lowest encoding, in order of priority class; then the classes are
//! upgraded one after the other, round-robin within a class. A downgrade is immediate unless the
//! deficit is small; an upgrade needs sustained headroom, because each change of encoding costs a
//! key frame.

use core::time::Duration;

use proto::{media::Quality, unit::Bitrate};

/// Headroom for a step up, in percent of what would then be used. Less oscillates, more wastes.
pub(crate) const HEADROOM_PERCENT: u64 = 112;

/// How long the headroom must have been there.
pub(crate) const UPGRADE_AFTER: Duration = Duration::from_millis(1_500);

/// How long the smallest encoding flows although there seems to be no bandwidth for it. Estimators
/// dive for a moment when a connection or a track starts, and only media that flows lets them rise
/// again; a longer overload delays everything else.
pub(crate) const PAUSE_AFTER: Duration = Duration::from_secs(5);

/// How long a slot keeps its allocation despite a small deficit: estimates fluctuate under loss,
/// and a downgrade and upgrade cost two key frames.
pub(crate) const HOLD_AFTER: Duration = Duration::from_millis(1_000);

/// The deficit tolerated meanwhile, in percent of the rate in use; the queue grows by that much for
/// that long.
const OVERSHOOT_PERCENT: u64 = 15;

/// Steps of one slot: four temporal layers of the smallest encoding and two more encodings.
pub(crate) const STEPS_MAX: usize = 6;

/// The layers allocated to a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Allocation {
    /// Nothing is wanted.
    Idle,
    /// Something is wanted and there is no bandwidth for it.
    Starved,
    /// This encoding, up to this temporal layer.
    Granted { quality: Quality, temporal: u8 },
}

/// One step of a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LayerStep {
    pub(crate) quality: Quality,
    pub(crate) temporal: u8,
    pub(crate) rate: Bitrate,
}

/// The steps of a slot, smallest first.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct LayerSteps {
    rungs: [Option<LayerStep>; STEPS_MAX],
    len: usize,
}

impl LayerSteps {
    pub(crate) fn push(&mut self, rung: LayerStep) {
        if let Some(place) = self.rungs.get_mut(self.len) {
            *place = Some(rung);
            self.len += 1;
        }
    }

    pub(crate) fn get(&self, index: usize) -> Option<LayerStep> {
        self.rungs.get(index).copied().flatten()
    }

    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = LayerStep> {
        self.rungs.into_iter().flatten()
    }

    pub(crate) fn top(&self) -> Option<LayerStep> {
        self.get(self.len.checked_sub(1)?)
    }

    fn rate(&self, index: usize) -> u64 {
        self.get(index).map_or(0, |rung| rung.rate.as_bps())
    }
}

/// A slot's previous allocation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PreviousAllocation {
    /// It is new: it need not wait to start.
    Fresh,
    /// It was paused for lack of bandwidth.
    Starved,
    /// It had this step.
    At(usize),
}

/// One slot's bandwidth demand, and the allocator's result for it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Demand {
    pub(crate) slot: u32,
    /// Larger goes first.
    pub(crate) class: u64,
    /// Within a class, larger goes first.
    pub(crate) pixels: u64,
    pub(crate) steps: LayerSteps,
    pub(crate) previous: PreviousAllocation,
    /// Headroom has been there long enough.
    pub(crate) ready: bool,
    /// A shortage has not lasted for [`PAUSE_AFTER`] yet: the first step is kept although it does
    /// not fit.
    pub(crate) in_grace_period: bool,
    /// A small deficit has not lasted for [`HOLD_AFTER`] yet: the previous allocation is kept.
    pub(crate) holds: bool,
    /// The bitrate of all wanted layers.
    pub(crate) desired: Bitrate,
    /// Result: the step; `None`: paused.
    pub(crate) step: Option<usize>,
    /// Result: there is headroom for more, but not yet for long enough.
    pub(crate) upgrade_pending: bool,
    /// Result: the first step does not fit.
    pub(crate) short: bool,
    /// Result: the previous allocation slightly exceeds the budget.
    pub(crate) overshoots: bool,
}

impl Demand {
    /// The same for a viewer whose video is never paused: shortage does not count, however long it
    /// lasts.
    pub(crate) fn never_paused(self) -> Self {
        let previous = if self.previous == PreviousAllocation::Starved {
            PreviousAllocation::Fresh
        } else {
            self.previous
        };
        Self { in_grace_period: true, previous, ..self }
    }

    fn rate(&self) -> u64 {
        self.step.map_or(0, |rung| self.steps.rate(rung))
    }

    /// Returns the rate of the next step up, if there is one.
    pub(crate) fn next_rate(&self) -> Option<Bitrate> {
        self.steps.get(self.step.map_or(0, |rung| rung + 1)).map(|rung| rung.rate)
    }

    /// Returns the rate of the result.
    pub(crate) fn granted(&self) -> Bitrate {
        Bitrate::from_bps(self.rate())
    }
}

/// Allocates `budget` (`None`: unlimited) among the demands; sorts them and writes their results.
pub(crate) fn allocate(budget: Option<Bitrate>, demands: &mut [Demand]) {
    demands.sort_unstable_by_key(|demand| {
        (core::cmp::Reverse(demand.class), core::cmp::Reverse(demand.pixels), demand.slot)
    });
    let Some(budget) = budget else {
        for demand in demands {
            demand.step = demand.steps.len.checked_sub(1);
            demand.upgrade_pending = false;
            demand.short = false;
            demand.overshoots = false;
        }
        return;
    };
    let mut purse = Budget { budget: budget.as_bps(), used: 0 };
    start(&mut purse, demands);
    for class in demands.chunk_by_mut(|a, b| a.class == b.class) {
        while raise(&mut purse, class) {}
    }
}

struct Budget {
    budget: u64,
    used: u64,
}

impl Budget {
    fn after(&self, gives: u64, takes: u64) -> u64 {
        self.used.saturating_sub(gives).saturating_add(takes)
    }

    fn fits(&self, after: u64) -> bool {
        after <= self.budget
    }

    fn nearly_fits(&self, after: u64) -> bool {
        after.saturating_mul(100 - OVERSHOOT_PERCENT) / 100 <= self.budget
    }

    fn fits_with_headroom(&self, after: u64) -> bool {
        after.saturating_mul(HEADROOM_PERCENT) / 100 <= self.budget
    }
}

/// Gives every slot the first step. Where it does not fit, lower classes get nothing either.
fn start(purse: &mut Budget, demands: &mut [Demand]) {
    let mut blocked = None;
    for demand in demands {
        demand.step = None;
        demand.upgrade_pending = false;
        demand.short = false;
        demand.overshoots = false;
        if blocked.is_some_and(|class| demand.class < class) {
            continue;
        }
        let after = purse.after(0, demand.steps.rate(0));
        let may = match demand.previous {
            PreviousAllocation::Fresh | PreviousAllocation::At(_) => {
                demand.short = !purse.fits(after);
                !demand.short || demand.in_grace_period
            }
            PreviousAllocation::Starved => {
                let fits = purse.fits_with_headroom(after);
                demand.upgrade_pending = fits && !demand.ready;
                fits && demand.ready
            }
        };
        if may {
            demand.step = Some(0);
            purse.used = after;
        } else {
            blocked = Some(demand.class);
        }
    }
}

/// Raises each of a class by one step where it fits; returns whether any was raised.
fn raise(purse: &mut Budget, class: &mut [Demand]) -> bool {
    let mut raised = false;
    for demand in class {
        let Some(next) = demand.step.map(|rung| rung + 1).filter(|next| *next < demand.steps.len)
        else {
            continue;
        };
        let after = purse.after(demand.rate(), demand.steps.rate(next));
        let may = match demand.previous {
            PreviousAllocation::At(held) if next <= held => {
                let fits = purse.fits(after);
                let is_strained = !fits && purse.nearly_fits(after);
                demand.overshoots |= is_strained;
                fits || is_strained && demand.holds
            }
            PreviousAllocation::At(_) | PreviousAllocation::Starved => {
                let fits = purse.fits_with_headroom(after);
                demand.upgrade_pending |= fits && !demand.ready;
                fits && demand.ready
            }
            PreviousAllocation::Fresh => purse.fits_with_headroom(after),
        };
        if may {
            demand.step = Some(next);
            purse.used = after;
            raised = true;
        }
    }
    raised
}

#[cfg(test)]
mod tests;
