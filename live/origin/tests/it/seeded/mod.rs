//! A seeded property test: whatever the standards let an encoder do, FLV, HLS, the recording and a
//! target have its frames with their sync, or count what they lack.
//!
//! The node's pure parts run on a made-up clock, and FFmpeg decodes what they put out.
//! `SEEDS=0..500` searches other seeds than CI does.
//!
//! Codemap: `clips` what FFmpeg encodes once; `test_stream` what a seed makes of that; `ways` the
//! protocols in, with `transport_stream`; `outputs` the node; `judge` FFmpeg's decoding, and the
//! comparison. `inputs` and `open_gops` are tests of their own with the same parts.

mod clips;
mod inputs;
mod judge;
mod open_gops;
mod outputs;
mod test_stream;
mod transport_stream;
mod ways;

use std::ops::Range;

use self::{
    clips::Clips,
    test_stream::{Plan, TestStream},
};

const SEEDS_OF_CI: Range<u64> = 0..8;

/// A generator of numbers (SplitMix64).
struct Dice(u64);

impl Dice {
    fn below(&mut self, limit: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mixed = (self.0 ^ self.0 >> 30).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94D0_49BB_1331_11EB);
        usize::try_from((mixed ^ mixed >> 31) % limit as u64).unwrap()
    }

    fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }

    /// Microseconds up to so many milliseconds.
    fn us_below_ms(&mut self, ms: usize) -> u64 {
        self.below(ms) as u64 * 1_000
    }
}

fn seeds() -> Range<u64> {
    let Ok(text) = std::env::var("SEEDS") else { return SEEDS_OF_CI };
    let (from, to) = text.split_once("..").expect("SEEDS is like 0..500");
    from.parse().unwrap()..to.parse().unwrap()
}

#[tokio::test]
async fn what_goes_in_comes_out_whole_or_is_counted_as_dropped() {
    let clips = Clips::encoded().await;
    let mut failures = Vec::new();
    for seed in seeds() {
        let mut dice = Dice(seed);
        let plan = Plan::draw(seed, &mut dice);
        let test_stream = TestStream::make(&plan, clips, &mut dice);
        let outputs = outputs::run(ways::send(&plan, &test_stream, &mut dice));
        if let Err(fault) = judge::compare(&plan, &test_stream, &outputs).await {
            failures.push(format!("SEEDS={seed}..{}: {fault}\n  {plan:?}", seed + 1));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
