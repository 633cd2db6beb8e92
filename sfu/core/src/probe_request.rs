//! Bandwidth probe requests while the estimate is below the demand.
//!
//! An estimate grows with the send rate, so it can stall below the demand for a minute although the
//! path has capacity. A rise in demand makes the estimator probe: a subscriber that stays short of
//! bandwidth has its demand briefly lowered and raised again, with backoff while that finds
//! nothing.

use core::time::Duration;

use proto::{backoff::Backoff, time::Instant};

/// A subscriber must have been short for this long. Shorter disturbs an estimate that is climbing
/// by itself.
const FIRST_AFTER: Duration = Duration::from_secs(3);

/// Between attempts at most; a narrow link pays one burst of probes in this time.
const EVERY_MAX: Duration = Duration::from_secs(12);

/// How long the demand stays low: longer than the estimator's own steps of 25 ms, unnoticed
/// otherwise.
const LOWERED_FOR: Duration = Duration::from_millis(200);

/// Probe request state of one subscriber.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ProbeRequest {
    /// It gets what it wants.
    #[default]
    Satisfied,
    /// It is short; the next attempt is made then.
    Waiting { until: Instant, every: Duration },
    /// Its demand is low until then.
    Lowered { until: Instant, every: Duration },
}

impl ProbeRequest {
    /// Returns the state after an allocation; `short`: the demand was not met.
    #[must_use]
    pub(crate) fn on_allocation(self, now: Instant, short: bool) -> Self {
        match self {
            _ if !short => Self::Satisfied,
            Self::Satisfied => Self::Waiting { until: now + FIRST_AFTER, every: FIRST_AFTER },
            Self::Waiting { until, every } if until <= now => {
                Self::Lowered { until: now + LOWERED_FOR, every }
            }
            Self::Lowered { until, every } if until <= now => {
                let every = Backoff::new(FIRST_AFTER, EVERY_MAX).after(every);
                Self::Waiting { until: now + every, every }
            }
            Self::Waiting { .. } | Self::Lowered { .. } => self,
        }
    }

    /// Whether the reported demand is capped at the rate in use.
    #[must_use]
    pub(crate) const fn is_lowered(self) -> bool {
        matches!(self, Self::Lowered { .. })
    }
}
