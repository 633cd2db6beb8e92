//! Tests of time to first frame and of its cost to existing viewers.

use core::time::Duration;

use crate::media::joins::{self, JoinParams, JoinStats};

const SEEDS: core::ops::Range<u64> = 1..6;

fn come(seed: u64, every_ms: u64, keeps: bool) -> JoinStats {
    let [round_trip, every] = [100, every_ms].map(Duration::from_millis);
    joins::run(&JoinParams { round_trip, every, viewers: 100, keeps }, seed)
}

#[test]
fn most_who_come_in_a_crowd_see_a_picture_at_once() {
    for seed in SEEDS {
        let (kept, asked) = (come(seed, 100, true), come(seed, 100, false));
        assert_eq!((kept.waits.len(), asked.waits.len()), (100, 100), "seed {seed}");
        let middle = |seen: &JoinStats| seen.waits[50];
        assert!(middle(&kept) < Duration::from_millis(5), "seed {seed}: {:?}", middle(&kept));
        assert!(middle(&asked) > Duration::from_millis(150), "seed {seed}: {:?}", middle(&asked));
        assert!(
            kept.keyframes <= asked.keyframes,
            "seed {seed}: {} {}",
            kept.keyframes,
            asked.keyframes
        );
    }
}

#[test]
fn who_comes_alone_waits_for_one_key_frame_and_no_longer() {
    for seed in SEEDS {
        let waits = come(seed, 5_000, true).waits;
        assert_eq!(waits.len(), 100, "seed {seed}");
        assert!(waits[99] < Duration::from_millis(150), "seed {seed}: {waits:?}");
    }
}
