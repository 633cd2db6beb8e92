//! Recent failures of this node's store, for operators, and its counters.

use std::{collections::VecDeque, fmt::Display, io};

use parking_lot::Mutex;
use platform_runtime::conditions::{Condition, MINUTE};
use proto::{
    error::{ErrorCode, NodeError, Retry},
    time::LogTime,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_cluster::objects::{Collection, ObjectId};

use crate::peer_protocol::RETRY_AFTER;

/// Failures that a node remembers of each collection.
const FAILURES_MAX: usize = 100;
/// The longest reason; S3 may answer with a page.
const REASON_CHARS_MAX: usize = 300;

const STORE_FAILING: Condition = Condition::new(
    "storeFailing",
    "`stoa cluster storage` lists each node's last failures.",
    "/docs/operating/storage.html#if-it-does-not-work",
)
.after(MINUTE.saturating_mul(5));

/// What was being done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "StorageOperation")]
pub enum Operation {
    /// Making a copy, on a node or in S3.
    Copy,
    /// Reading for a client or a task.
    Read,
    /// Removing bytes.
    Delete,
    /// Checking a copy against its checksum.
    Verify,
}

/// Something that went wrong with an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "StorageFailure")]
pub struct Failure {
    #[schemars(with = "u64")]
    pub at: LogTime,
    #[schemars(with = "String")]
    pub object: ObjectId,
    /// What was being done.
    pub operation: Operation,
    /// The cause.
    pub reason: String,
}

/// The latest failures, the oldest first.
#[derive(Default)]
pub(crate) struct Failures(Mutex<VecDeque<Failure>>);

impl Failures {
    /// Remembers, counts and logs a failure.
    pub(crate) fn record(
        &self,
        at: LogTime,
        object: &ObjectId,
        operation: Operation,
        reason: &impl Display,
    ) {
        let reason: String = reason.to_string().chars().take(REASON_CHARS_MAX).collect();
        tracing::warn!(%object, ?operation, reason, "a stored object failed");
        STORE_FAILING
            .occurred("", format_args!("Stored objects keep failing, last {object}: {reason}"));
        if operation == Operation::Copy {
            count_copy_failures(object.collection(), 1);
        }

        let mut latest = self.0.lock();
        if latest.len() == FAILURES_MAX {
            latest.pop_front();
        }
        latest.push_back(Failure { at, object: object.clone(), operation, reason });
    }

    pub(crate) fn latest(&self) -> Vec<Failure> {
        self.0.lock().iter().cloned().collect()
    }
}

/// What clients may know of a failure of a disk, another node or S3.
pub(crate) fn refusal(error: &io::Error) -> NodeError {
    let code = match error.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => ErrorCode::StorageFull,
        _ => ErrorCode::StorageUnavailable,
    };
    NodeError { retry: Retry::After(RETRY_AFTER), ..code.into() }
}

fn count_copy_failures(collection: Collection, failures: u64) {
    let counter = match collection {
        Collection::Files => metrics::counter!("stoa_files_copy_failures_total"),
        Collection::Library => metrics::counter!("stoa_library_copy_failures_total"),
        Collection::Recordings => metrics::counter!("stoa_recording_copy_failures_total"),
    };
    counter.increment(failures);
}

pub(crate) fn count_refusal(reason: &'static str, refusals: u64) {
    metrics::counter!("stoa_storage_refused_total", "reason" => reason).increment(refusals);
}

/// Makes the counters exist.
pub(crate) fn register_metrics() {
    count_refusal("space", 0);
    count_refusal("busy", 0);
    for collection in Collection::ALL {
        count_copy_failures(collection, 0);
    }
}
