//! The JSON of a node's upkeep. It crosses the mesh too, so new fields need defaults.

use std::fmt;

use proto::time::LogTime;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::health::verdict::Fault;

/// What a node can be asked to do with its files.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) enum UpkeepTask {
    /// Read them all, and mend what is damaged.
    Scrub,
    /// Write them again without what was deleted.
    Compact,
}

impl UpkeepTask {
    /// Its name in commands and routes.
    pub(crate) const fn command(self) -> &'static str {
        match self {
            Self::Scrub => "scrub",
            Self::Compact => "compact",
        }
    }
}

impl fmt::Display for UpkeepTask {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Scrub => "scrub",
            Self::Compact => "compaction",
        })
    }
}

/// One node's upkeep.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct UpkeepStatus {
    /// The current or last run since the node started.
    pub(crate) run: Option<UpkeepRun>,
    /// Its periodic scrub waits for its turn.
    pub(crate) is_scrub_due: bool,
    /// Its compaction after an erasure waits for its turn.
    pub(crate) is_purge_due: bool,
    /// Why no run can begin or end.
    pub(crate) obstacle: Option<String>,
}

/// One scrub or compaction of one node.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct UpkeepRun {
    pub(crate) task: UpkeepTask,
    #[schemars(with = "u64")]
    pub(crate) started_at: LogTime,
    /// The steps that have begun, in words.
    pub(crate) steps: Vec<String>,
    /// `None` while it runs.
    pub(crate) outcome: Option<UpkeepOutcome>,
}

/// How a run has ended.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct UpkeepOutcome {
    /// The size of the files that a scrub has read.
    pub(crate) read_bytes: u64,
    /// The damage that it has found. What is critical is still there.
    pub(crate) faults: Vec<Fault>,
    /// What the log, the rows and the search index took of the disk before a compaction.
    pub(crate) bytes_before: u64,
    pub(crate) bytes_after: u64,
    /// Why some of the work was not done.
    pub(crate) error: Option<String>,
    /// The rows are damaged or their disk has failed, so the node ends.
    pub(crate) stops_node: bool,
}

/// Why a run does not begin.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum UpkeepRefusal {
    Busy(UpkeepTask),
    Obstacle(String),
}
