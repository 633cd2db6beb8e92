//! What the answers of Web Push services mean.

use std::time::Duration;

use serde_json::Value;

use crate::providers::{
    Outcome,
    http::{Answer, Verdict},
};

const ALARM: Outcome = Outcome::Alarm { after: Duration::from_hours(1) };
/// How Apple, Google and Mozilla say that a subscription was made with another VAPID key.
const OTHER_KEY: [&str; 3] = ["VapidPkHashMismatch", "do not correspond", "public key mismatch"];

/// The only remedy: a push without its text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct WithoutText;

/// `knows_key`: this service has accepted our key for some subscription. Until then a mismatch may
/// mean that our key has changed, which must not erase every target.
pub(crate) fn classify(answer: &Answer, knows_key: bool) -> Verdict<WithoutText> {
    let text = String::from_utf8_lossy(&answer.body);
    let is_of_other_key = OTHER_KEY.iter().any(|words| text.contains(words));
    Verdict::Done(match answer.status {
        200..=299 => Outcome::Accepted,
        404 | 410 => Outcome::GONE,
        400 | 401 | 403 if is_of_other_key && knows_key => Outcome::GONE,
        400 | 401 | 403 => ALARM,
        413 => return Verdict::Retry(WithoutText, Outcome::Rejected),
        // Edge's service throttles with 406.
        406 | 408 | 429 | 500..=599 => answer.later(),
        _ => Outcome::Rejected,
    })
}

/// The reason for a refusal, from JSON or plain text.
pub(crate) fn reason(answer: &Answer) -> String {
    if answer.status < 400 {
        return String::new();
    }
    let Ok(json) = serde_json::from_slice::<Value>(&answer.body) else {
        return String::from_utf8_lossy(&answer.body).into_owned();
    };
    let field = |name| json.get(name)?.as_str();
    ["reason", "message", "error"].into_iter().find_map(field).unwrap_or_default().to_owned()
}
