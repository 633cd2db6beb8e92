//! Tests of the stall filter, on a simulated path with a sender that reacts to reported delay.

use super::*;

const BYTES: usize = 1_200;
const BITS: u64 = 9_600;
const KBPS_MAX: u64 = 2_500;
/// The simulated sender adjusts its rate so often.
const ROUND: Duration = ms(200);
const SEEDS: std::ops::Range<u64> = 0..20;

const fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

fn send_time(at: Instant) -> u32 {
    u32::try_from(((at.0 << 18) / 1_000_000) & 0xff_ffff).unwrap()
}

/// A bottleneck whose queue has no end. Behind it packets are held up in order, by a time that
/// changes every 50 to 250 ms, as `stoa-chaos shape --jitter` does.
#[derive(Default)]
struct Path {
    kbps: u64,
    jitter_ms: u64,
    seed: u64,
    free_at: Instant,
    held: Duration,
    held_until: Instant,
    latest: Instant,
}

impl Path {
    fn new(kbps: u64, jitter_ms: u64, seed: u64) -> Self {
        Self { kbps, jitter_ms, seed, ..Self::default() }
    }

    fn random_up_to(&mut self, most: u64) -> u64 {
        self.seed = self.seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.seed >> 33) % (most + 1)
    }

    /// When a packet arrives.
    fn send(&mut self, now: Instant) -> Instant {
        self.free_at = self.free_at.max(now) + Duration::from_micros(BITS * 1_000 / self.kbps);
        if self.free_at >= self.held_until {
            self.held = ms(self.random_up_to(self.jitter_ms));
            self.held_until = self.free_at + ms(50 + self.random_up_to(200));
        }

        let noise = Duration::from_micros(self.random_up_to(3_000));
        self.latest = self.latest.max(self.free_at + self.held + noise);
        self.latest
    }
}

/// What became of a call in its second minute.
#[derive(Debug, Default)]
struct Outcome {
    mean_kbps: u64,
    longest_queue: Duration,
    /// In both minutes.
    most_hidden: Duration,
}

/// A sender with the essence of libwebrtc's rule. If the reported delay rises by 5 % of the time,
/// it goes to 85 % of the reported rate. Otherwise it adds 8 % a second.
fn call(mut path: Path, is_filtered: bool) -> Outcome {
    let mut filter = StallFilter::default();
    let mut outcome = Outcome::default();
    let mut now = Instant(0);
    let mut kbps = KBPS_MAX;
    let mut last_sent = now;
    let mut last_reported = now;

    while now < Instant(120_000_000) {
        let measured = now >= Instant(60_000_000);
        let round_ends = now + ROUND;
        let sent_before = last_sent;
        let reported_before = last_reported;
        let mut bits = 0;

        while now < round_ends {
            let arrived_at = path.send(now);
            let stalled = filter.on_packet(arrived_at, Some(send_time(now)), BYTES);
            outcome.most_hidden = outcome.most_hidden.max(stalled);
            last_reported = if is_filtered { arrived_at - stalled } else { arrived_at };
            last_sent = now;
            bits += BITS;
            now = now + Duration::from_micros(BITS * 1_000 / kbps);
        }

        let took = last_reported.since(reported_before);
        if took > last_sent.since(sent_before) + ROUND / 20 {
            let reported_kbps = bits / u64::try_from(took.as_millis()).unwrap();
            kbps = (reported_kbps * 85 / 100).max(100);
        } else {
            kbps = (kbps + kbps.div_ceil(64)).min(KBPS_MAX);
        }

        if measured {
            outcome.mean_kbps += bits;
            outcome.longest_queue = outcome.longest_queue.max(path.free_at.since(now));
        }
    }
    Outcome { mean_kbps: outcome.mean_kbps / 60_000, ..outcome }
}

#[test]
fn a_sender_keeps_its_rate_under_a_second_of_jitter() {
    for seed in SEEDS {
        let told_all = call(Path::new(20_000, 1_000, seed), false);
        assert!(told_all.mean_kbps < 200, "seed {seed}: {told_all:?}");

        let filtered = call(Path::new(20_000, 1_000, seed), true);
        assert!(filtered.mean_kbps > 1_500, "seed {seed}: {filtered:?}");
    }
}

#[test]
fn nothing_of_a_bottleneck_is_hidden() {
    for kbps in [150, 300, 750, 2_000] {
        let outcome = call(Path::new(kbps, 0, 1), true);
        assert_eq!(outcome.most_hidden, Duration::ZERO, "{kbps} kbit/s");
        assert!(outcome.mean_kbps <= kbps, "{kbps} kbit/s: {outcome:?}");
    }
}

#[test]
fn a_sender_backs_off_at_a_bottleneck_under_a_second_of_jitter() {
    for (seed, kbps) in SEEDS.flat_map(|seed| [(seed, 300), (seed, 750), (seed, 1_500)]) {
        let outcome = call(Path::new(kbps, 1_000, seed), true);
        let about = format!("seed {seed}, {kbps} kbit/s: {outcome:?}");
        assert!((kbps / 2..=kbps * 102 / 100).contains(&outcome.mean_kbps), "{about}");
        // At worst the sender sees the queue only when no more can be hidden, and reacts then.
        assert!(outcome.longest_queue < HIDDEN_MAX + ROUND, "{about}");
    }
}

/// What is hidden of packets that are sent 10 ms apart, each with its delay in milliseconds.
fn hidden_ms(delays: impl IntoIterator<Item = u64>) -> Vec<u128> {
    let mut filter = StallFilter::default();
    // The send time wraps at 64 s.
    let mut sent_at = Instant(63_950_000);
    let hide = |delay| {
        sent_at = sent_at + ms(10);
        let stalled = filter.on_packet(sent_at + ms(delay), Some(send_time(sent_at)), BYTES);
        (stalled.as_micros() + 500) / 1_000
    };
    delays.into_iter().map(hide).collect()
}

#[test]
fn a_stall_is_hidden_until_it_has_drained_and_the_queue_after_it_is_not() {
    let stall = (0..=30).rev().map(|step| step * 10);
    let queue = (1..=50).map(|step| step * 10);
    let hidden = hidden_ms([0; 10].into_iter().chain(stall).chain(queue));

    assert_eq!(hidden[9..13], [0, 300, 290, 280]);
    assert_eq!(hidden[40..], [0; 51]);
}

#[test]
fn small_steps_are_hidden_only_after_a_stall() {
    assert_eq!(hidden_ms([0, 0, 0, 60, 60]), [0; 5]);
    assert_eq!(hidden_ms([0, 0, 0, 200, 200, 260]), [0, 0, 0, 200, 200, 260]);
}

#[test]
fn of_a_path_that_gets_very_slow_only_the_first_packets_are_hidden() {
    let slow = (1..=20).map(|step| step * 150);
    let hidden = hidden_ms([0; 10].into_iter().chain(slow));

    assert_eq!(hidden.into_iter().max(), Some(600));
}

#[test]
fn what_is_hidden_is_bounded_and_forgotten() {
    let hidden = hidden_ms([0; 10].into_iter().chain(std::iter::repeat_n(3_000, 26_000)));

    assert_eq!(hidden[10], HIDDEN_MAX.as_millis());
    assert_eq!(hidden.last(), Some(&0));
}

#[test]
fn a_clock_step_an_overtaken_packet_and_a_missing_send_time_are_no_stalls() {
    let mut filter = StallFilter::default();
    let mut hidden = |arrived_ms: u64, sent_ms: Option<u64>| {
        let sent = sent_ms.map(|at| send_time(Instant(at * 1_000)));
        filter.on_packet(Instant(arrived_ms * 1_000), sent, BYTES)
    };

    assert_eq!(hidden(1_000, Some(1_000)), Duration::ZERO);
    assert_eq!(hidden(1_500, Some(900)), Duration::ZERO, "overtaken");
    assert_eq!(hidden(66_000, Some(66_000)), Duration::ZERO, "silent for a wrap");
    assert!(hidden(66_500, Some(66_010)) > ms(400));
    assert_eq!(hidden(66_510, None), Duration::ZERO);
    assert_eq!(hidden(66_520, Some(66_030)), Duration::ZERO);
    assert_eq!(hidden(67_000, Some(66_040)), Duration::ZERO, "some packets have no send time");
}

#[test]
fn a_stall_is_hidden_after_half_a_wrap_of_silence() {
    let mut filter = StallFilter::default();
    let mut hidden = |arrived_ms: u64, sent_ms: u64| {
        let sent = send_time(Instant(sent_ms * 1_000));
        filter.on_packet(Instant(arrived_ms * 1_000), Some(sent), BYTES)
    };

    assert_eq!(hidden(1_000, 1_000), Duration::ZERO);
    assert_eq!(hidden(41_000, 41_000), Duration::ZERO);
    assert_eq!((hidden(41_500, 41_010).as_micros() + 500) / 1_000, 490);
}
