//! Recent failures of this node for the console, and the metrics.

use std::{collections::VecDeque, fmt::Display, io};

use cluster_http::Error;
use cluster_log::LogClient;
use cluster_store::Operation;
use parking_lot::Mutex;
use platform_files::tus;
use proto::{
    error::{ErrorCode, NodeError},
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_chat::files::FileId;

/// Failures that a node remembers.
pub(crate) const FAILURES_MAX: usize = 100;
/// The longest reason; S3 may answer with a page.
const REASON_CHARS_MAX: usize = 300;

/// What was being done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Step {
    Upload,
    Thumbnail,
    Copy,
    Download,
    Delete,
}

impl Step {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Upload => "upload",
            Self::Thumbnail => "thumbnail",
            Self::Copy => "copy",
            Self::Download => "download",
            Self::Delete => "delete",
        }
    }
}

/// Something that went wrong with a file.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Failure {
    pub(crate) at: LogTime,
    pub(crate) file: FileId,
    pub(crate) step: Step,
    pub(crate) reason: String,
}

impl Failure {
    /// A failure of the store, if it is about a file in chat.
    pub(crate) fn of_store(failure: cluster_store::Failure) -> Option<Self> {
        let step = match failure.operation {
            Operation::Copy | Operation::Verify => Step::Copy,
            Operation::Read => Step::Download,
            Operation::Delete => Step::Delete,
        };
        Some(Self { at: failure.at, file: failure.object.file()?, step, reason: failure.reason })
    }
}

/// The latest failures, the oldest first.
pub(crate) struct Failures {
    log: LogClient,
    latest: Mutex<VecDeque<Failure>>,
}

impl Failures {
    pub(crate) fn new(log: LogClient) -> Self {
        Self { log, latest: Mutex::default() }
    }

    /// Remembers, counts and logs a failure.
    pub(crate) fn record(&self, file: FileId, step: Step, reason: &impl Display) {
        let reason: String = reason.to_string().chars().take(REASON_CHARS_MAX).collect();
        if step == Step::Thumbnail {
            metrics::counter!("stoa_files_thumbnail_failures_total").increment(1);
        }
        // Users cause these at will.
        if matches!(step, Step::Upload | Step::Thumbnail) {
            tracing::debug!(%file, step = step.name(), reason, "a file failed");
        } else {
            tracing::warn!(%file, step = step.name(), reason, "a file failed");
        }
        let mut latest = self.latest.lock();
        if latest.len() == FAILURES_MAX {
            latest.pop_front();
        }
        latest.push_back(Failure { at: self.log.now(), file, step, reason });
    }

    /// Records a failure of the disk, and returns what clients may know of it.
    pub(crate) fn of_storage(&self, file: FileId, step: Step, error: io::Error) -> Error {
        self.record(file, step, &error);
        from_tus(error.into())
    }

    pub(crate) fn latest(&self) -> Vec<Failure> {
        self.latest.lock().iter().cloned().collect()
    }
}

pub(crate) fn from_tus(error: tus::Error) -> Error {
    NodeError::from(error).into()
}

/// How an upload ended.
#[derive(Clone, Copy)]
pub(crate) enum Outcome {
    Stored,
    Refused,
    Terminated,
    Expired,
}

impl Outcome {
    pub(crate) fn count(self, uploads: u64) {
        let outcome = match self {
            Self::Stored => "stored",
            Self::Refused => "refused",
            Self::Terminated => "terminated",
            Self::Expired => "expired",
        };
        metrics::counter!("stoa_files_uploads_total", "outcome" => outcome).increment(uploads);
    }
}

/// The errors that mean a limit, and their labels.
const LIMITS: [(ErrorCode, &str); 5] = [
    (ErrorCode::FileTooLarge, "size"),
    (ErrorCode::FileQuotaExceeded, "quota"),
    (ErrorCode::StorageFull, "space"),
    (ErrorCode::DiskFull, "space"),
    (ErrorCode::NodeOverloaded, "busy"),
];

/// Counts an error, if it means a limit.
pub(crate) fn count_refusal(error: &Error) {
    for (_, reason) in LIMITS.into_iter().filter(|(code, _)| *code == error.code()) {
        metrics::counter!("stoa_files_refused_total", "reason" => reason).increment(1);
    }
}

/// Makes the metrics with labels exist.
pub(crate) fn register_metrics() {
    for outcome in [Outcome::Stored, Outcome::Refused, Outcome::Terminated, Outcome::Expired] {
        outcome.count(0);
    }
    for (_, reason) in LIMITS {
        metrics::counter!("stoa_files_refused_total", "reason" => reason).increment(0);
    }
}
