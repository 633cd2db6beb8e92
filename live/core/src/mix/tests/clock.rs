//! Tests of the mixer's video and audio clocks.

use std::time::Duration;

use proptest::prelude::*;
use proto::time::Instant;

use super::super::*;

#[test]
fn key_frames_stay_on_their_grid_when_some_are_late_or_refused() {
    let mut frames = VideoClock::new(Instant(0), 30, Duration::from_secs(2));
    let mut keys = Vec::new();
    let mut now = 0;
    while now < 9_000_000 {
        now = frames.due_at().0;
        // The processor is away where the second and the third key frame would be.
        now += if now == 2_000_000 || now == 4_000_000 { 100_000 } else { 0 };
        let tick = frames.take(Instant(now)).unwrap();
        if now == 6_000_000 {
            assert!(tick.keyframe);
            frames.give_back(&tick);
        } else if tick.keyframe {
            keys.push(tick.time.as_ms());
        }
    }
    assert_eq!(keys, [0, 2_100, 4_100, 6_033, 8_000]);
}

#[test]
fn another_rate_goes_on_from_where_the_last_one_was() {
    let mut frames = VideoClock::new(Instant(0), 30, Duration::from_secs(2));
    let take = |frames: &mut VideoClock| frames.take(frames.due_at()).unwrap();
    for _ in 0..30 {
        take(&mut frames);
    }
    let before = take(&mut frames);
    assert_eq!((before.time.as_ms(), before.keyframe), (1_000, false));
    for (fps, next, after) in [(30, 1_033, 1_066), (25, 1_120, 1_160), (60, 1_200, 1_216)] {
        frames.change(fps, Duration::from_secs(2));
        let [first, second] = [(); 2].map(|()| take(&mut frames));
        assert_eq!((first.time.as_ms(), first.keyframe, first.late), (next, true, 0), "{fps}");
        assert_eq!((second.time.as_ms(), second.keyframe), (after, false), "{fps}");
    }
}

proptest! {
    /// However late the processor comes: frames stand on whole multiples of their duration and only
    /// grow, none is older than one duration when it is taken, and each is counted once, as taken
    /// or as late.
    #[test]
    fn pictures_are_regular_and_lateness_never_adds_up(fps in 1_u32..=60, waits in proptest::collection::vec(0_u64..200_000, 1..300)) {
        let mut frames = VideoClock::new(Instant(7), fps, Duration::from_secs(2));
        let (mut now, mut counted, mut last) = (7, 0, None);
        for wait in waits {
            now += wait;
            while let Some(tick) = frames.take(Instant(now)) {
                counted += u64::from(tick.late) + 1;
                let frame = tick.time.as_ticks(fps);
                prop_assert_eq!(frame + 1, counted);
                prop_assert_eq!(crate::media::Time::from_ticks(frame, fps), tick.time);
                prop_assert!(last.is_none_or(|last| last < tick.time));
                prop_assert!(now - 7 - tick.time.0 <= 1_000_000 / u64::from(fps) + 1);
                last = Some(tick.time);
            }
            prop_assert!(frames.due_at() > Instant(now));
        }
    }

    /// Audio comes in blocks without a hole or a sample twice, and is never more than a block
    /// behind.
    #[test]
    fn audio_is_continuous(waits in proptest::collection::vec(0_u64..500_000, 1..100)) {
        let mut samples = AudioClock::new(Instant(7), 480);
        let (mut now, mut next) = (7, 0);
        for wait in waits {
            now += wait;
            while let Some(first) = samples.take(Instant(now)) {
                prop_assert_eq!(first, next);
                next += 480;
            }
            prop_assert!(samples.due_at() > Instant(now));
            prop_assert!(samples.position(Instant(now)) < i64::try_from(next).unwrap() + 481);
        }
    }
}

#[test]
fn after_standing_still_for_minutes_audio_goes_on_from_now() {
    let mut samples = AudioClock::new(Instant(0), 480);
    let first = samples.take(Instant(600_000_000)).unwrap();
    assert_eq!((first % 480, first / 48_000), (0, 599));
    let left = std::iter::from_fn(|| samples.take(Instant(600_000_000))).count();
    assert!(left <= 1, "{left} blocks more");
}
