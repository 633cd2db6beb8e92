use std::ops::Range;

use media_model::{passage::HighlightSignal, unit::Seconds};

use super::Dice;
use crate::{
    Cue,
    scenes::{
        landmarks::Landmarks,
        number::{length, whole},
        selection::{self, Criteria, Highlight, Scores},
        signals::{self, CHAT_LAG_S, LIKES_LAG_S},
        sound::{SAMPLE_RATE, Sound},
    },
};

const USUAL: Criteria = Criteria { count_max: 10, score_min: 0.4, merge_within_ms: 2_000 };

fn find(scores: Vec<f64>, criteria: Criteria, landmarks: &Landmarks) -> Vec<Highlight> {
    let end = u32::try_from(scores.len()).unwrap() * 1_000;
    let scores = Scores::from([(HighlightSignal::Audio, scores)]);
    selection::highlights(&scores, end, criteria, landmarks)
}

/// The seconds of the highlights, as pairs.
fn found(scores: Vec<f64>) -> Vec<[u32; 2]> {
    let found = find(scores, USUAL, &Landmarks::default());
    found.iter().map(|it| [it.time.start / 1_000, it.time.end / 1_000]).collect()
}

/// 100 s of a tone and of noise, with their amplitudes by the tenth of a second.
fn sound(amplitudes: impl Fn(u32) -> [f64; 2]) -> Sound {
    let mut dice = Dice(1);
    let mut sound = Sound::default();
    for window in 0..1_000 {
        let [tone, noise] = amplitudes(window);
        let sample = |at: u32| {
            let value = tone * (f64::from(at) * 0.2).sin() + noise * 2.45 * (dice.roll() - 0.5);
            (u16::try_from(whole(value + 32_768.0)).unwrap() ^ 0x8000).to_le_bytes()
        };
        sound.push(&(0..SAMPLE_RATE / 10).flat_map(sample).collect::<Vec<_>>());
    }
    sound
}

#[test]
fn cheering_needs_less_loudness_than_music_does() {
    let with = |event: [f64; 2]| {
        let sound = sound(|at| if (400..450).contains(&at) { event } else { [1_000.0, 0.0] });
        found(signals::audio(&sound))
    };
    assert_eq!(with([0.0, 1_800.0]), [[38, 46]]);
    assert_eq!(with([1_800.0, 0.0]), [[0; 2]; 0]);
    assert_eq!(with([4_000.0, 0.0]), [[38, 46]]);
}

#[test]
fn a_loud_opening_a_bang_and_a_lasting_change_are_no_highlights() {
    let sound = sound(|at| match at {
        ..80 | 300..303 | 600.. => [0.0, 8_000.0],
        200..210 => [0.0; 2],
        _ => [0.0, 1_000.0],
    });
    assert_eq!(found(signals::audio(&sound)), [[0; 2]; 0]);
    assert_eq!(sound.pauses().iter().filter(|pause| **pause == (20_000..21_000)).count(), 1);
}

#[test]
fn motion_counts_where_it_lasts() {
    let motion = |at| if (20..22).contains(&at) || (50..55).contains(&at) { 20.0 } else { 3.0 };
    assert_eq!(found(signals::motion(&(0..100).map(motion).collect::<Vec<_>>())), [[48, 56]]);
}

#[test]
fn keywords_count_as_whole_words_and_ratings_above_the_usual_one() {
    let texts = ["The goalkeeper waits", "What a\nGOAL.", "漂亮的进球啊", "Nothing"];
    let cue =
        |(text, at): (&str, u32)| Cue { time: at * 20_000..at * 20_000 + 3_000, text: text.into() };
    let cues: Vec<_> = texts.into_iter().zip(0..).map(cue).collect();
    let keywords = ["goal".into(), "进球".into()];
    assert_eq!(found(signals::words(&cues, &keywords, 80_000)), [[18, 24], [38, 44]]);

    let rated = |ratings: [f64; 4]| {
        let mut scores = vec![0.0; 80];
        let times = cues.iter().map(|cue| cue.time.clone());
        signals::add_ratings(&mut scores, &times.zip(ratings).collect::<Vec<_>>());
        found(scores)
    };
    assert_eq!(rated([0.2, 0.3, 0.2, 0.9]), [[58, 64]]);
    assert_eq!(rated([0.8; 4]), [[0; 2]; 0]);
}

/// The reactions to an hour: by chance, greetings, and surges 2 to 10 s after each moment.
fn audience(dice: &mut Dice, usual: f64, moments: &[u32]) -> Vec<u32> {
    let count = |second: u32| {
        let is_surge = moments.iter().any(|moment| (moment + 2..moment + 10).contains(&second));
        let greetings = 8.0 * (usual + 0.5) * (-f64::from(second.abs_diff(15)) / 12.0).exp();
        let rate = usual + greetings + if is_surge { 2.0 * usual + 1.2 } else { 0.0 };
        (0..400).map(|_| u32::from(dice.roll() < rate / 400.0)).sum()
    };
    (0..3_600).map(count).collect()
}

#[test]
fn an_audience_shows_eight_of_ten_moments_and_neither_its_greetings_nor_chance() {
    for (seed, usual) in [(101, 0.05), (102, 1.0), (103, 20.0)] {
        for lag_s in [LIKES_LAG_S, CHAT_LAG_S] {
            let mut dice = Dice(seed + 10 * lag_s as u64);
            let moments: Vec<_> = (1..=10).map(|at| at * 320 + dice.below(200)).collect();
            let mut find = |moments: &[u32]| {
                let counts = audience(&mut dice, usual, moments);
                found(signals::audience(&counts, Seconds(1.0), lag_s, 3_600_000))
            };

            let passages = find(&moments);
            let is_shown = |at: &&u32| passages.iter().any(|[from, to]| (from..to).contains(at));
            let shown = moments.iter().filter(is_shown).count();
            let by_chance = find(&[]);
            println!("{usual} a second, lag {lag_s}: {shown} of 10; by chance {by_chance:?}");
            assert!(shown >= 8, "{moments:?} {passages:?}");
            assert!(by_chance.len() <= 1 && by_chance.iter().all(|[start, _]| *start > 60));
        }
    }
}

fn three_events() -> Vec<f64> {
    let score = |at| match at {
        10..14 => 0.5,
        30..36 => 0.9,
        60..64 => 0.7,
        _ => 0.0,
    };
    (0..100).map(score).collect()
}

#[test]
fn count_threshold_and_merging_choose_passages_whose_edges_are_cuts_and_pauses() {
    let landmarks = Landmarks {
        cuts: vec![26_500],
        pauses: vec![1_000..2_000, 38_000..39_000],
        frame_rate: 0.0,
    };
    let times = |criteria| -> Vec<[u32; 2]> {
        let found = find(three_events(), criteria, &landmarks);
        found.iter().map(|it| [it.time.start, it.time.end]).collect()
    };
    assert_eq!(times(Criteria { count_max: 1, ..USUAL }), [[26_500, 38_150]]);
    assert_eq!(times(Criteria { score_min: 0.6, ..USUAL }), [[26_500, 38_150], [58_000, 65_000]]);
    let merging = Criteria { merge_within_ms: 15_000, ..USUAL };
    assert_eq!(times(merging), [[8_000, 38_150], [58_000, 65_000]]);
}

#[test]
fn a_reel_has_the_wanted_length_and_the_best_passages_in_the_order_of_time() {
    let highlights = find(three_events(), USUAL, &Landmarks::default());
    let reel = |wanted_ms| selection::excerpts(&highlights, Some(wanted_ms), 100_000);
    let total = |reel: &[Range<u32>]| reel.iter().map(length).sum::<u32>();

    for wanted_ms in (3_000..53_000).step_by(700) {
        let reel = reel(wanted_ms);
        assert_eq!(total(&reel), wanted_ms);
        assert!(reel.windows(2).all(|pair| pair[0].end <= pair[1].start));
        assert!(reel.iter().any(|excerpt| excerpt.contains(&30_000)), "{reel:?}");
    }
    assert_eq!(total(&reel(90_000)), 53_000);
}
