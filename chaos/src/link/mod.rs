//! Seeded network emulation of one direction of a path: loss, delay, rate limit and outages. Pure,
//! so it behaves the same in virtual and real time.
//!
//! A packet first passes the bottleneck and its queue; loss and delay apply after that.

use core::time::Duration;

use proto::{time::Instant, unit::Bitrate};

use crate::rng::Rng;

/// How packets get lost, apart from a full queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss {
    /// Independent loss, in per mille.
    Independent(u64),
    /// Burst loss (Gilbert model): every packet sent in the bad state is lost.
    Bursty {
        /// Thousandths of the time that are bad.
        permille: u64,
        /// Mean length of a bad spell.
        spell: Duration,
    },
}

/// What a path does to packets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkParams {
    /// Propagation delay.
    pub delay: Duration,
    /// Losses that have nothing to do with what is sent.
    pub loss: Loss,
    /// Packets are held up by anything up to this.
    pub jitter: Duration,
    /// Whether those held up keep their order, as in a radio's queue, or overtake each other.
    pub is_ordered: bool,
    /// Bottleneck rate; `None`: unlimited.
    pub rate: Option<Bitrate>,
    /// The longest queue in front of it; what comes then is dropped.
    pub queue: Duration,
    /// So many in a thousand arrive twice.
    pub duplicated: u64,
    /// Periodic outages: time up, then time down.
    pub outage: Option<(Duration, Duration)>,
}

impl Default for LinkParams {
    /// A clean path without delay.
    fn default() -> Self {
        Self {
            delay: Duration::ZERO,
            loss: Loss::Independent(0),
            jitter: Duration::ZERO,
            is_ordered: true,
            rate: None,
            queue: Duration::from_millis(300),
            duplicated: 0,
            outage: None,
        }
    }
}

/// Why a packet does not arrive, or when it does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// It arrives then, and perhaps once more.
    Arrives(Instant, Option<Instant>),
    /// The path lost it.
    Lost,
    /// The queue was full.
    Dropped,
}

/// Time in which ordered jitter stays what it is, in microseconds.
const HELD_US: (u64, u64) = (50_000, 250_000);
/// Time step of the burst loss model.
const SPELL_STEP_US: u64 = 1_000;
/// After this many idle steps the earlier loss state no longer matters.
const SPELL_STEPS_MAX: u64 = 5_000;

/// The path.
#[derive(Clone, Debug)]
pub struct Link {
    params: LinkParams,
    dice: Rng,
    /// When all that is in the queue has left it.
    free_at: Instant,
    /// The latest arrival, which others must not overtake.
    latest: Instant,
    /// How long packets are held up, and until when this stays.
    held: (Duration, Instant),
    /// Whether a burst is on, and the last step simulated.
    spell: (bool, u64),
}

impl Link {
    /// A path whose impairments follow from a seed.
    #[must_use]
    pub const fn new(params: LinkParams, seed: u64) -> Self {
        Self {
            params,
            dice: Rng::new(seed),
            free_at: Instant(0),
            latest: Instant(0),
            held: (Duration::ZERO, Instant(0)),
            spell: (false, 0),
        }
    }

    /// Changes what the path does, from now on. What is in the queue stays there.
    pub const fn change(&mut self, terms: LinkParams) {
        self.params = terms;
    }

    /// What the path does.
    #[must_use]
    pub const fn params(&self) -> &LinkParams {
        &self.params
    }

    /// Sends a packet. Times must not go back.
    pub fn send(&mut self, now: Instant, bytes: usize) -> Fate {
        let Some(left) = self.pass_queue(now, bytes) else { return Fate::Dropped };
        let is_out = self.params.outage.is_some_and(|(every, lasting)| {
            u128::from(now.0) % every.as_micros().max(1) < lasting.as_micros()
        });
        if self.is_lost(now) || is_out {
            return Fate::Lost;
        }
        let arrives = self.arrival(left);
        let again = self.dice.below(1000) < self.params.duplicated;
        Fate::Arrives(arrives, again.then(|| self.arrival(left)))
    }

    fn pass_queue(&mut self, now: Instant, bytes: usize) -> Option<Instant> {
        let Some(rate) = self.params.rate else { return Some(now) };
        if self.free_at.since(now) > self.params.queue {
            return None;
        }
        let us = (bytes as u64 * 8_000_000).checked_div(rate.as_bps()).unwrap_or(u64::MAX / 2);
        self.free_at = self.free_at.max(now) + Duration::from_micros(us);
        Some(self.free_at)
    }

    fn is_lost(&mut self, now: Instant) -> bool {
        match self.params.loss {
            Loss::Independent(permille) => self.dice.below(1000) < permille,
            Loss::Bursty { permille, spell } => self.is_bad(now, permille, spell),
        }
    }

    /// Advances the burst loss model to `now`. Bursts have their mean length; the gaps follow from
    /// the loss rate.
    fn is_bad(&mut self, now: Instant, permille: u64, spell: Duration) -> bool {
        let step = now.0 / SPELL_STEP_US;
        let steps = step.saturating_sub(self.spell.1);
        self.spell.1 = step;
        if steps > SPELL_STEPS_MAX {
            self.spell.0 = self.dice.below(1000) < permille;
            return self.spell.0;
        }
        let length = u64::try_from(spell.as_micros()).unwrap_or(u64::MAX).max(SPELL_STEP_US);
        let ends = 1_000_000 * SPELL_STEP_US / length;
        let begins = ends * permille / (1000_u64.saturating_sub(permille)).max(1);
        for _ in 0..steps {
            let changes = if self.spell.0 { ends } else { begins };
            self.spell.0 ^= self.dice.below(1_000_000) < changes;
        }
        self.spell.0
    }

    fn arrival(&mut self, left: Instant) -> Instant {
        let jitter = u64::try_from(self.params.jitter.as_micros()).unwrap_or(u64::MAX);
        if !self.params.is_ordered {
            return left + self.params.delay + Duration::from_micros(self.dice.between(0, jitter));
        }
        if jitter > 0 && left >= self.held.1 {
            let stays = Duration::from_micros(self.dice.between(HELD_US.0, HELD_US.1));
            self.held = (Duration::from_micros(self.dice.between(0, jitter)), left + stays);
        }
        let held = if jitter > 0 { self.held.0 } else { Duration::ZERO };
        self.latest = self.latest.max(left + self.params.delay + held);
        self.latest
    }
}

#[cfg(test)]
mod tests;
