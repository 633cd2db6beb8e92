//! Tests of calls across impaired links between nodes, in virtual time.

use core::time::Duration;

use crate::media::node_link::{Outcome, Scenario};

fn run(scenario: &Scenario, seed: u64) -> Outcome {
    let outcome = scenario.run(seed).unwrap();
    println!("seed {seed}: {outcome:.3?}");
    outcome
}

#[test]
fn random_loss_is_repaired_and_sheds_nothing() {
    for (percent, missing_max) in [(1, 0.01), (5, 0.1), (10, 0.3)] {
        for seed in 0..2 {
            let call = run(&Scenario::lossy(percent), seed);
            assert!(call.stats.retransmitted > 200 * percent);
            assert!(call.audio_missing.max(call.video_missing) <= missing_max);
            assert!(call.full_size > 99.0);
        }
    }
}

#[test]
fn a_narrowed_link_keeps_audio_and_a_short_queue_and_recovers() {
    for seed in 0..5 {
        let call = run(&Scenario::narrowing(5_000, seed), seed);
        assert!(call.audio_missing <= 0.1);
        assert!(call.queue <= Duration::from_millis(60));
        assert!(call.recovery <= Duration::from_secs(8));
        assert!(call.frames > 95.0, "video goes on at a smaller size");
    }
}

#[test]
fn a_link_too_narrow_for_the_smallest_video_pauses_some_and_keeps_audio() {
    let call = run(&Scenario::narrowing(1_500, 0), 0);
    assert!(call.audio_missing <= 2.0 && call.frames < 95.0);
    assert!(call.recovery <= Duration::from_secs(8));
}

#[test]
fn a_bottleneck_without_a_queue_is_found_by_its_loss() {
    let mut scenario = Scenario::narrowing(5_000, 0);
    scenario.params.queue = Duration::from_millis(8);
    let call = run(&scenario, 0);
    assert!(call.audio_missing <= 1.0 && call.frames > 90.0);
    assert!(call.recovery <= Duration::from_secs(8));
}

#[test]
fn jitter_and_reordering_are_not_congestion() {
    for is_ordered in [true, false] {
        let mut scenario = Scenario::lossy(0);
        scenario.params.jitter = Duration::from_millis(if is_ordered { 25 } else { 1 });
        scenario.params.is_ordered = is_ordered;
        let call = run(&scenario, 0);
        assert!(call.full_size > 99.0 && call.stats.retransmitted == 0);
    }
}

#[test]
fn wide_links_carry_what_is_offered() {
    let rack = run(&Scenario::rack(), 0);
    assert!(rack.full_size >= 99.0 && rack.stats.estimate.is_none());
    assert!(run(&Scenario::long_haul(), 0).full_size >= 95.0);
}
