//! Congestion control over links, with some seeds each: what happens to a single call is luck, what
//! holds for all is a property.

use core::time::Duration;

use proto::{time::Instant, unit::Bitrate};

use crate::{
    link::{Link, LinkParams, Loss},
    media::flow::{Demand, Flow, Sample, TICK},
};

const SEEDS: core::ops::Range<u64> = 1..6;

fn kbps(kbps: u64) -> Bitrate {
    Bitrate::from_kbps(kbps)
}

fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

/// The layers of a camera, together with its audio.
fn layers() -> Demand {
    Demand::Layers(vec![kbps(150), kbps(500), kbps(1_250), kbps(2_500)])
}

fn clean() -> LinkParams {
    LinkParams { delay: ms(25), ..LinkParams::default() }
}

/// Lets one flow run over a link that changes each second. Its reports take a path that loses and
/// delays as much.
fn run(seed: u64, demand: Demand, seconds: u64, terms: impl Fn(u64) -> LinkParams) -> Vec<Sample> {
    let mut link = Link::new(terms(0), seed);
    let back = LinkParams { rate: None, ..terms(0) };
    let mut flow = Flow::new(Instant(0), kbps(300), demand, back, seed + 100);
    for tick in 0..seconds * 1_000 {
        if tick % 1_000 == 0 {
            link.change(terms(tick / 1_000));
        }
        flow.tick(Instant(0) + TICK * u32::try_from(tick).unwrap(), &mut link);
    }
    flow.samples
}

/// The samples from one second to another.
fn between(samples: &[Sample], from: u64, to: u64) -> impl Iterator<Item = &Sample> {
    samples.iter().filter(move |s| s.at.0 > from * 1_000_000 && s.at.0 <= to * 1_000_000)
}

fn mean<'s>(samples: impl Iterator<Item = &'s Sample>, what: fn(&Sample) -> u64) -> u64 {
    let all: Vec<u64> = samples.map(what).collect();
    all.iter().sum::<u64>() / all.len() as u64
}

fn sent(sample: &Sample) -> u64 {
    sample.sent.as_bps() / 1_000
}

fn arrived(sample: &Sample) -> u64 {
    sample.arrived.as_bps() / 1_000
}

fn way(sample: &Sample) -> u64 {
    u64::try_from(sample.delay.as_millis()).unwrap()
}

#[test]
fn a_capacity_that_falls_to_a_quarter_and_comes_back_is_followed() {
    for seed in SEEDS {
        let samples = run(seed, layers(), 40, |second| {
            let is_narrow = (10..25).contains(&second);
            LinkParams { rate: Some(kbps(if is_narrow { 750 } else { 3_000 })), ..clean() }
        });
        assert!(mean(between(&samples, 5, 10), sent) > 2_200, "seed {seed}");
        // A second later the queue is gone and the layer that fits comes through at once.
        let narrow = mean(between(&samples, 12, 25), arrived);
        assert!((400..750).contains(&narrow), "seed {seed}: {narrow}");
        assert!(mean(between(&samples, 12, 25), way) < 100, "seed {seed}");
        // Five seconds after the capacity the full layer is back.
        let back = mean(between(&samples, 30, 32), sent);
        assert!(back > 2_200, "seed {seed}: {back}");
    }
}

#[test]
fn random_loss_does_not_starve_the_rate() {
    let losses = [
        Loss::Independent(100),
        Loss::Independent(400),
        Loss::Independent(600),
        Loss::Bursty { permille: 300, spell: ms(40) },
    ];
    for (seed, loss) in SEEDS.flat_map(|seed| losses.map(|loss| (seed, loss))) {
        let samples = run(seed, layers(), 30, |_| LinkParams { loss, ..clean() });
        let rate = mean(between(&samples, 20, 30), sent);
        assert!(rate > 2_000, "seed {seed}, {loss:?}: {rate}");
    }
}

#[test]
fn a_second_of_jitter_does_not_starve_the_rate() {
    for (seed, is_ordered) in SEEDS.flat_map(|seed| [(seed, true), (seed, false)]) {
        let terms = LinkParams { jitter: ms(1_000), is_ordered, ..clean() };
        let samples = run(seed, layers(), 40, |_| terms);
        let rate = mean(between(&samples, 30, 40), sent);
        assert!(rate > 1_100, "seed {seed}, ordered {is_ordered}: {rate}");
    }
}

#[test]
fn a_narrow_link_is_filled_without_a_standing_queue() {
    for (seed, rate) in SEEDS.flat_map(|seed| [400, 3_000].map(|rate| (seed, rate))) {
        let terms = LinkParams { rate: Some(kbps(rate)), ..clean() };
        let samples = run(seed, Demand::Elastic(kbps(8_000)), 30, |_| terms);
        let got = mean(between(&samples, 10, 30), arrived);
        assert!(got > rate * 85 / 100, "seed {seed}: {got} of {rate}");
        let way = mean(between(&samples, 10, 30), way);
        assert!(way < 180, "seed {seed}, {rate}: {way} ms");
    }
}

#[test]
fn a_policer_is_met_at_its_rate() {
    for seed in SEEDS {
        // It holds a moment's packets and drops the rest: no delay tells of it.
        let terms = LinkParams { rate: Some(kbps(2_000)), queue: ms(50), ..clean() };
        let samples = run(seed, Demand::Elastic(kbps(8_000)), 40, |_| terms);
        let (sent, got) =
            (mean(between(&samples, 10, 40), sent), mean(between(&samples, 10, 40), arrived));
        assert!(got > 1_600 && sent - got < 200, "seed {seed}: {got} of {sent}");
    }
}

#[test]
fn an_outage_costs_little_more_than_itself() {
    for seed in SEEDS {
        let is_out = |second| (20..23).contains(&second);
        let samples = run(seed, layers(), 30, |second| LinkParams {
            loss: Loss::Independent(if is_out(second) { 1_000 } else { 0 }),
            ..clean()
        });
        assert!(mean(between(&samples, 22, 23), sent) < 1_500, "seed {seed}");
        assert!(mean(between(&samples, 25, 30), sent) > 2_200, "seed {seed}");
    }
}

#[test]
fn a_way_that_becomes_longer_is_soon_known_from_a_queue() {
    for seed in SEEDS {
        let samples = run(seed, layers(), 30, |second| LinkParams {
            delay: ms(if second < 15 { 25 } else { 150 }),
            rate: Some(kbps(10_000)),
            ..LinkParams::default()
        });
        let (before, after) =
            (mean(between(&samples, 10, 15), sent), mean(between(&samples, 18, 30), sent));
        assert!(after >= before * 95 / 100, "seed {seed}: {before} {after}");
    }
}

#[test]
fn an_estimate_does_not_fall_because_little_is_sent() {
    for seed in SEEDS {
        let mut link = Link::new(LinkParams { rate: Some(kbps(4_000)), ..clean() }, seed);
        let mut flow = Flow::new(Instant(0), kbps(300), layers(), clean(), seed);
        let mut now = Instant(0);
        for (seconds, demand) in
            [(10, layers()), (60, Demand::Layers(vec![kbps(50)])), (3, layers())]
        {
            flow.want(demand);
            for _ in 0..seconds * 1_000 {
                flow.tick(now, &mut link);
                now = now + TICK;
            }
        }
        let least = between(&flow.samples, 10, 70).map(|sample| sample.estimate).min().unwrap();
        assert!(least > kbps(2_500), "seed {seed}: {least}");
        assert!(mean(between(&flow.samples, 72, 73), sent) > 2_000, "seed {seed}");
    }
}

#[test]
fn flows_share_a_link() {
    for (seed, count) in SEEDS.flat_map(|seed| [(seed, 2), (seed, 5)]) {
        let terms = LinkParams { rate: Some(kbps(1_500 * count)), ..clean() };
        let mut link = Link::new(terms, seed);
        let flow = |nth| {
            Flow::new(Instant(0), kbps(300), Demand::Elastic(kbps(4_000)), clean(), seed * 10 + nth)
        };
        let mut flows: Vec<Flow> = Vec::new();
        for tick in 0..90_000_u64 {
            // They come one after the other, not together.
            if tick % 2_000 == 0 && tick / 2_000 < count {
                flows.push(flow(tick / 2_000));
            }
            for flow in &mut flows {
                flow.tick(Instant(tick * 1_000), &mut link);
            }
        }
        let rates: Vec<f64> =
            flows.iter().map(|f| mean(between(&f.samples, 50, 90), arrived) as f64).collect();
        let sum: f64 = rates.iter().sum();
        // Jain's index: 1 when all have the same, 1/n when one has all.
        let fairness =
            sum * sum / (rates.iter().map(|rate| rate * rate).sum::<f64>() * count as f64);
        assert!(fairness > 0.8, "seed {seed}: {rates:?}");
        assert!(sum > 1_500.0 * count as f64 * 0.85, "seed {seed}: {rates:?}");
        let way = mean(between(&flows[0].samples, 50, 90), way);
        assert!(way < 200, "seed {seed}: {way} ms");
    }
}
