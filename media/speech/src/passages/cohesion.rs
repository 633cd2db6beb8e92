//! Where topics begin, by the words that they repeat and by pauses. Pure.
//!
//! It finds the division in which each topic's own words predict it best, at a price for every
//! boundary (Utiyama and Isahara, "A statistical model for domain-independent text segmentation",
//! 2001). That is a shortest path, so lengths, pauses and proposals are just further costs, which
//! are in nats.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::RangeInclusive,
};

use super::terms;
use crate::text::{self, Cue};

/// These three bound the work, whatever the transcript holds.
const BLOCKS_MAX: u32 = 3_000;
const BLOCK_TERMS_MAX: usize = 200;
const TOPIC_BLOCKS_MAX: usize = 600;
/// The shortest topic has at most this many blocks, so that it is well within the longest.
const SHORTEST_BLOCKS_MAX: u32 = 100;

/// A pause makes a boundary cheaper by one for each second, up to this many.
const PAUSE_S_MAX: f64 = 4.0;
const MID_SENTENCE_COST: f64 = 5.0;
/// More than words can outweigh: a proposal is followed unless a length forbids it.
const PROPOSAL_COST: f64 = 1e4;
const TOO_SHORT_COST: f64 = 1e6;
const TOO_LONG_COST_PER_MS: f64 = 1e7;

/// What a division must respect.
#[derive(Clone, Debug)]
pub(super) struct Rules {
    /// Of a topic, in milliseconds. Where both cannot hold, the greatest does.
    pub(super) lengths: RangeInclusive<u32>,
    /// Of the video.
    pub(super) end_ms: u32,
    /// The starts of the cues at which a language model begins topics; `None`: the words decide.
    pub(super) proposed: Option<BTreeSet<u32>>,
}

/// Cues that stay together.
#[derive(Debug)]
struct Block {
    first_cue: usize,
    start_ms: u32,
    /// Of beginning a topic here, beside the price of every boundary.
    cost: f64,
    /// As indices into the vocabulary.
    terms: Vec<usize>,
}

/// The indices of the cues with which the second and later topics begin.
pub(super) fn boundaries(cues: &[Cue], rules: &Rules) -> Vec<usize> {
    let (blocks, vocabulary) = blocks(cues, rules);
    let all_terms: usize = blocks.iter().map(|block| block.terms.len()).sum();
    // Above the greatest gain by a pause, so that a pause alone begins no topic.
    let price = (all_terms as f64).ln().max(PAUSE_S_MAX + 1.0);

    // For each number of blocks: the least cost of dividing them, and the last topic's first block.
    let mut best = vec![(0.0, 0)];
    for end in 1..=blocks.len() {
        let end_ms = blocks.get(end).map_or(rules.end_ms, |next| next.start_ms);
        let mut words = Words::new(vocabulary);
        let mut least = (f64::INFINITY, 0);

        let earlier = blocks.iter().zip(&best).enumerate().rev();
        for (first, (block, (before, _))) in earlier.take(TOPIC_BLOCKS_MAX) {
            words.add(&block.terms);
            let length = length_cost(end_ms.saturating_sub(block.start_ms), &rules.lengths);
            let cost = before + price + block.cost + words.cost() + length;
            if cost < least.0 {
                least = (cost, first);
            }
        }
        best.push(least);
    }

    let previous = |end: &usize| best.get(*end).map(|(_, first)| *first).filter(|first| *first > 0);
    let firsts = std::iter::successors(previous(&blocks.len()), previous);
    let mut found: Vec<_> = firsts.filter_map(|at| Some(blocks.get(at)?.first_cue)).collect();
    found.reverse();

    found
}

/// The blocks, and how many different terms they have.
fn blocks(cues: &[Cue], rules: &Rules) -> (Vec<Block>, usize) {
    let block_ms_min = (rules.end_ms / BLOCKS_MAX).max(rules.lengths.start() / SHORTEST_BLOCKS_MAX);
    let is_punctuated = cues.iter().any(|cue| text::ends_sentence(&cue.text));
    let mut vocabulary = BTreeMap::new();
    let mut blocks = Vec::<Block>::new();
    let mut previous: Option<&Cue> = None;

    for (first_cue, cue) in cues.iter().enumerate() {
        let start_ms = if previous.is_some() { cue.time.start } else { 0 };
        let is_proposed = rules.proposed.as_ref().map(|starts| starts.contains(&start_ms));
        let is_due = blocks.last().is_none_or(|last| start_ms - last.start_ms > block_ms_min);
        if is_due {
            let cost = previous.map_or(0.0, |before| opening_cost(before, cue, is_punctuated));
            let cost = cost + is_proposed.map_or(0.0, |_| PROPOSAL_COST);
            blocks.push(Block { first_cue, start_ms, cost, terms: Vec::new() });
        }

        let Some(block) = blocks.last_mut() else { continue };
        if is_proposed == Some(true) {
            block.cost = -PROPOSAL_COST;
        }
        for term in terms::of(&cue.text).into_iter().take(BLOCK_TERMS_MAX - block.terms.len()) {
            let next = vocabulary.len();
            block.terms.push(*vocabulary.entry(term.stem).or_insert(next));
        }
        previous = Some(cue);
    }

    (blocks, vocabulary.len())
}

fn opening_cost(before: &Cue, cue: &Cue, is_punctuated: bool) -> f64 {
    let pause_s = f64::from(cue.time.start.saturating_sub(before.time.end)) / 1_000.0;
    let is_mid_sentence = is_punctuated && !text::ends_sentence(&before.text);

    (if is_mid_sentence { MID_SENTENCE_COST } else { 0.0 }) - pause_s.min(PAUSE_S_MAX)
}

fn length_cost(ms: u32, lengths: &RangeInclusive<u32>) -> f64 {
    if ms < *lengths.start() {
        return TOO_SHORT_COST;
    }

    f64::from(ms.saturating_sub(*lengths.end())) * TOO_LONG_COST_PER_MS
}

/// The terms of one topic.
struct Words {
    counts: Vec<u32>,
    total: f64,
    /// The sum of `count * ln(count + 1)`.
    repetition: f64,
}

impl Words {
    fn new(vocabulary: usize) -> Self {
        Self { counts: vec![0; vocabulary], total: 0.0, repetition: 0.0 }
    }

    fn add(&mut self, terms: &[usize]) {
        let weight = |count: u32| f64::from(count) * f64::from(count).ln_1p();

        for term in terms {
            let Some(count) = self.counts.get_mut(*term) else { continue };
            *count += 1;
            self.repetition += weight(*count) - weight(*count - 1);
            self.total += 1.0;
        }
    }

    /// How improbable they are by their own frequencies, with Laplace's smoothing.
    fn cost(&self) -> f64 {
        let smoothed = (self.total + self.counts.len() as f64).max(1.0);

        self.total.mul_add(smoothed.ln(), -self.repetition)
    }
}
