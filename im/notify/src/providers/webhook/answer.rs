//! What the answers of the push webhook mean.

use std::time::Duration;

use serde::Deserialize;

use crate::providers::{Outcome, Report, http::Answer};

const ALARM: Outcome = Outcome::Alarm { after: Duration::from_mins(1) };

/// The ids of the pushes that were not taken. Any other body means that all were.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Exceptions {
    gone: Option<Vec<String>>,
    later: Option<Vec<String>>,
}

impl Exceptions {
    pub(crate) fn of(answer: &Answer) -> Self {
        serde_json::from_slice(&answer.body).unwrap_or_default()
    }
}

/// The report for one push of the batch.
pub(crate) fn classify(answer: &Answer, exceptions: &Exceptions, id: &str) -> Report {
    let lists = |ids: &Option<Vec<String>>| ids.iter().flatten().any(|listed| listed == id);
    match answer.status {
        200..=299 if lists(&exceptions.gone) => answer.report(Outcome::GONE, "listed as gone"),
        200..=299 if lists(&exceptions.later) => answer.report(answer.later(), "listed for later"),
        200..=299 => answer.report(Outcome::Accepted, ""),
        408 | 429 | 500..=599 => answer.report(answer.later(), "the receiver is not available"),
        _ => answer.report(ALARM, "the receiver refuses the request"),
    }
}
