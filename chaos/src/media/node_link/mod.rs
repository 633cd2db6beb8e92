//! A call across an impaired link between two nodes.
//!
//! Each participant sends audio and three encodings of a camera, about 1.85 Mbit/s at full size.
//! Requests cross as on the mesh: delayed, but never lost.

mod nodes;

use std::{collections::VecDeque, net::SocketAddr, ops::Range, time::Duration};

use proto::{media::Quality, time::Instant, unit::Bitrate};
use sfu_relay::{LinkStats, Transmit};

use self::nodes::{Delivery, Edge, Origin, address, is_audio};
use crate::link::{Fate, Link, LinkParams, Loss};

const SECOND: Duration = Duration::from_secs(1);

/// Viewers join during the first second; what is captured from here on is measured.
const MEASURED_FROM: Duration = Duration::from_secs(2);

/// A packet that takes longer counts as missing.
const LATE_AFTER: Duration = Duration::from_millis(400);

/// Bytes of the IPv4 and UDP headers.
const HEADERS_LEN: usize = 28;

/// A call and its link.
#[derive(Clone, Debug)]
pub struct Scenario {
    /// Participants at the sending node.
    pub participants: u32,
    /// Both directions of the path.
    pub params: LinkParams,
    /// When the path is narrower, and its rate then.
    pub narrow: Option<(Range<Duration>, Bitrate)>,
    /// Length of the call in seconds.
    pub seconds: u32,
}

/// How a call went. Shares are in percent.
#[derive(Clone, Copy, Debug)]
pub struct Outcome {
    /// Audio packets missing or late at viewers.
    pub audio_missing: f64,
    /// Video packets missing or late at viewers.
    pub video_missing: f64,
    /// Frames that reached viewers at any size.
    pub frames: f64,
    /// Frames that reached viewers at full size.
    pub full_size: f64,
    /// The path's longest queue from one second after it narrowed.
    pub queue: Duration,
    /// From the path's widening until every viewer has full size again.
    pub recovery: Duration,
    /// The sending side's statistics.
    pub stats: LinkStats,
}

/// One direction of the path.
struct Wire {
    link: Link,
    now: Instant,
    buffer: Vec<u8>,
    in_flight: VecDeque<(Instant, Vec<u8>)>,
    queue_max: Duration,
}

impl Wire {
    fn new(params: LinkParams, seed: u64) -> Self {
        let (now, buffer, in_flight, queue_max) = Default::default();
        Self { link: Link::new(params, seed), now, buffer, in_flight, queue_max }
    }

    fn arrival(&mut self, now: Instant) -> Option<(Instant, Vec<u8>)> {
        self.now = now;
        self.in_flight.pop_front_if(|(at, _)| *at <= now)
    }
}

impl Transmit for Wire {
    fn bytes(&mut self) -> &mut Vec<u8> {
        &mut self.buffer
    }

    fn cut(&mut self, start: usize, _: SocketAddr) {
        let datagram = self.buffer.split_off(start);
        if let Fate::Arrives(at, _) = self.link.send(self.now, datagram.len() + HEADERS_LEN) {
            self.queue_max = self.queue_max.max(at.since(self.now + self.link.params().delay));
            let place = self.in_flight.partition_point(|(other, _)| *other <= at);
            self.in_flight.insert(place, (at, datagram));
        }
    }
}

impl Scenario {
    /// Eight participants, a round trip of 20 ms, and independent loss in both directions.
    #[must_use]
    pub fn lossy(percent: u64) -> Self {
        let (delay, loss) = (Duration::from_millis(10), Loss::Independent(percent * 10));
        let params = LinkParams { delay, loss, ..LinkParams::default() };
        Self { participants: 8, params, narrow: None, seconds: 20 }
    }

    /// The same call on 20 Mbit/s, which narrow for about ten seconds; `phase` shifts when.
    #[must_use]
    pub fn narrowing(kbps: u64, phase: u64) -> Self {
        let shift = Duration::from_millis(phase * 137 % 1_000);
        let narrow = (SECOND * 4 + shift..SECOND * 13 + shift * 3, Bitrate::from_kbps(kbps));
        let params = LinkParams { rate: Some(Bitrate::from_kbps(20_000)), ..Self::lossy(0).params };
        Self { participants: 8, params, narrow: Some(narrow), seconds: 28 }
    }

    /// 920 Mbit/s offered to 10 Gbit/s with a round trip of 0.2 ms.
    #[must_use]
    pub fn rack() -> Self {
        let (delay, rate) = (Duration::from_micros(100), Some(Bitrate::from_kbps(10_000_000)));
        let params = LinkParams { delay, rate, ..LinkParams::default() };
        Self { participants: 500, params, narrow: None, seconds: 4 }
    }

    /// 175 Mbit/s offered to 200 Mbit/s with a round trip of 40 ms and 2 % loss.
    #[must_use]
    pub fn long_haul() -> Self {
        let (delay, rate) = (Duration::from_millis(20), Some(Bitrate::from_kbps(200_000)));
        let params = LinkParams { delay, rate, ..Self::lossy(2).params };
        Self { participants: 95, params, narrow: None, seconds: 8 }
    }

    /// Runs the call; `None` if the link's keys cannot be made.
    #[must_use]
    pub fn run(&self, seed: u64) -> Option<Outcome> {
        let tracks = self.participants * 2;
        let (mut origin, mut edge) = (Origin::new(tracks)?, Edge::new(tracks)?);
        let [mut forth, mut back] = [seed, seed + 1_000].map(|seed| Wire::new(self.params, seed));
        let mut mesh = VecDeque::new();
        for ms in 0..self.seconds * 1_000 {
            let time = Duration::from_millis(ms.into());
            let now = Instant(0) + time;
            if let Some((during, rate)) = &self.narrow {
                let rate = during.contains(&time).then_some(*rate).or(self.params.rate);
                forth.link.change(LinkParams { rate, ..self.params });
                if time == during.start + SECOND {
                    forth.queue_max = Duration::ZERO;
                }
            }
            while let Some((at, mut datagram)) = forth.arrival(now) {
                edge.receive(at, &mut datagram);
            }
            while let Some((at, mut datagram)) = back.arrival(now) {
                origin.link.receive(at, address(), &mut datagram).ok();
            }
            while let Some((_, (alias, request))) = mesh.pop_front_if(|(at, _)| *at <= now) {
                origin.on_request(now, alias, request);
            }
            for track in ms * tracks / 1_000..((ms + 1) * tracks / 1_000).min(tracks) {
                edge.subscribe(now, track);
            }
            origin.step(now, ms);
            edge.step(now);
            mesh.extend(edge.requests.drain(..).map(|request| (now + self.params.delay, request)));
            origin.link.transmit(now, &mut forth);
            edge.link.transmit(now, &mut back);
        }
        Some(self.outcome(edge.deliveries, forth.queue_max, origin.link.take_stats()))
    }

    fn outcome(&self, tracks: Vec<Vec<Delivery>>, queue: Duration, stats: LinkStats) -> Outcome {
        let measured = MEASURED_FROM..SECOND * (self.seconds - 1);
        let widened_at = self.narrow.as_ref().map_or(measured.end, |(during, _)| during.end);
        let (mut audio, mut video, mut numbered, mut frames, mut full) = (0, 0, 0, 0, 0);
        let mut recovered_at = widened_at;
        for (track, mut packets) in (0..).zip(tracks) {
            packets.retain(|p| {
                measured.contains(&p.captured_at) && p.at <= p.captured_at + LATE_AFTER
            });
            if is_audio(track) {
                audio += packets.len();
                continue;
            }
            packets.sort_by_key(|packet| packet.seq);
            video += packets.len();
            numbered += packets.first().zip(packets.last()).map_or(0, |(a, z)| z.seq - a.seq + 1);
            packets.dedup_by_key(|packet| packet.captured_at);
            frames += packets.len();
            let is_full = |packet: &&Delivery| packet.quality == Quality::High;
            full += packets.iter().filter(is_full).count();
            let since = packets.iter().rev().take_while(is_full).filter(|p| p.at >= widened_at);
            recovered_at = recovered_at.max(since.last().map_or(measured.end, |packet| packet.at));
        }
        let ms = (measured.end - measured.start).as_secs_f64() * 1e3 * f64::from(self.participants);
        let percent = |part: usize, whole: f64| (100.0 * part as f64 / whole.max(1.0)).min(100.0);
        Outcome {
            audio_missing: 100.0 - percent(audio, ms / 20.0),
            video_missing: 100.0 - percent(video, numbered as f64),
            frames: percent(frames, ms / 33.0),
            full_size: percent(full, ms / 33.0),
            queue,
            recovery: recovered_at - widened_at,
            stats,
        }
    }
}
