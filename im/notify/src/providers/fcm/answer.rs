//! What the answers of FCM mean.

use std::time::Duration;

use serde::Deserialize;

use crate::providers::{
    Outcome,
    http::{Answer, Verdict},
};

pub(crate) const ALARM: Outcome = Outcome::Alarm { after: Duration::from_mins(5) };
/// Quotas are by the minute.
const QUOTA_PERIOD: Duration = Duration::from_mins(1);

/// What may help at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Remedy {
    WithoutText,
    NewToken,
}

/// The `error` of a refusal: a `google.rpc.Status`.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Refusal {
    status: String,
    message: String,
    details: Vec<Detail>,
}

/// An `FcmError` or a `BadRequest`.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Detail {
    error_code: Option<String>,
    field_violations: Vec<Violation>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Violation {
    field: String,
}

#[derive(Deserialize)]
struct Body {
    error: Refusal,
}

impl Refusal {
    pub(crate) fn of(answer: &Answer) -> Self {
        serde_json::from_slice::<Body>(&answer.body).map(|body| body.error).unwrap_or_default()
    }

    pub(crate) fn reason(&self) -> String {
        format!("{} {}", self.code(), self.message)
    }

    fn code(&self) -> &str {
        self.details.iter().find_map(|detail| detail.error_code.as_deref()).unwrap_or(&self.status)
    }

    /// A message that is too big has the same code as a malformed token.
    fn is_about_token(&self) -> bool {
        let mut violations = self.details.iter().flat_map(|detail| &detail.field_violations);
        self.message.contains("registration token")
            || violations.any(|violation| violation.field == "message.token")
    }
}

pub(crate) fn classify(answer: &Answer, refusal: &Refusal) -> Verdict<Remedy> {
    use Verdict::{Done, Retry};
    match (answer.status, refusal.code()) {
        (200, _) => Done(Outcome::Accepted),
        (404, "UNREGISTERED") | (403, "SENDER_ID_MISMATCH") => Done(Outcome::GONE),
        (400, _) if refusal.is_about_token() => Done(Outcome::GONE),
        (400 | 413, _) => Retry(Remedy::WithoutText, Outcome::Rejected),
        // The project's key for APNs is missing or wrong. An alarm would hold up Android too.
        (401, "THIRD_PARTY_AUTH_ERROR") => Done(Outcome::Rejected),
        (401, _) => Retry(Remedy::NewToken, ALARM),
        (429, _) => Done(Outcome::Later { after: answer.retry_after.or(Some(QUOTA_PERIOD)) }),
        (408 | 500..=599, _) => Done(answer.later()),
        (300..=399, _) => Done(Outcome::Rejected),
        // Among them a 404 for a project that does not exist, which must not erase every target.
        _ => Done(ALARM),
    }
}
