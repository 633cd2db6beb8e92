//! Bulk download as cross traffic: like TCP CUBIC (RFC 9438), it speeds up until the queue
//! overflows.

use core::time::Duration;
use std::collections::VecDeque;

use proto::{time::Instant, unit::Bitrate};

use super::LinkUser;
use crate::{
    link::{Fate, Link},
    media::flow::Sample,
};

/// Bytes of a packet.
const PACKET: usize = 1_500;
/// What is kept of the window after a loss, and how fast it grows back (RFC 9438 section 4.1).
const KEPT: f64 = 0.7;
const GROWTH: f64 = 0.4;
/// The first window, in packets.
const WINDOW: f64 = 10.0;
/// Retransmission timeout.
const TIMEOUT: Duration = Duration::from_secs(1);

/// A sender with endless data. Its answers take the rest of the round trip and are never lost.
#[derive(Debug)]
pub struct Bulk {
    rest: Duration,
    /// Packets that may be in flight.
    window: f64,
    /// The window at the last loss, and when that was; `None`: it doubles in each round trip.
    turned: Option<(f64, Instant)>,
    /// Packets in flight, by number: when they left, and when their answer comes, if ever.
    flying: VecDeque<(Instant, Option<Instant>)>,
    heard_at: Instant,
    sums: (u64, u64, Duration, u32),
    since: Instant,
    samples: Vec<Sample>,
}

impl Bulk {
    /// A download that begins at `now`; `rest` is the round trip without the link.
    #[must_use]
    pub fn new(now: Instant, rest: Duration) -> Self {
        Self {
            rest,
            window: WINDOW,
            turned: None,
            flying: VecDeque::new(),
            heard_at: now,
            sums: (0, 0, Duration::ZERO, 0),
            since: now,
            samples: Vec::new(),
        }
    }

    /// Processes acknowledgements. A packet is lost when a later one was answered: here nothing
    /// overtakes.
    fn hear(&mut self, now: Instant) {
        let answered = |(_, at): &(Instant, Option<Instant>)| at.is_some_and(|at| at <= now);
        while let Some(newest) = self.flying.iter().rposition(answered) {
            self.heard_at = now;
            let mut lost_at = None;
            for (left, answer) in self.flying.drain(..=newest) {
                match answer {
                    Some(_) => self.sums.1 += PACKET as u64,
                    None => lost_at = Some(left),
                }
            }
            match lost_at {
                // Those that were in flight at the last loss say nothing new.
                Some(left) if self.turned.is_none_or(|(_, at)| left > at) => {
                    self.turned = Some((self.window, now));
                    self.window = (self.window * KEPT).max(2.0);
                }
                _ => self.grow(now, newest + 1),
            }
        }
        if now.since(self.heard_at) > TIMEOUT {
            self.flying.clear();
            self.turned = Some((self.window / 2.0, now));
            (self.window, self.heard_at) = (2.0, now);
        }
    }

    fn grow(&mut self, now: Instant, answered: usize) {
        let Some((most, at)) = self.turned else {
            self.window += answered as f64;
            return;
        };
        // RFC 9438 section 4.2; and what a sender with the older rule would have by now (4.3).
        let back = (most * (1.0 - KEPT) / GROWTH).cbrt();
        let passed = now.since(at).as_secs_f64();
        let cubic = GROWTH * (passed - back).powi(3) + most;
        let round_trip = (self.rest + Duration::from_millis(50)).as_secs_f64();
        let older = most * KEPT + 0.53 * passed / round_trip;
        let wanted = cubic.max(older);
        let step = (wanted - self.window).max(0.0).min(self.window / 2.0) / self.window;
        self.window += step * answered as f64;
    }
}

impl LinkUser for Bulk {
    fn tick(&mut self, now: Instant, link: &mut Link) {
        self.hear(now);
        while (self.flying.len() as f64) < self.window {
            self.sums.0 += PACKET as u64;
            let answer = match link.send(now, PACKET) {
                Fate::Arrives(at, _) => {
                    self.sums.2 = self.sums.2.max(at.since(now));
                    Some(at + self.rest)
                }
                Fate::Lost | Fate::Dropped => {
                    self.sums.3 += 1;
                    None
                }
            };
            self.flying.push_back((now, answer));
        }
        let span = now.since(self.since);
        if span >= Duration::from_millis(100) {
            let (sent, arrived, delay, lost) = core::mem::take(&mut self.sums);
            let [sent, arrived] = [sent, arrived].map(|bytes| Bitrate::from_bytes(bytes, span));
            self.samples.push(Sample { at: now, sent, arrived, delay, lost, ..Sample::default() });
            self.since = now;
        }
    }

    fn samples(&self) -> &[Sample] {
        &self.samples
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{link::LinkParams, media::bandwidth_limits};

    #[test]
    fn a_download_fills_a_link_and_its_queue() {
        let terms = LinkParams { rate: Some(Bitrate::from_kbps(5_000)), ..LinkParams::default() };
        let mut link = Link::new(terms, 1);
        let mut bulk = Bulk::new(Instant(0), Duration::from_millis(40));
        for ms in 0..30_000 {
            bulk.tick(Instant(ms * 1_000), &mut link);
        }
        let (from, to) = (Instant(10_000_000), Instant(30_000_000));
        let rate = bandwidth_limits::arrived(&bulk.samples, from, to);
        assert!(rate > Bitrate::from_kbps(4_800), "{rate}");
        let way = bandwidth_limits::delay_percentile(&bulk.samples, from, to, 50);
        assert!(way > Duration::from_millis(150), "{way:?}");
    }
}
