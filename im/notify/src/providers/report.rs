//! What came of a push.

use std::time::Duration;

use proto::time::LogTime;

use crate::providers::Environment;

/// Most characters of a service's own words in a report.
const REASON_CHARS_MAX: usize = 120;

/// The result of [`crate::providers::Providers::send`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// What to do about it.
    pub outcome: Outcome,
    /// The host that was asked. Alarms are about it.
    pub service: String,
    /// The HTTP status of the last response; `None` without one.
    pub status: Option<u16>,
    /// The service's reason, or ours: short, printable, and free of the target's address.
    pub reason: String,
    /// The target belongs to this APNs environment, not to the one it names. Store that.
    pub environment: Option<Environment>,
}

/// What an answer means for the caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The service took it, which is no proof of delivery.
    Accepted,
    /// Forget the target.
    Gone {
        /// Keep it, if it was registered after this time.
        since: Option<LogTime>,
    },
    /// Try again.
    Later {
        /// The service's `Retry-After`. Without it, wait for
        /// [`crate::providers::Provider::backoff`].
        after: Option<Duration>,
    },
    /// The service refuses our credentials or configuration. Keep the target, tell the operator.
    Alarm {
        /// When to try again.
        after: Duration,
    },
    /// This push cannot be delivered, now or later. Keep the target.
    Rejected,
    /// Nothing was sent: the provider is not configured, or the target cannot do what is asked.
    Skipped,
}

impl Outcome {
    /// All values of [`Self::name`].
    pub const NAMES: [&str; 6] = ["accepted", "gone", "later", "alarm", "rejected", "skipped"];

    pub(crate) const GONE: Self = Self::Gone { since: None };
    pub(crate) const LATER: Self = Self::Later { after: None };

    /// Its name in metrics and the REST API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Accepted => "accepted",
            Self::Gone { .. } => "gone",
            Self::Later { .. } => "later",
            Self::Alarm { .. } => "alarm",
            Self::Rejected => "rejected",
            Self::Skipped => "skipped",
        }
    }
}

impl Report {
    pub(crate) fn new(outcome: Outcome, status: Option<u16>, reason: &str) -> Self {
        Self { outcome, service: String::new(), status, reason: redact(reason), environment: None }
    }

    pub(crate) fn at(self, url: &url::Url) -> Self {
        Self { service: url.host_str().unwrap_or_default().to_owned(), ..self }
    }
}

/// The beginning of a service's words, without what may be an address that it echoes.
fn redact(reason: &str) -> String {
    let is_address = |word: &str| word.len() > 32 || word.contains('/');
    let words = reason.split(|c: char| !c.is_ascii_graphic()).filter(|word| !word.is_empty());
    let words: Vec<_> = words.map(|word| if is_address(word) { ".." } else { word }).collect();
    words.join(" ").chars().take(REASON_CHARS_MAX).collect()
}
