//! A node's figures of the last day: ten seconds apart for an hour, and a minute apart after that.

mod sample;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub(crate) use self::sample::Sample;
pub use self::sample::{Counters, Gauges, Reading};

/// The time between two samples.
pub(crate) const SAMPLE_S: u64 = 10;
const MINUTE_S: u64 = 60;
const HOUR_S: u64 = 60 * MINUTE_S;
const DAY_S: u64 = 24 * HOUR_S;
/// Samples stay apart a little longer than an hour, so that the last hour has only such.
const APART_S: u64 = HOUR_S + 2 * MINUTE_S;

/// The samples of the last day: at most one for each ten seconds of an hour, and for each minute.
#[derive(Debug, Default)]
pub(crate) struct History {
    /// One for each minute before `recent`, the oldest first.
    minutes: VecDeque<Sample>,
    recent: VecDeque<Sample>,
}

/// A stretch of time, cut into steps that end at multiples of their length.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Window {
    /// The beginning, in seconds since the Unix epoch.
    pub(crate) from: u64,
    /// The end, likewise.
    pub(crate) to: u64,
    /// The length of a step, in seconds.
    pub(crate) step: u64,
}

/// A node's figures in a window. Steps in which the node did not run are left out.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Series {
    /// The end of each step, in seconds since the Unix epoch.
    pub(crate) at: Vec<u64>,
    /// For each figure, a value for each step; `None` where there was nothing to measure.
    pub(crate) figures: BTreeMap<String, Vec<Option<f64>>>,
}

impl History {
    /// Adds the newest sample. If the clock was set back, what now lies in the future is dropped.
    pub(crate) fn push(&mut self, sample: Sample) {
        for samples in [&mut self.recent, &mut self.minutes] {
            while samples.pop_back_if(|last| last.at_s > sample.at_s).is_some() {}
        }
        append(&mut self.recent, sample, SAMPLE_S);

        let age_s = |older: &Sample| sample.at_s.saturating_sub(older.at_s);
        while let Some(old) = self.recent.pop_front_if(|first| age_s(first) > APART_S) {
            append(&mut self.minutes, old, MINUTE_S);
        }
        while self.minutes.pop_front_if(|first| age_s(first) > DAY_S).is_some() {}
    }

    /// All samples, the oldest first. Pushed into an empty history, they make the same one.
    pub(crate) fn samples(&self) -> impl Iterator<Item = &Sample> {
        self.minutes.iter().chain(&self.recent)
    }

    /// The figures of the samples that end in `window`.
    #[must_use]
    pub(crate) fn series(&self, Window { from, to, step }: Window) -> Series {
        let step = step.max(SAMPLE_S);
        let mut steps = VecDeque::new();
        for sample in self.samples().filter(|sample| from < sample.at_s && sample.at_s <= to) {
            append(&mut steps, *sample, step);
        }

        let mut series = Series::default();
        for sample in steps {
            series.at.push(sample.at_s.div_ceil(step).saturating_mul(step));
            for (name, value) in sample.figures() {
                let rounded = value.map(|value| (value * 1_000.0).round() / 1_000.0);
                series.figures.entry(name.to_owned()).or_default().push(rounded);
            }
        }
        series
    }
}

impl Window {
    /// The `seconds` before `to`, by default the hour before `now_s`, in the finest steps that are
    /// kept of them unless `step` asks for longer ones.
    ///
    /// # Errors
    /// A sentence that names the parameter which is out of its range.
    pub(crate) fn new(
        now_s: u64,
        to: Option<u64>,
        seconds: Option<u64>,
        step: Option<u64>,
    ) -> Result<Self, &'static str> {
        let to = to.unwrap_or(now_s);
        let seconds = seconds.unwrap_or(HOUR_S);
        let step = step.unwrap_or(SAMPLE_S);
        if to > now_s.saturating_add(DAY_S) {
            return Err("to is more than a day ahead: give it in seconds since 1970");
        }
        if !(SAMPLE_S..=DAY_S).contains(&seconds) {
            return Err("seconds must be from 10 to 86400");
        }
        if !(SAMPLE_S..=DAY_S).contains(&step) {
            return Err("step must be from 10 to 86400");
        }

        let from = to.saturating_sub(seconds);
        let is_recent = now_s.saturating_sub(from) <= HOUR_S;
        let finest = if is_recent { SAMPLE_S } else { MINUTE_S };
        Ok(Self { from, to, step: step.next_multiple_of(finest) })
    }
}

/// Adds a sample to the last one if both end in the same step, and otherwise after it.
fn append(samples: &mut VecDeque<Sample>, sample: Sample, step_s: u64) {
    match samples.back_mut() {
        Some(last) if last.at_s.div_ceil(step_s) == sample.at_s.div_ceil(step_s) => {
            last.absorb(&sample);
        }
        _ => samples.push_back(sample),
    }
}
