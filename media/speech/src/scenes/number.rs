//! Times in milliseconds, and quantiles. Pure.

use std::ops::Range;

use media_model::unit::Seconds;

/// Milliseconds in a second.
pub(crate) const SECOND: u32 = 1_000;

/// The nearest whole number, within the type's range.
#[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
pub(crate) const fn whole(number: f64) -> u32 {
    number.round() as u32
}

pub(crate) fn milliseconds(time: Seconds) -> u32 {
    whole(time.0 * f64::from(SECOND))
}

pub(crate) fn seconds(ms: u32) -> Seconds {
    Seconds(f64::from(ms) / f64::from(SECOND))
}

/// The start of an interval of a series, in milliseconds.
pub(crate) fn time_of(index: usize, interval_ms: u32) -> u32 {
    u32::try_from(index).unwrap_or(u32::MAX).saturating_mul(interval_ms)
}

/// The indexes of the seconds that a time touches.
pub(crate) const fn seconds_of(time: &Range<u32>) -> Range<usize> {
    (time.start / SECOND) as usize..time.end.div_ceil(SECOND) as usize
}

pub(crate) const fn length(time: &Range<u32>) -> u32 {
    time.end.saturating_sub(time.start)
}

/// The part of a range that a series has.
pub(crate) fn within<T>(series: &[T], range: Range<usize>) -> &[T] {
    series.get(range.start..range.end.min(series.len())).unwrap_or_default()
}

/// The value below which so many percent of the values lie.
pub(crate) fn percentile(values: &[f64], percent: usize) -> Option<f64> {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    sorted.get(sorted.len() * percent / 100).copied()
}

/// The ranges in which all values meet a condition.
pub(crate) fn runs<T>(values: &[T], holds: impl Fn(&T) -> bool) -> Vec<Range<usize>> {
    let mut runs: Vec<Range<usize>> = Vec::new();
    for (index, _) in values.iter().enumerate().filter(|(_, value)| holds(value)) {
        match runs.last_mut() {
            Some(run) if run.end == index => run.end += 1,
            _ => runs.push(index..index + 1),
        }
    }
    runs
}
