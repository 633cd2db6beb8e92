//! The score: how much of a video or a live stream has no fault.

use std::collections::BTreeMap;

use media_model::inspection::{Finding, Severity};
use serde::{Deserialize, Serialize};

use crate::inspect::{catalogue::Kind, episodes::percent};

/// A fault counts for at least this many seconds.
const COUNTED_S_MIN: f64 = 1.0;

/// The sum of findings. It can be stored as JSON.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Score {
    /// The seconds of each fault, by name.
    seconds: BTreeMap<String, f64>,
    is_fatal: bool,
}

impl Score {
    /// Counts a finding; one without an end lasts until `now` seconds.
    pub fn add(&mut self, finding: &Finding, now: f64) {
        self.is_fatal |= finding.severity == Severity::Fatal;
        if finding.severity >= Severity::Warning {
            let seconds = finding.end.map_or(now, |end| end.0) - finding.start.0;
            *self.seconds.entry(finding.name.clone()).or_default() += seconds.max(COUNTED_S_MIN);
        }
    }

    /// From 0 to 100, for an input of so many seconds: the product over all faults of 1 less their
    /// weight times their share of it. A fatal fault makes it 0.
    #[must_use]
    pub fn of(&self, duration: f64) -> u8 {
        let left = |(name, seconds): (&String, &f64)| {
            let weight = Kind::named(name).map_or(0.0, |kind| kind.rule().weight);
            1.0 - weight * (seconds / duration.max(COUNTED_S_MIN)).min(1.0)
        };
        if self.is_fatal {
            0
        } else {
            percent(100.0 * self.seconds.iter().map(left).product::<f64>())
        }
    }
}
