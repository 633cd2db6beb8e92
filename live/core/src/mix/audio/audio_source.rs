//! Audio source with drift compensation: a queue filled at the sender's rate, read at the mixer's.

use std::collections::VecDeque;

use super::{Channel, Sample};

/// Most samples that wait to be heard: two seconds. The jitter buffer's delay is 0.3 s at most.
const WAITING_MAX: usize = 96_000;
/// A jump in time beyond 8 ms is a pause or a cut, less is a clock that runs differently.
const JUMP: i64 = 384;
/// From 1 ms off on, audio is played faster or slower, until it is a quarter of that off.
const OFF_MOST: f32 = 48.0;
const OFF_LEAST: f32 = 12.0;
/// An error is made up for within about two seconds, but never by more than 0.5 %, which is not
/// heard.
const WITHIN: f32 = 96_000.0;
const PACE_MOST: f32 = 0.005;
/// Audio comes and goes over 2.5 ms, not with a click.
const FADE: u8 = 120;

/// The sample queue of one audio track.
#[derive(Debug, Default)]
pub(super) struct AudioSource {
    waiting: VecDeque<Sample>,
    /// Where the first waiting sample lies on the mix's timeline.
    head: i64,
    /// How far between the first two waiting samples the next one heard lies.
    phase: f32,
    /// How much later audio should be than it is, in samples, smoothed.
    off: f32,
    is_correcting: bool,
    /// What was heard last.
    last: Sample,
    /// Samples heard since silence, up to [`FADE`].
    faded: u8,
    /// What this voice adds to the present block.
    block: Vec<Sample>,
    loudness: u32,
    /// How much of it is let through: 0.0 or 1.0 but for the moment of change.
    volume: f32,
    has_ended: bool,
}

impl AudioSource {
    /// Takes samples that are to be heard from `at` on.
    pub(super) fn push(&mut self, at: i64, samples: &[Sample]) {
        self.has_ended = false;
        let jump = at - self.head - i64::try_from(self.waiting.len()).unwrap_or(i64::MAX);
        let steps = usize::try_from(jump.unsigned_abs()).unwrap_or(usize::MAX);
        if self.waiting.is_empty() || steps > WAITING_MAX {
            self.waiting.clear();
            (self.head, self.phase, self.off) = (at, 0.0, 0.0);
            self.waiting.extend(samples);
        } else if jump.abs() <= JUMP {
            self.off += (jump as f32 - self.off) / 8.0;
            self.waiting.extend(samples);
        } else {
            let mut last = self.waiting.back().copied().unwrap_or_default();
            let (silent, cut) = if jump > 0 { (steps, 0) } else { (0, steps) };
            self.waiting.extend((0..silent).map(|_| fade_out(&mut last)));
            self.waiting.extend(joined(last, samples.get(cut..).unwrap_or_default()));
            self.off = 0.0;
        }
        let over = self.waiting.len().saturating_sub(WAITING_MAX);
        self.skip(over);
    }

    /// Reads the block of `count` samples that is heard from `at` on.
    pub(super) fn pull(&mut self, at: i64, count: usize) {
        self.block.clear();
        if let Ok(late @ 1..) = usize::try_from(at - self.head) {
            self.skip(late);
        }
        let early = usize::try_from(self.head - at).unwrap_or(0);
        let silent = if self.waiting.is_empty() { count } else { early.min(count) };
        self.be_silent(silent);
        if self.correct() {
            self.resample(count);
        } else {
            let now = (count - silent).min(self.waiting.len());
            self.block.extend(self.waiting.drain(..now));
            self.last = self.block.last().copied().unwrap_or(self.last);
        }
        self.fade_in(silent);
        self.be_silent(count - self.block.len());
        if silent < count {
            self.head = at + i64::try_from(count).unwrap_or(0);
        }
        self.loudness = loudness(&self.block);
    }

    /// Adds the block to the sum, if it is to be heard.
    pub(super) fn add(&mut self, is_heard: bool, channel: Channel, sum: &mut [Sample]) {
        let target = if is_heard && !self.has_ended { 1.0 } else { 0.0 };
        let step = if target > self.volume { 1.0 } else { -1.0 } / f32::from(FADE);
        for (sum, sample) in sum.iter_mut().zip(&self.block) {
            if (target - self.volume).abs() > f32::EPSILON {
                self.volume = (self.volume + step).clamp(0.0, 1.0);
            }
            for (sum, value) in sum.iter_mut().zip(channel.place(*sample)) {
                *sum += value * self.volume;
            }
        }
    }

    /// Nothing more comes.
    pub(super) const fn end(&mut self) {
        self.has_ended = true;
    }

    /// Whether the end has been heard.
    pub(super) fn is_over(&self) -> bool {
        self.has_ended && self.volume <= 0.0
    }

    /// How loud the present block is, 0..=100.
    pub(super) const fn loudness(&self) -> u32 {
        self.loudness
    }

    /// Leaves out what came too late, or is too much.
    fn skip(&mut self, samples: usize) {
        let samples = samples.min(self.waiting.len());
        if samples > 0 {
            self.waiting.drain(..samples);
            self.head += i64::try_from(samples).unwrap_or(0);
            self.faded = 0;
        }
    }

    fn be_silent(&mut self, samples: usize) {
        if samples > 0 {
            let last = &mut self.last;
            self.block.extend((0..samples).map(|_| fade_out(last)));
            self.faded = 0;
        }
    }

    /// Whether the pace has to differ to get back in step.
    fn correct(&mut self) -> bool {
        let least = if self.is_correcting { OFF_LEAST } else { OFF_MOST };
        self.is_correcting = self.off.abs() > least;
        if !self.is_correcting {
            self.phase = 0.0;
        }
        self.is_correcting
    }

    /// Fills the block up to `count` samples, between which lies a little more or less than one of
    /// the sender's.
    fn resample(&mut self, count: usize) {
        let pace = 1.0 - (self.off / WITHIN).clamp(-PACE_MOST, PACE_MOST);
        let mut before = self.last;
        while self.block.len() < count {
            let Some(first) = self.waiting.front().copied() else { break };
            let second = self.waiting.get(1).copied().unwrap_or(first);
            let third = self.waiting.get(2).copied().unwrap_or(second);
            self.block.push(interpolate([before, first, second, third], self.phase));
            self.phase += pace;
            while self.phase >= 1.0 {
                self.phase -= 1.0;
                before = self.waiting.pop_front().unwrap_or(before);
            }
        }
        self.last = before;
    }

    /// Fades in the audio that starts at `from`.
    fn fade_in(&mut self, from: usize) {
        for sample in self.block.iter_mut().skip(from) {
            if self.faded >= FADE {
                break;
            }
            self.faded += 1;
            let volume = f32::from(self.faded) / f32::from(FADE);
            *sample = sample.map(|value| value * volume);
        }
    }
}

/// Samples that go on from `last` without a step.
fn joined(last: Sample, samples: &[Sample]) -> impl Iterator<Item = Sample> {
    samples.iter().zip(1_u16..).map(move |(sample, at)| {
        let new = (f32::from(at) / f32::from(FADE)).min(1.0);
        std::array::from_fn(|ear| {
            let [old, value] = [&last, sample].map(|s| s.get(ear).copied().unwrap_or(0.0));
            old * (1.0 - new) + value * new
        })
    })
}

/// The next sample of a fade-out from `last`: an abrupt stop would click.
fn fade_out(last: &mut Sample) -> Sample {
    *last = last.map(|value| if value.abs() < 1.0e-5 { 0.0 } else { value * 0.96 });
    *last
}

/// The value at `phase` between the second and the third of four samples, on a curve through all of
/// them (Catmull and Rom).
fn interpolate([before, first, second, third]: [Sample; 4], phase: f32) -> Sample {
    std::array::from_fn(|ear| {
        let [p, a, b, n] =
            [before, first, second, third].map(|s| s.get(ear).copied().unwrap_or(0.0));
        let curve = (2.0 * p - 5.0 * a + 4.0 * b - n) + (3.0 * (a - b) + n - p) * phase;
        a + 0.5 * phase * (b - p + phase * curve)
    })
}

/// 100 at full scale, 10 less for each 6 dB below.
#[expect(clippy::cast_possible_truncation, reason = "is brought to 0..=100 first")]
fn loudness(block: &[Sample]) -> u32 {
    let power = block.iter().flatten().map(|value| value * value).sum::<f32>();
    let mean = power / (block.len().max(1) * 2) as f32;
    (100.0 + 10.0 / 6.0 * 10.0 * mean.max(1.0e-9).log10()).clamp(0.0, 100.0) as u32
}
