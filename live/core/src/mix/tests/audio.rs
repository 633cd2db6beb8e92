//! Tests of audio mixing.

use proptest::prelude::*;
use proto::id::TrackKey;

use super::super::*;

/// A tone of 440 Hz at a sender's sample `at`.
fn tone(at: i64) -> Sample {
    [0.3 * (at as f32 * 0.057_595_87).sin(); 2]
}

/// Plays a tone whose sender's clock is off by `ppm`, in packets of 20 ms of which those that
/// `comes` refuses are lost, and returns what was heard in `seconds`.
fn play(ppm: i64, seconds: i64, comes: impl Fn(i64) -> bool) -> Vec<Sample> {
    let mut audio = AudioMix::default();
    let (mut heard, mut packet) = (Vec::new(), 0);
    for block in 0..seconds * 100 {
        // Packets come 60 ms before they are heard. The sender's samples are short by so many
        // millionths.
        while packet * 960 * (1_000_000 - ppm) / 1_000_000 <= block * 480 + 2_880 {
            let samples: Vec<_> = (packet * 960..packet * 960 + 960).map(tone).collect();
            if comes(packet) {
                audio.push(TrackKey(1), packet * 960 * (1_000_000 - ppm) / 1_000_000, &samples);
            }
            packet += 1;
        }
        let mut out = [[0.0; 2]; 480];
        audio.mix(block * 480, &mut out);
        heard.extend(out);
    }
    heard
}

/// The largest step between neighbours: a tone has small ones, a click a large one.
fn largest_step(heard: &[Sample]) -> f32 {
    heard.windows(2).map(|pair| (pair[1][0] - pair[0][0]).abs()).fold(0.0, f32::max)
}

#[test]
fn a_voice_in_step_passes_sample_for_sample() {
    let heard = play(0, 2, |_| true);
    assert_eq!(heard[4_800..], (4_800..96_000).map(tone).collect::<Vec<_>>());
}

#[test]
fn a_clock_that_runs_differently_is_followed_without_clicks() {
    for ppm in [-300, 300] {
        let heard = play(ppm, 60, |_| true);
        assert!(largest_step(&heard) < 0.03, "{ppm} ppm: a step of {}", largest_step(&heard));
        let silent = heard[4_800..].windows(200).any(|part| part.iter().all(|s| s[0].abs() < 0.01));
        assert!(!silent, "{ppm} ppm: a hole");
        // After a minute the tone is where it should be: compare its phase with what the sender
        // then plays.
        let at = 2_880_000 - 480;
        let sent = |at: i64| at * 1_000_000 / (1_000_000 - ppm);
        let off = (-60..60).min_by(|one, other| {
            let error = |shift: i64| {
                (0..200)
                    .map(|n| {
                        (heard[usize::try_from(at + n).unwrap()][0] - tone(sent(at + n) + shift)[0])
                            .powi(2)
                    })
                    .sum::<f32>()
            };
            error(*one).total_cmp(&error(*other))
        });
        assert!(off.unwrap().abs() < 48, "{ppm} ppm: {off:?} samples off");
    }
}

#[test]
fn only_the_loudest_are_heard_and_all_fade() {
    let mut audio = AudioMix::default();
    let mut last = [[0.0; 2]; 480];
    for block in 0..200 {
        for key in 0..40_u8 {
            let loud = if key < 16 { 0.04 } else { 0.01 };
            audio.push(TrackKey(key.into()), block * 480, &[[loud; 2]; 480]);
        }
        audio.mix(block * 480, &mut last);
    }
    assert!((last[479][0] - 0.64).abs() < 0.001, "{}", last[479][0]);
    (0..40).for_each(|key| audio.end(TrackKey(key)));
    audio.mix(200 * 480, &mut last);
    assert!(last[0][0] > 0.5 && last[479][0].abs() < 0.001, "ends softly");
    audio.mix(201 * 480, &mut last);
    assert!(last.iter().flatten().all(|value| value.abs() < 0.001));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]
    /// Whatever is lost: no click, nothing above full scale, and what comes is heard at its time.
    #[test]
    fn loss_makes_holes_but_no_clicks(lost in proptest::collection::vec(proptest::bool::weighted(0.3), 100)) {
        let heard = play(0, 2, |packet| !lost[usize::try_from(packet).unwrap() % 100]);
        prop_assert!(largest_step(&heard) < 0.05, "a step of {}", largest_step(&heard));
        for (packet, lost) in lost.iter().enumerate().take(95).skip(1) {
            let middle = packet * 960 + 480;
            if !lost {
                let sent = tone(i64::try_from(middle).unwrap());
                prop_assert!((heard[middle][0] - sent[0]).abs() < 1.0e-6);
            }
        }
    }
}

#[test]
fn a_track_on_one_channel_is_not_heard_on_the_other() {
    let mut audio = AudioMix::default();
    audio.set_channel(TrackKey(1), Channel::Right);
    audio.retain_channels(|_| true);
    audio.push(TrackKey(1), 0, &(0..960).map(tone).collect::<Vec<_>>());

    let mut out = [[0.0; 2]; 480];
    audio.mix(0, &mut out);
    assert!(out.iter().all(|[left, _]| left.abs() < 1e-9));
    assert!(out.iter().any(|[_, right]| *right > 0.25));
}
