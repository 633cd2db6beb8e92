//! Bandwidth estimation of a link.
//!
//! Most links between nodes are far wider than their load, so a link is unlimited and unpaced until
//! it shows a growing queue or heavy loss. Its capacity is then the rate that it delivers. While
//! encodings are shed, padding raises the rate gradually until a queue appears again.

use std::{collections::VecDeque, time::Duration};

use proto::{time::Instant, unit::Bitrate};

use crate::message::ReceiverTotals;

const CAPACITY_MIN: Bitrate = Bitrate::from_kbps(1_000);
const CAPACITY_MAX: Bitrate = Bitrate::from_kbps(10_000_000);

/// The share of the pacing rate given to media. The rest absorbs key frames.
const MEDIA_PERCENT: u64 = 85;

/// Queueing delay and delivery rate are measured over this time, from so many reports at most.
const WINDOW: Duration = Duration::from_millis(80);
const SAMPLES_MAX: usize = 128;

/// A full bottleneck delivers steadily. A longer pause between reports means an idle link or a
/// stalled thread, whose delay says nothing about the path.
const SAMPLE_GAP_MAX: Duration = Duration::from_millis(50);

/// A queue that lasts a whole window is congestion if it also grows; a longer route does not.
const QUEUE_STANDING_US: u64 = 30_000;
const QUEUE_GROWTH_US: u64 = 10_000;

/// The base delay is the least of this period and the last, which follows routes and clock drift.
const BASE_PERIOD: Duration = Duration::from_secs(10);

/// Loss is measured over at least this time and so many packets.
const LOSS_WINDOW: Duration = Duration::from_millis(200);
const LOSS_PACKETS_MIN: u64 = 100;

/// Loss in two successive windows that counts as congestion, as at a policer, in per mille.
const LOSS_HEAVY: u64 = 200;

/// After congestion the queue drains for this long, and after a probe nothing is tried.
const HOLD: Duration = Duration::from_secs(2);

/// A probe grows by its own rate in this time.
const PROBE_GROWTH_US: u64 = 1_250_000;

/// A limit is forgotten when everything has fitted for this long.
const UNLIMITED_AFTER: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Debug)]
struct Sample {
    report: ReceiverTotals,
    queue_us: u64,
}

#[derive(Clone, Copy, Debug)]
enum Phase {
    Draining { until: Instant },
    Steady { probe_at: Instant },
    Probing { rate: Bitrate, since: Instant },
}

#[derive(Clone, Copy, Debug)]
struct Limit {
    capacity: Bitrate,
    phase: Phase,
    /// When bandwidth was last short.
    short_at: Instant,
}

/// The estimator of one direction.
#[derive(Debug, Default)]
pub(crate) struct Estimator {
    limit: Option<Limit>,
    samples: VecDeque<Sample>,
    /// Least one-way delays, which include the offset between the clocks.
    base_us: [Option<i64>; 2],
    base_until: Instant,
    /// The least delay of the queue that stands now.
    standing_us: Option<u64>,
    loss_since: Option<ReceiverTotals>,
    /// Loss in the last window, and smoothed, in per mille.
    last_loss: u64,
    loss: u64,
}

impl Estimator {
    pub(crate) fn capacity(&self) -> Option<Bitrate> {
        self.limit.map(|limit| limit.capacity)
    }

    pub(crate) fn pacing_rate(&self) -> Option<Bitrate> {
        let Limit { capacity, phase, .. } = self.limit?;
        Some(match phase {
            Phase::Draining { .. } => {
                // One percent less for 2 ms of queue empties it well within a second.
                let queue_us = self.samples.back().map_or(0, |sample| sample.queue_us);
                capacity.percent(95 - (queue_us / 2_000).min(40))
            }
            Phase::Steady { .. } => capacity.percent(95),
            Phase::Probing { rate, .. } => rate,
        })
    }

    /// The rate that media may take; `None`: any.
    pub(crate) fn budget(&self) -> Option<Bitrate> {
        self.pacing_rate().min(self.capacity()).map(|rate| rate.percent(MEDIA_PERCENT))
    }

    pub(crate) const fn is_draining(&self) -> bool {
        matches!(self.limit, Some(Limit { phase: Phase::Draining { .. }, .. }))
    }

    pub(crate) const fn is_probing(&self) -> bool {
        matches!(self.limit, Some(Limit { phase: Phase::Probing { .. }, .. }))
    }

    /// Whether about 1 % is lost for other reasons than congestion.
    pub(crate) const fn is_lossy(&self) -> bool {
        self.loss >= 8 && !self.is_draining()
    }

    /// Advances the phases; `is_short`: more bandwidth is wanted.
    pub(crate) fn on_time(&mut self, now: Instant, is_short: bool) {
        let Some(limit) = &mut self.limit else { return };
        limit.phase = match limit.phase {
            Phase::Draining { until } if until <= now => Phase::Steady { probe_at: now },
            Phase::Steady { probe_at } if probe_at <= now && is_short => {
                Phase::Probing { rate: limit.capacity, since: now }
            }
            Phase::Probing { .. } if !is_short => Phase::Steady { probe_at: now },
            phase => phase,
        };
        if is_short {
            limit.short_at = now;
        } else if now.since(limit.short_at) >= UNLIMITED_AFTER {
            self.limit = None;
        }
    }

    /// Takes a report whose newest packet left at `sent_at`.
    pub(crate) fn on_report(&mut self, now: Instant, sent_at: Instant, report: ReceiverTotals) {
        let last = self.samples.back().map(|sample| sample.report);
        if last.is_some_and(|last| report.newest <= last.newest) {
            return;
        }
        let gap = last.map_or(Duration::ZERO, |last| report.arrived_at.since(last.arrived_at));
        if gap > SAMPLE_GAP_MAX {
            self.samples.clear();
        }
        let queue_us = self.queue_us(now, report.arrived_at.0.wrapping_sub(sent_at.0));
        self.samples.push_back(Sample { report, queue_us });
        let is_old = |sample: &Sample| report.arrived_at.since(sample.report.arrived_at) >= WINDOW;
        while self.samples.len() > SAMPLES_MAX || self.samples.get(1).is_some_and(is_old) {
            self.samples.pop_front();
        }
        self.measure_loss(now, report);
        let Some(first) = self.samples.front().copied().filter(is_old) else { return };
        let delivered = delivery_rate(&first.report, &report);
        // The lesser of two, so that one late packet decides nothing.
        let recent_us = self.samples.iter().rev().take(2).fold(queue_us, |a, s| a.min(s.queue_us));
        if self.is_congested(recent_us.saturating_sub(first.queue_us)) {
            self.on_congestion(now, delivered);
        } else {
            self.advance_probe(now, gap, delivered, recent_us);
        }
    }

    fn queue_us(&mut self, now: Instant, delay_us: u64) -> u64 {
        let delay_us = delay_us.cast_signed();
        let [previous, current] = &mut self.base_us;
        if now >= self.base_until {
            *previous = current.take().filter(|_| now.since(self.base_until) < BASE_PERIOD);
            self.base_until = now + BASE_PERIOD;
        }
        *current = Some(current.map_or(delay_us, |least| least.min(delay_us)));
        delay_us.abs_diff(self.base_us.into_iter().flatten().fold(delay_us, i64::min))
    }

    fn is_congested(&mut self, growth_us: u64) -> bool {
        let least_us = self.samples.iter().map(|sample| sample.queue_us).min().unwrap_or(0);
        if least_us < QUEUE_STANDING_US {
            self.standing_us = None;
            return false;
        }
        let standing_us = self.standing_us.map_or(least_us, |before| before.min(least_us));
        let grows = growth_us.max(least_us - standing_us) >= QUEUE_GROWTH_US;
        self.standing_us = Some(if grows { least_us } else { standing_us });
        grows
    }

    fn measure_loss(&mut self, now: Instant, report: ReceiverTotals) {
        let since = *self.loss_since.get_or_insert(report);
        let sent = report.newest.saturating_sub(since.newest);
        if sent < LOSS_PACKETS_MIN || report.arrived_at.since(since.arrived_at) < LOSS_WINDOW {
            return;
        }
        let loss = sent.saturating_sub(report.packets.saturating_sub(since.packets)) * 1000 / sent;
        if loss.min(self.last_loss) >= LOSS_HEAVY && !self.is_draining() {
            self.on_congestion(now, delivery_rate(&since, &report));
        }
        if !self.is_draining() {
            self.loss = (self.loss * 3 + loss) / 4;
        }
        (self.loss_since, self.last_loss) = (Some(report), loss);
    }

    fn on_congestion(&mut self, now: Instant, capacity: Bitrate) {
        let phase = Phase::Draining { until: now + HOLD };
        self.limit = Some(Limit { capacity, phase, short_at: now });
    }

    fn advance_probe(&mut self, now: Instant, step: Duration, delivered: Bitrate, queue_us: u64) {
        let Some(limit) = &mut self.limit else { return };
        let Phase::Probing { rate, since } = limit.phase else { return };
        limit.capacity = limit.capacity.max(delivered.min(rate));
        let is_policed = now.since(since) > HOLD / 4 && limit.capacity < rate.percent(70);
        limit.phase = if queue_us >= QUEUE_GROWTH_US || is_policed {
            Phase::Steady { probe_at: now + HOLD }
        } else {
            let more = rate.as_bps() * u64::from(step.subsec_micros()) / PROBE_GROWTH_US;
            Phase::Probing { rate: (rate + Bitrate::from_bps(more)).min(CAPACITY_MAX), since }
        };
    }
}

fn delivery_rate(from: &ReceiverTotals, to: &ReceiverTotals) -> Bitrate {
    let time = to.arrived_at.since(from.arrived_at);
    Bitrate::from_bytes(to.bytes.saturating_sub(from.bytes), time).clamp(CAPACITY_MIN, CAPACITY_MAX)
}
