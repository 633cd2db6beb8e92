//! The metrics of push.

use metrics::{Counter, counter, gauge};
use state_chat::push::Kind;

/// Why a device got no push.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Skip {
    /// The user has read it, or it is gone.
    Read,
    Muted,
    Quiet,
    /// The user wants no pushes.
    Disabled,
    Connected,
    /// The device shows a notification for it already.
    Shown,
    /// No more retries or summaries can be remembered.
    Overflow,
    /// The user's application is suspended or deleted.
    Suspended,
}

impl Skip {
    const ALL: [Self; 8] = [
        Self::Read,
        Self::Muted,
        Self::Quiet,
        Self::Disabled,
        Self::Connected,
        Self::Shown,
        Self::Overflow,
        Self::Suspended,
    ];

    pub(crate) fn count(self, devices: usize) {
        let reason = match self {
            Self::Read => "read",
            Self::Muted => "muted",
            Self::Quiet => "quiet",
            Self::Disabled => "disabled",
            Self::Connected => "connected",
            Self::Shown => "shown",
            Self::Overflow => "overflow",
            Self::Suspended => "suspended",
        };
        counter!("stoa_push_skipped_total", "reason" => reason).increment(devices as u64);
    }
}

/// Makes every series exist.
pub(crate) fn register() {
    for kind in Kind::ALL {
        crate::providers::Outcome::NAMES.iter().for_each(|name| requests(kind, name).increment(0));
    }
    Skip::ALL.iter().for_each(|skip| skip.count(0));
    overflows().increment(0);
    refused_reminders().increment(0);
    set_gauges(0, 0);
}

pub(crate) fn requests(kind: Kind, outcome: &'static str) -> Counter {
    counter!("stoa_push_requests_total", "kind" => kind.name(), "outcome" => outcome)
}

pub(crate) fn overflows() -> Counter {
    counter!("stoa_push_rounds_overflowed_total")
}

pub(crate) fn refused_reminders() -> Counter {
    counter!("stoa_push_reminders_refused_total")
}

pub(crate) fn set_gauges(rounds: usize, alarms: usize) {
    gauge!("stoa_push_rounds_waiting").set(rounds as f64);
    gauge!("stoa_push_alarms").set(alarms as f64);
}
