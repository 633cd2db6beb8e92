//! What the answers of APNs mean.

use std::time::Duration;

use proto::time::LogTime;
use serde::Deserialize;

use crate::providers::{
    Outcome,
    http::{Answer, Verdict},
};

/// How long pushes are held back after our credentials were refused.
pub(crate) const HOLD_FOR: Duration = Duration::from_mins(5);
const ALARM: Outcome = Outcome::Alarm { after: HOLD_FOR };

/// What may help at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Remedy {
    OtherEnvironment,
    WithoutText,
    NewToken,
}

/// The body of a refusal.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Refusal {
    pub(crate) reason: String,
    /// Since when the device token is invalid, in milliseconds.
    timestamp: Option<u64>,
}

impl Refusal {
    pub(crate) fn of(answer: &Answer) -> Self {
        serde_json::from_slice(&answer.body).unwrap_or_default()
    }

    /// Whether the signing key is restricted to the other environment.
    pub(crate) fn is_of_environment(&self) -> bool {
        self.reason.starts_with("BadEnvironmentKey")
    }
}

pub(crate) fn classify(answer: &Answer, refusal: &Refusal) -> Verdict<Remedy> {
    use Verdict::{Done, Retry};
    match (answer.status, refusal.reason.as_str()) {
        (200, _) => Done(Outcome::Accepted),
        (410, _) => Done(Outcome::Gone { since: refusal.timestamp.map(LogTime) }),
        (400, "BadDeviceToken") => Retry(Remedy::OtherEnvironment, Outcome::GONE),
        (400, "DeviceTokenNotForTopic") => Done(Outcome::GONE),
        (400, "IdleTimeout") => Done(answer.later()),
        (400 | 413, _) => Retry(Remedy::WithoutText, Outcome::Rejected),
        (403, "ExpiredProviderToken") => Retry(Remedy::NewToken, ALARM),
        (429, "TooManyProviderTokenUpdates") => Done(ALARM),
        (408 | 429 | 500..=599, _) => Done(answer.later()),
        (300..=399, _) => Done(Outcome::Rejected),
        _ => Done(ALARM),
    }
}
