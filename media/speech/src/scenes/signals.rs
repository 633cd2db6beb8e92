//! How much each second of a video stands out, by each signal, from 0 to 1. Pure.
//!
//! Every signal is judged against its own surroundings. So a video that is loud, busy or popular
//! throughout has no highlights.

use std::ops::Range;

use media_model::unit::Seconds;

use crate::{
    Cue,
    scenes::{
        number::{SECOND, milliseconds, percentile, runs, seconds_of, time_of, within},
        sound::Sound,
    },
};

/// The surroundings of a second reach so far to each side, and leave out the nearest seconds,
/// which belong to the same event.
const SURROUNDINGS_S: usize = 60;
const GUARD_S: usize = 6;
/// Fewer seconds than this before the end say nothing about what is usual.
const FOLLOWING_S_MIN: usize = 10;
/// What is usual may be exceeded for a quarter of the time.
const USUAL_PERCENTILE: usize = 75;
/// So early, an opening tune may be more than a quarter of all that came before.
const OPENING_S: usize = 50;
const OPENING_PERCENTILE: usize = 50;
/// A sound does not stand out just because there was silence around it.
const LEVEL_FLOOR_DB: f64 = -50.0;
/// Added to the motion, so that a still picture's flicker is no multiple of anything.
const MOTION_FLOOR: f64 = 2.0;
/// Reactions are counted in a window of this many seconds to each side.
const REACTION_REACH_S: usize = 3;
/// How long after a moment its likes arrive, and its messages, which must be typed.
pub(crate) const LIKES_LAG_S: usize = 4;
pub(crate) const CHAT_LAG_S: usize = 7;
/// A surge that begins within this time, and within the first fifth, is viewers saying hello.
const GREETINGS_S: usize = 30;
/// Exclamations mean nothing where more than one cue in so many has one.
const EXCLAMATIONS_RARITY: usize = 5;
/// Words count for no longer, whatever their cue says.
const CUE_S_MAX: usize = 60;
/// A rating counts from here, or from the median if that is higher.
const RATING_FLOOR: f64 = 0.3;

/// Loudness above the surroundings. Cheering needs less of it, and counts for more.
pub(crate) fn audio(sound: &Sound) -> Vec<f64> {
    let levels: Vec<_> = sound.loudness().iter().map(|db| db.max(LEVEL_FLOOR_DB)).collect();
    let rises = rises(&smoothed(&levels, 1));
    let score = |(rise_db, noisiness): (&f64, f64)| {
        let loud = 0.7 * saturated(*rise_db, 3.0, 10.0);
        let cheering = 0.9 * saturated(*rise_db, 1.0, 7.0);
        if noisiness >= 0.7 { cheering } else { loud }
    };
    rises.iter().zip(smoothed(&sound.noisiness(), 1)).map(score).collect()
}

/// Motion above the surroundings, for three seconds at least: a dissolve is shorter.
pub(crate) fn motion(motion: &[f64]) -> Vec<f64> {
    let doublings: Vec<_> = motion.iter().map(|motion| (motion + MOTION_FLOOR).log2()).collect();
    let rises = rises(&smoothed(&doublings, 2));
    rises.iter().map(|rise| 0.7 * saturated(*rise, 0.4, 1.4)).collect()
}

/// Surges of reactions, moved back to what caused them. `counts` are of intervals from the start.
pub(crate) fn audience(counts: &[u32], interval: Seconds, lag_s: usize, end: u32) -> Vec<f64> {
    let rates = per_second(counts, milliseconds(interval), end);
    let sum = |at: usize| -> f64 {
        within(&rates, at.saturating_sub(REACTION_REACH_S)..at + REACTION_REACH_S + 1).iter().sum()
    };
    let sums: Vec<_> = (0..rates.len()).map(sum).collect();

    let score = |(sum, rise): (&f64, f64)| {
        let usual = sum - rise;
        // Chance moves a count by about its root. A large audience must also do half as much again.
        let surprise = saturated(rise / (usual + 1.0).sqrt(), 2.5, 5.5);
        0.9 * surprise.min(saturated(rise / (usual + 1.0), 0.3, 1.0))
    };
    let mut scores: Vec<_> = sums.iter().zip(rises(&sums)).map(score).collect();

    let greetings_s = GREETINGS_S.min(scores.len() / 5);
    let surges = runs(&scores, |score| *score > 0.0);
    let greeted = surges.iter().rfind(|surge| surge.start < greetings_s).map_or(0, |it| it.end);
    scores.iter_mut().take(greeted).for_each(|score| *score = 0.0);
    scores.into_iter().skip(lag_s).collect()
}

/// Cues with one of the caller's keywords, and rare exclamations.
pub(crate) fn words(cues: &[Cue], keywords: &[String], end: u32) -> Vec<f64> {
    let exclaims = |cue: &Cue| cue.text.contains(['!', '！']);
    let are_rare =
        cues.iter().filter(|cue| exclaims(cue)).count() * EXCLAMATIONS_RARITY <= cues.len();
    let keywords: Vec<_> = keywords.iter().map(|keyword| normalised(keyword)).collect();

    let mut scores = vec![0.0; end.div_ceil(SECOND) as usize];
    for cue in cues {
        let text = normalised(&cue.text);
        if keywords.iter().any(|keyword| mentions(&text, keyword)) {
            raise(&mut scores, &cue.time, 0.8);
        } else if are_rare && exclaims(cue) {
            raise(&mut scores, &cue.time, 0.45);
        }
    }
    scores
}

/// Adds a language model's ratings of passages, as far as they are above its usual one.
pub(crate) fn add_ratings(scores: &mut [f64], rated: &[(Range<u32>, f64)]) {
    let ratings: Vec<_> = rated.iter().map(|(_, rating)| *rating).collect();
    let usual = percentile(&ratings, 49).unwrap_or(0.0).max(RATING_FLOOR);
    for (time, rating) in rated {
        raise(scores, time, 0.8 * saturated(*rating, usual + 0.1, usual + 0.6));
    }
}

fn raise(scores: &mut [f64], time: &Range<u32>, least: f64) {
    let seconds = seconds_of(time);
    for score in scores.iter_mut().take(seconds.end).skip(seconds.start).take(CUE_S_MAX) {
        *score = score.max(least);
    }
}

/// In lower case, with single spaces.
fn normalised(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase()
}

/// Whether a keyword is there as whole words. Scripts from Thai on have no spaces between words.
fn mentions(text: &str, keyword: &str) -> bool {
    let is_letter = |letter: char| letter.is_alphanumeric() && letter < '\u{e00}';
    text.match_indices(keyword).any(|(at, _)| {
        let (before, rest) = text.split_at(at);
        let after = rest.split_at(keyword.len()).1;
        let continues_before = before.ends_with(is_letter) && keyword.starts_with(is_letter);
        let continues_after = after.starts_with(is_letter) && keyword.ends_with(is_letter);
        !continues_before && !continues_after
    })
}

/// Spreads the counts of intervals over the seconds up to `end`.
fn per_second(counts: &[u32], interval_ms: u32, end: u32) -> Vec<f64> {
    let mut rates = vec![0.0; end.div_ceil(SECOND) as usize];
    for (index, count) in counts.iter().enumerate() {
        let seconds = seconds_of(&(time_of(index, interval_ms)..time_of(index + 1, interval_ms)));
        for rate in rates.iter_mut().take(seconds.end).skip(seconds.start) {
            *rate += f64::from(*count) / seconds.len() as f64;
        }
    }
    rates
}

/// By how much each value exceeds what is usual both before and after it. So neither a lasting
/// change nor the opening of a video is a rise.
fn rises(values: &[f64]) -> Vec<f64> {
    let rise = |(at, value): (usize, &f64)| {
        let before = within(values, at.saturating_sub(SURROUNDINGS_S)..at - GUARD_S.min(at / 2));
        let after = within(values, at + GUARD_S..at + SURROUNDINGS_S);
        let percent = if at < OPENING_S { OPENING_PERCENTILE } else { USUAL_PERCENTILE };
        let usual_before = percentile(before, percent).unwrap_or(*value);
        let usual_after =
            percentile(after, USUAL_PERCENTILE).filter(|_| after.len() >= FOLLOWING_S_MIN);
        value - usual_after.map_or(usual_before, |after| after.max(usual_before))
    };
    values.iter().enumerate().map(rise).collect()
}

/// The running median over `reach` values to each side, which removes what lasts no longer.
fn smoothed(values: &[f64], reach: usize) -> Vec<f64> {
    let around = |at: usize| within(values, at.saturating_sub(reach)..at + reach + 1);
    (0..values.len()).filter_map(|at| percentile(around(at), 49)).collect()
}

/// 0 up to `from`, 0.86 at `strong`, and never quite 1, so that strong events keep their order.
fn saturated(value: f64, from: f64, strong: f64) -> f64 {
    1.0 - (-2.0 * (value - from).max(0.0) / (strong - from)).exp()
}
