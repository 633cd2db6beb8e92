//! What is wrong with this node's data and disk: what its log knows, and what the scrub has found
//! in its other files. Asking touches no disk, so it is answered while the disk hangs.

use std::{collections::VecDeque, time::Duration};

use cluster_raft::{ClusterHandle, DataFault};
use parking_lot::Mutex;
use proto::time::LogTime;

use crate::health::verdict::Fault;

/// Every kind of [`Fault`], so that each has a metric before it happens.
pub const FAULT_KINDS: [&str; 17] = [
    "clone",
    "damaged",
    "disk_full",
    "disk_hangs",
    "duplicate",
    "empty_founder",
    "lost_by_cluster",
    "mended",
    "old_cluster",
    "other_cluster",
    "recovering",
    "replaced",
    "rows_differ",
    "two_histories",
    "unknown_caller",
    UNSCRUBBED,
    "went_backwards",
];
const UNSCRUBBED: &str = "unscrubbed";

/// As long as the log remembers what it has mended.
const MENDED_SHOWN_FOR: Duration = Duration::from_hours(24);
const MENDED_MAX: usize = 16;

/// The faults of one node.
pub(crate) struct NodeFaults {
    cluster: ClusterHandle,
    scrubbed: Mutex<ScrubFindings>,
}

#[derive(Default)]
struct ScrubFindings {
    mended: VecDeque<(LogTime, Fault)>,
    damaged: Vec<Fault>,
    unfinished: Option<Fault>,
}

impl NodeFaults {
    pub(crate) fn new(cluster: ClusterHandle) -> Self {
        Self { cluster, scrubbed: Mutex::default() }
    }

    /// Takes what a scrub has found beside the log and the rows, in place of earlier damage.
    pub(crate) fn on_scrubbed(&self, faults: &[DataFault]) {
        let now = self.cluster.now();
        let mut findings = self.scrubbed.lock();
        findings.damaged.clear();

        for fault in faults.iter().map(describe) {
            if fault.is_critical {
                // Finding: dataFault.
                tracing::error!(kind = fault.kind, "{}", fault.text);
                findings.damaged.push(fault);
                continue;
            }

            // Finding: dataFault.
            tracing::warn!(kind = fault.kind, "{}", fault.text);
            findings.mended.retain(|(_, earlier)| *earlier != fault);
            if findings.mended.len() == MENDED_MAX {
                findings.mended.pop_front();
            }
            findings.mended.push_back((now, fault));
        }
    }

    /// Takes why the last scrub left files unread, if it did.
    pub(crate) fn on_scrub_ended(&self, error: Option<&str>) {
        self.scrubbed.lock().unfinished = error.map(|error| Fault {
            kind: UNSCRUBBED.to_owned(),
            is_critical: false,
            text: format!(
                "The last scrub did not read all files: {error}. Correct that, and run `stoa cluster scrub`."
            ),
        });
    }

    pub(crate) fn all(&self) -> Vec<Fault> {
        let now = self.cluster.now();
        let mut faults: Vec<Fault> = self.cluster.faults().iter().map(describe).collect();

        let findings = self.scrubbed.lock();
        let recent = findings.mended.iter().filter(|(at, _)| now < *at + MENDED_SHOWN_FOR);
        faults.extend(findings.damaged.iter().chain(&findings.unfinished).cloned());
        faults.extend(recent.map(|(_, fault)| fault.clone()));
        faults
    }
}

pub(crate) fn describe(fault: &DataFault) -> Fault {
    Fault {
        kind: fault.kind().to_owned(),
        is_critical: fault.is_critical(),
        text: fault.to_string(),
    }
}
