//! Congestion control simulation: a sender with Stoa's estimator and pacer, and a receiver with
//! browser-like feedback. Several flows can share a link.

use core::time::Duration;
use std::collections::VecDeque;

use proto::{time::Instant, unit::Bitrate};
use sfu_rtp::{
    congestion::{Config, Estimator, Pacer, SentPacket},
    twcc::Report,
};

use crate::link::{Fate, Link, LinkParams};

/// Time between two looks at all clocks.
pub const TICK: Duration = Duration::from_millis(1);
/// Browsers report so often at usual rates.
const REPORT_EVERY: Duration = Duration::from_millis(100);
/// A key frame comes each so many frames, and is so many times as large as the mean.
const KEY_EVERY: u64 = 150;
const KEY_TIMES: u64 = 8;
/// Bytes of a full packet on the wire.
const PACKET: u64 = 1_200;
/// A sender's queue longer than this is thrown away, as a switch to another layer does.
const WAITING_MAX: Duration = Duration::from_millis(500);
/// An estimate must have sufficed for so long before a higher layer is taken.
const CLIMB_AFTER: Duration = Duration::from_millis(500);

/// What a sender has to send.
#[derive(Clone, Debug)]
pub enum Demand {
    /// An encoder that follows the estimate up to this rate.
    Elastic(Bitrate),
    /// The highest of these layers that fits.
    Layers(Vec<Bitrate>),
}

/// What a flow did in a tenth of a second.
#[derive(Clone, Copy, Debug, Default)]
pub struct Sample {
    /// When it ended.
    pub at: Instant,
    /// The estimate then.
    pub estimate: Bitrate,
    pub sent: Bitrate,
    pub arrived: Bitrate,
    /// The highest one-way delay of a delivered packet.
    pub delay: Duration,
    /// Packets lost or dropped.
    pub lost: u32,
    /// The highest layer that was sent, from 1; 0: nothing.
    pub layer: usize,
}

/// A sender and its receiver.
#[derive(Debug)]
pub struct Flow {
    estimator: Estimator,
    pacer: Pacer,
    demand: Demand,
    layer: usize,
    fits_since: Option<Instant>,
    /// Bytes that wait to leave, and since when.
    waiting: VecDeque<(Instant, u64)>,
    frame_at: Instant,
    frames: u64,
    seq: u64,
    receiver: Receiver,
    back: Link,
    /// Feedback in flight.
    reports: Vec<(Instant, Vec<Report>)>,
    lost: Vec<u64>,
    sums: Sums,
    /// What happened, by tenths of a second.
    pub samples: Vec<Sample>,
}

#[derive(Debug, Default)]
struct Sums {
    since: Instant,
    sent: u64,
    arrived: u64,
    way: Duration,
    lost: u32,
}

#[derive(Debug, Default)]
struct Receiver {
    /// Packets in flight: when they arrive, and when they left.
    coming: Vec<(Instant, u64, u64, Instant)>,
    arrived: Vec<(u64, Instant)>,
    reported_to: u64,
    report_at: Instant,
}

impl Flow {
    /// A flow whose estimate begins at `start`; `back` is its feedback path.
    #[must_use]
    pub fn new(now: Instant, start: Bitrate, demand: Demand, back: LinkParams, seed: u64) -> Self {
        let config = Config { start, min: Bitrate::from_kbps(30), max: Bitrate::from_kbps(50_000) };
        Self {
            estimator: Estimator::new(config, now),
            pacer: Pacer::new(start, now),
            demand,
            layer: 0,
            fits_since: None,
            waiting: VecDeque::new(),
            frame_at: now,
            frames: 0,
            seq: 1,
            receiver: Receiver { reported_to: 1, report_at: now, ..Receiver::default() },
            back: Link::new(back, seed),
            reports: Vec::new(),
            lost: Vec::new(),
            sums: Sums { since: now, ..Sums::default() },
            samples: Vec::new(),
        }
    }

    /// The estimator, to be asked.
    #[must_use]
    pub const fn estimator(&self) -> &Estimator {
        &self.estimator
    }

    /// Changes what is to be sent.
    pub fn want(&mut self, demand: Demand) {
        self.demand = demand;
        self.layer = 0;
    }

    /// Lets one tick pass over `link`.
    pub fn tick(&mut self, now: Instant, link: &mut Link) {
        self.receive(now);
        self.hear(now);
        self.produce(now);
        if self.estimator.due_at().is_some_and(|at| at <= now) {
            self.estimator.handle_timeout(now);
        }
        if let Some(probe) = self.estimator.poll_probe() {
            self.pacer.probe(now, probe);
        }
        self.pacer.set_capacity(self.estimator.capacity());
        self.pacer.set_rate(self.estimator.estimate());
        self.send(now, link);
        self.sample(now);
    }

    fn produce(&mut self, now: Instant) {
        let estimate = self.estimator.estimate();
        let rate = match &self.demand {
            Demand::Elastic(most) => {
                self.estimator.target_rates(*most, *most);
                estimate.min(*most)
            }
            Demand::Layers(layers) => {
                let rate = |layer: usize| layers.get(layer).copied().unwrap_or(Bitrate::ZERO);
                let next = layers.get(self.layer + 1).copied();
                while self.layer > 0 && rate(self.layer) > estimate {
                    self.layer -= 1;
                    self.fits_since = None;
                }
                if next.is_some_and(|next| next.percent(110) <= estimate) {
                    let since = *self.fits_since.get_or_insert(now);
                    if now.since(since) >= CLIMB_AFTER {
                        self.layer += 1;
                        self.fits_since = None;
                    }
                } else {
                    self.fits_since = None;
                }
                let top = layers.last().copied().unwrap_or(Bitrate::ZERO);
                self.estimator.target_rates(next.unwrap_or(top).percent(120), top.percent(120));
                rate(self.layer)
            }
        };
        if now >= self.frame_at {
            self.frame_at = now + Duration::from_micros(33_333);
            // One in so many is a key frame; all together keep the rate.
            let size = rate.as_bps() / 240;
            let is_key = self.frames.is_multiple_of(KEY_EVERY);
            let size = if is_key {
                size * KEY_TIMES
            } else {
                size * (KEY_EVERY - KEY_TIMES) / (KEY_EVERY - 1)
            };
            self.frames += 1;
            self.waiting.push_back((now, size.max(150)));
        }
        while self.waiting.front().is_some_and(|(since, _)| now.since(*since) > WAITING_MAX) {
            self.waiting.pop_front();
        }
    }

    fn send(&mut self, now: Instant, link: &mut Link) {
        while self.pacer.may_send(now) {
            let bytes = if let Some((_, left)) = self.waiting.front_mut() {
                let bytes = (*left).min(PACKET);
                *left -= bytes;
                if *left == 0 {
                    self.waiting.pop_front();
                }
                bytes
            } else {
                let padding = self.pacer.padding(now) as u64;
                if padding == 0 {
                    break;
                }
                padding.min(PACKET)
            };
            let size = usize::try_from(bytes).unwrap_or(0);
            let probe = self.pacer.active_probe();
            let bytes_u16 = u16::try_from(bytes).unwrap_or(u16::MAX);
            self.estimator.on_sent(SentPacket { seq: self.seq, at: now, bytes: bytes_u16, probe });
            self.pacer.on_sent(now, size);
            self.sums.sent += bytes;
            match link.send(now, size) {
                Fate::Arrives(at, _) => self.receiver.coming.push((at, self.seq, bytes, now)),
                Fate::Lost | Fate::Dropped => self.sums.lost += 1,
            }
            self.seq += 1;
        }
    }

    fn receive(&mut self, now: Instant) {
        let (sums, arrived) = (&mut self.sums, &mut self.receiver.arrived);
        self.receiver.coming.retain(|(at, seq, bytes, left)| {
            if *at > now {
                return true;
            }
            sums.arrived += bytes;
            sums.way = sums.way.max(at.since(*left));
            arrived.push((*seq, *at));
            false
        });
        if now < self.receiver.report_at {
            return;
        }
        self.receiver.report_at = now + REPORT_EVERY;
        if let Some(report) = self.receiver.report()
            && let Fate::Arrives(at, _) = self.back.send(now, 100)
        {
            self.reports.push((at, report));
        }
    }

    fn hear(&mut self, now: Instant) {
        while let Some(nth) = self.reports.iter().position(|(at, _)| *at <= now) {
            let (_, reports) = self.reports.remove(nth);
            self.lost.clear();
            self.estimator.on_feedback(now, &reports, &mut self.lost);
        }
    }

    fn sample(&mut self, now: Instant) {
        let span = now.since(self.sums.since);
        if span < Duration::from_millis(100) {
            return;
        }
        let sums = core::mem::replace(&mut self.sums, Sums { since: now, ..Sums::default() });
        self.samples.push(Sample {
            at: now,
            estimate: self.estimator.estimate(),
            sent: Bitrate::from_bytes(sums.sent, span),
            arrived: Bitrate::from_bytes(sums.arrived, span),
            delay: sums.way,
            lost: sums.lost,
            layer: self.layer + 1,
        });
    }
}

impl Receiver {
    /// What came since the last report, from the lowest number that was not reported, as libwebrtc
    /// does it.
    fn report(&mut self) -> Option<Vec<Report>> {
        self.arrived.sort_unstable();
        let (first, _) = *self.arrived.first()?;
        let (last, _) = *self.arrived.last()?;
        let mut arrived = self.arrived.drain(..).peekable();
        let report = (self.reported_to.min(first)..=last).map(|seq| Report {
            seq,
            // Its clock has nothing to do with the sender's, and ticks every 250 us.
            arrived_us: arrived
                .next_if(|(came, _)| *came == seq)
                .map(|(_, at)| i64::try_from(at.0 / 250 * 250).unwrap_or(0) + 77_000_000_000),
        });
        let report = report.collect();
        self.reported_to = last + 1;
        Some(report)
    }
}
