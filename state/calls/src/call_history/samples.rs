//! The series of a session's connection, and how a long one is thinned.

use alloc::vec::Vec;

use proto::time::LogTime;
use serde::{Deserialize, Serialize};

/// The most samples of one session: ten minutes as they were measured, and about 2 KB.
pub const SAMPLES_MAX: usize = 120;

/// Samples further apart than this have a gap between them, which should stay visible.
const GAP_MS: u64 = 2_000;

/// The means of a connection over a span of time. Up is what the client sends.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sample {
    /// When the span began.
    pub at: LogTime,
    /// Its length.
    pub duration_ms: u64,
    /// The client's packets that were lost, before any repair.
    pub up_loss_permille: u32,
    /// The node's packets that were lost, before any repair.
    pub down_loss_permille: u32,
    /// The payload that the client sent.
    pub up_kbps: u32,
    /// The payload that it was sent.
    pub down_kbps: u32,
    /// The round trip; 0 if it is not known.
    pub round_trip_ms: u32,
    /// For how long within the span a video that the client receives stood still.
    pub frozen_ms: u64,
}

impl Sample {
    /// The means of a whole series; `None` if it is empty.
    #[must_use]
    pub fn mean(series: &[Self]) -> Option<Self> {
        let at = series.first()?.at;
        let until = series.last()?.until();

        let mean_where = |value: fn(&Self) -> u32, counts: fn(&Self) -> bool| {
            let counted = || series.iter().filter(|sample| counts(sample));
            let weighted = |sample: &Self| u128::from(value(sample)) * sample.weight();
            let sum: u128 = counted().map(weighted).sum();
            let weight: u128 = counted().map(Self::weight).sum();
            let rounded = (sum + weight / 2).checked_div(weight).unwrap_or(0);
            u32::try_from(rounded).unwrap_or(u32::MAX)
        };
        let mean = |value| mean_where(value, |_| true);

        Some(Self {
            at,
            duration_ms: until.0.saturating_sub(at.0),
            up_loss_permille: mean(|sample| sample.up_loss_permille),
            down_loss_permille: mean(|sample| sample.down_loss_permille),
            up_kbps: mean(|sample| sample.up_kbps),
            down_kbps: mean(|sample| sample.down_kbps),
            round_trip_ms: mean_where(|sample| sample.round_trip_ms, |it| it.round_trip_ms > 0),
            frozen_ms: series.iter().map(|sample| sample.frozen_ms).fold(0, u64::saturating_add),
        })
    }

    /// When the span ended.
    #[must_use]
    pub const fn until(&self) -> LogTime {
        LogTime(self.at.0.saturating_add(self.duration_ms))
    }

    /// Whether time without samples lies between this one and the next.
    pub(super) const fn has_gap_before(&self, next: &Self) -> bool {
        next.at.0.saturating_sub(self.until().0) > GAP_MS
    }

    pub(super) fn frozen_permille(&self) -> u64 {
        self.frozen_ms.saturating_mul(1000).checked_div(self.duration_ms).unwrap_or(0)
    }

    fn weight(&self) -> u128 {
        u128::from(self.duration_ms)
    }

    /// How much is lost if this sample and the next become one. The unit of difference is a
    /// permille of loss, which weighs as much as 10 ms of round trip or 100 kbit/s.
    fn merge_cost(&self, next: &Self) -> u64 {
        let differ = |value: fn(&Self) -> u32| u64::from(value(self).abs_diff(value(next)));
        let difference = differ(|sample| sample.up_loss_permille)
            + differ(|sample| sample.down_loss_permille)
            + differ(|sample| sample.round_trip_ms) / 10
            + differ(|sample| sample.up_kbps) / 100
            + differ(|sample| sample.down_kbps) / 100
            + self.frozen_permille().abs_diff(next.frozen_permille()).min(1000) / 4
            + if self.has_gap_before(next) { 1000 } else { 0 };

        // The error grows with the square of the difference, and with the shorter of the two. The
        // second term merges the shortest first among those that do not differ.
        let error = difference.saturating_pow(2);
        let error = error.saturating_mul(self.duration_ms.min(next.duration_ms));
        error.saturating_add(self.duration_ms.saturating_add(next.duration_ms))
    }
}

/// Adds the samples that are newer than the series, and thins it to [`SAMPLES_MAX`].
///
/// The neighbours that differ least become one, so calm stretches get coarse while an incident
/// keeps its beginning, its end and its height.
pub(super) fn append(series: &mut Vec<Sample>, samples: &[Sample]) {
    for sample in samples {
        if series.last().is_none_or(|last| sample.at > last.at && sample.until() > last.until()) {
            series.push(*sample);
        }
        if series.len() > SAMPLES_MAX {
            merge_most_alike(series);
        }
    }
}

fn merge_most_alike(series: &mut Vec<Sample>) {
    let costs = series.iter().zip(series.iter().skip(1)).map(|(one, next)| one.merge_cost(next));
    let Some((index, _)) = costs.enumerate().min_by_key(|(_, cost)| *cost) else { return };

    let merged = series.get(index..=index + 1).and_then(Sample::mean);
    series.splice(index..=index + 1, merged);
}
