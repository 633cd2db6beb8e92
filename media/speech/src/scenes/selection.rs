//! From the scores of seconds to highlights, and from those to the excerpts of a reel. Pure.

use std::{collections::BTreeMap, ops::Range};

use media_model::passage::HighlightSignal;

use crate::scenes::{
    landmarks::Landmarks,
    number::{SECOND, length, runs, seconds_of, time_of, within},
};

/// A highlight begins before the reaction to it, and ends a little after.
const LEAD_IN_MS: u32 = 2_000;
const LEAD_OUT_MS: u32 = 1_000;
/// How far an edge moves outwards, or inwards, to a cut or a pause.
const SNAP_OUT_MS: u32 = 2_500;
const SNAP_IN_MS: u32 = 1_000;
/// A signal is a reason for a highlight if it reaches this score there.
const REASON_SCORE_MIN: f64 = 0.15;
/// A shorter excerpt is not understood.
const EXCERPT_MS_MIN: u32 = 3_000;
/// What a reel may show before and after each highlight, to reach its length.
const CONTEXT_MS_MAX: u32 = 5_000;

/// The score of each second, by signal. Seconds that a list lacks have 0.
pub(crate) type Scores = BTreeMap<HighlightSignal, Vec<f64>>;

/// Which passages are highlights.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Criteria {
    pub(crate) count_max: usize,
    pub(crate) score_min: f64,
    pub(crate) merge_within_ms: u32,
}

/// A passage that stands out. Times are in milliseconds.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Highlight {
    pub(crate) time: Range<u32>,
    /// The first moment at which it is nearly at its best.
    pub(crate) peak: u32,
    pub(crate) score: f64,
    /// The strongest first.
    pub(crate) reasons: Vec<HighlightSignal>,
}

/// The score of each second by all signals: each closes its share of what the others leave to 1.
pub(crate) fn combined(scores: &Scores, end: u32) -> Vec<f64> {
    let of_second = |at: usize| {
        let signals = scores.values().filter_map(|scores| scores.get(at));
        1.0 - signals.map(|score| 1.0 - score).product::<f64>()
    };
    (0..end.div_ceil(SECOND) as usize).map(of_second).collect()
}

/// The best passages of a video, in the order of time and without overlap.
pub(crate) fn highlights(
    scores: &Scores,
    end: u32,
    criteria: Criteria,
    landmarks: &Landmarks,
) -> Vec<Highlight> {
    let total = combined(scores, end);
    // A passage lasts for as long as half the least score does, so that it does not flicker.
    let mut passages = runs(&total, |score| *score > criteria.score_min / 2.0);
    passages.retain(|run| best(within(&total, run.clone())) >= criteria.score_min);

    let mut times: Vec<Range<u32>> = Vec::new();
    for run in passages {
        let time = with_edges(&run, end, landmarks);
        match times.last_mut() {
            Some(last) if time.start < last.end.saturating_add(criteria.merge_within_ms) => {
                last.end = last.end.max(time.end);
            }
            _ => times.push(time),
        }
    }

    let mut found: Vec<_> = times.into_iter().map(|time| judge(time, &total, scores)).collect();
    found.sort_by(|one, other| other.score.total_cmp(&one.score));
    found.truncate(criteria.count_max);
    found.sort_by_key(|highlight| highlight.time.start);
    found
}

/// What a reel shows, in the order of time: all highlights, or the best that fill `wanted_ms`.
pub(crate) fn excerpts(
    highlights: &[Highlight],
    wanted_ms: Option<u32>,
    end: u32,
) -> Vec<Range<u32>> {
    let Some(mut missing) = wanted_ms else {
        return highlights.iter().map(|highlight| highlight.time.clone()).collect();
    };
    let mut ranked: Vec<_> = highlights.iter().collect();
    ranked.sort_by(|one, other| other.score.total_cmp(&one.score));

    let mut excerpts = Vec::new();
    for Highlight { time, peak, .. } in ranked {
        if missing < EXCERPT_MS_MIN && !excerpts.is_empty() {
            break;
        }
        let taken = missing.min(length(time));
        let start = peak.saturating_sub(taken / 3).clamp(time.start, time.end - taken);
        excerpts.push(start..start + taken);
        missing -= taken;
    }

    excerpts.sort_by_key(|excerpt| excerpt.start);
    add_context(&mut excerpts, missing, end);
    excerpts
}

/// Lengthens excerpts evenly by up to `missing` milliseconds in all, without any overlap.
fn add_context(excerpts: &mut [Range<u32>], mut missing: u32, end: u32) {
    const STEP_MS: u32 = 200;
    for _ in 0..CONTEXT_MS_MAX / STEP_MS {
        let mut floor = 0;
        let mut rest = excerpts.iter_mut().peekable();
        while let Some(excerpt) = rest.next() {
            let earlier = STEP_MS.min(missing).min(excerpt.start - floor);
            excerpt.start -= earlier;
            missing -= earlier;

            let ceiling = rest.peek().map_or(end, |next| next.start);
            let later = STEP_MS.min(missing).min(ceiling - excerpt.end);
            excerpt.end += later;
            missing -= later;
            floor = excerpt.end;
        }
    }
}

fn with_edges(seconds: &Range<usize>, end: u32, landmarks: &Landmarks) -> Range<u32> {
    let snap = |time: u32, earlier: u32, later: u32| {
        let is_at_an_end = time == 0 || time == end;
        let window = time.saturating_sub(earlier)..=end.min(time + later);
        if is_at_an_end { time } else { landmarks.snap(time, window) }
    };
    let first = time_of(seconds.start, SECOND).saturating_sub(LEAD_IN_MS);
    let last = end.min(time_of(seconds.end, SECOND) + LEAD_OUT_MS);
    snap(first, SNAP_OUT_MS, SNAP_IN_MS)..snap(last, SNAP_IN_MS, SNAP_OUT_MS)
}

fn judge(time: Range<u32>, total: &[f64], scores: &Scores) -> Highlight {
    let seconds = seconds_of(&time);
    let own = within(total, seconds.clone());
    let score = best(own);
    let peak = own.iter().position(|second| *second >= 0.9 * score).unwrap_or(0);

    let of_signal = |(signal, scores): (&HighlightSignal, &Vec<f64>)| {
        (*signal, best(within(scores, seconds.clone())))
    };
    let mut strengths: Vec<_> = scores.iter().map(of_signal).collect();
    strengths.sort_by(|one, other| other.1.total_cmp(&one.1));
    let least = strengths.first().map_or(0.0, |(_, strongest)| strongest.min(REASON_SCORE_MIN));
    let reasons = strengths.iter().filter(|(_, strength)| *strength >= least);

    Highlight {
        peak: time_of(seconds.start + peak, SECOND),
        reasons: reasons.map(|(signal, _)| *signal).collect(),
        time,
        score,
    }
}

/// The highest of some scores.
pub(crate) fn best(scores: &[f64]) -> f64 {
    scores.iter().copied().fold(0.0, f64::max)
}
