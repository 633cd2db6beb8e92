//! The metrics.

use proto::error::ErrorCode;

use crate::api::Error;

/// How an original arrives.
#[derive(Clone, Copy)]
pub(crate) enum Way {
    Upload,
    Fetch,
}

/// How that ended.
#[derive(Clone, Copy)]
pub(crate) enum Outcome {
    Stored,
    Failed,
    /// Its asset was deleted, or it expired.
    Abandoned,
}

/// The errors that mean a limit, and their labels. The store counts a lack of space.
const LIMITS: [(ErrorCode, &str); 3] = [
    (ErrorCode::FileTooLarge, "size"),
    (ErrorCode::FileQuotaExceeded, "uploads"),
    (ErrorCode::NodeOverloaded, "busy"),
];

pub(crate) fn count_end(way: Way, outcome: Outcome) {
    ends(way, outcome).increment(1);
}

pub(crate) fn count_received(bytes: u64) {
    metrics::counter!("stoa_library_received_bytes_total").increment(bytes);
}

/// Counts an error, if it means a limit.
pub(crate) fn count_refusal(error: &Error) {
    for (_, reason) in LIMITS.into_iter().filter(|(code, _)| *code == error.code()) {
        refusals(reason).increment(1);
    }
}

pub(crate) fn register() {
    count_received(0);
    for (_, reason) in LIMITS {
        refusals(reason).increment(0);
    }
    for outcome in [Outcome::Stored, Outcome::Failed, Outcome::Abandoned] {
        ends(Way::Upload, outcome).increment(0);
        ends(Way::Fetch, outcome).increment(0);
    }
}

fn refusals(reason: &'static str) -> metrics::Counter {
    metrics::counter!("stoa_library_refused_total", "reason" => reason)
}

fn ends(way: Way, outcome: Outcome) -> metrics::Counter {
    let way = match way {
        Way::Upload => "upload",
        Way::Fetch => "fetch",
    };
    let outcome = match outcome {
        Outcome::Stored => "stored",
        Outcome::Failed => "failed",
        Outcome::Abandoned => "abandoned",
    };
    metrics::counter!("stoa_library_ingests_total", "way" => way, "outcome" => outcome)
}
