//! JSON bodies of the admin API, and the names that both its ends know. A new field needs a
//! default, because the commands also read the answers of the previous release.

pub(crate) mod locations;

use std::time::Duration;

use proto::{level::Level, time::LogTime};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_cluster::backups::StoredBackup;
use state_machine::jobs;

use crate::health::verdict::{Finding, Severity};

/// After this long a refused change may be tried again.
pub(crate) const RETRY_AFTER: Duration = Duration::from_secs(1);
/// The header that is `true` if a backup's rows have every write that was acknowledged before the
/// request.
pub(crate) const CONFIRMED_HEADER: &str = "x-stoa-backup-confirmed";
/// The route that sets the time back.
pub(crate) const RESET_PATH: &str = "/v1/time/reset";

/// A node that is to become part of the cluster.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct AddNodeRequest {
    /// Its id.
    pub node: u16,
    /// Where other nodes reach it, `host:port`.
    pub address: String,
    /// Where clients are sent.
    #[serde(default)]
    pub http: String,
    /// It follows the log and has no vote.
    #[serde(default)]
    pub learner: bool,
}

/// One node, as operators see it.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "ClusterNode")]
pub(crate) struct Node {
    /// Its id.
    pub(crate) node: u16,
    /// Where other nodes reach it.
    pub(crate) address: String,
    /// Where clients are sent.
    pub(crate) http: String,
    /// `voter` or `learner`.
    pub(crate) role: String,
    /// It is a learner that gets a vote when one is free.
    #[serde(default)]
    pub(crate) standby: bool,
    /// It has joined with `cluster.learner`.
    #[serde(default)]
    pub(crate) never_votes: bool,
    pub(crate) leads: bool,
    /// The node that answers has a link to it, or is it.
    #[serde(default)]
    pub(crate) linked: bool,
    /// Why it is not linked, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) trouble: Option<String>,
    /// Its version. This and what follows is missing if it does not answer.
    pub(crate) program: Option<String>,
    /// The levels that its program knows.
    pub(crate) levels: Option<Levels>,
    /// It holds the cluster's level.
    pub(crate) holds: Option<bool>,
    /// Last entry it has applied.
    pub(crate) applied: Option<u64>,
    #[serde(flatten)]
    pub(crate) process: Option<ProcessStatus>,
}

/// What a node says about its process. It crosses the mesh, so new fields need defaults.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ProcessStatus {
    /// Differs after every start.
    pub(crate) instance: String,
    pub(crate) version: String,
    pub(crate) commit: String,
    /// The program that a restart would run.
    pub(crate) version_on_disk: Option<String>,
    pub(crate) commit_on_disk: Option<String>,
    #[schemars(with = "Option<u16>")]
    pub(crate) level_on_disk: Option<Level>,
    /// Why those three are missing.
    pub(crate) error_on_disk: Option<String>,
    /// Why that program refuses the configuration that the node's files have now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) configuration_error: Option<String>,
    pub(crate) supervisor: Supervisor,
    /// Why `/readyz` fails.
    pub(crate) not_ready: Option<String>,
    pub(crate) draining: bool,
    /// Its `drain_s`.
    pub(crate) drain_seconds: u64,
    pub(crate) region: Option<String>,
    pub(crate) public_url: Option<String>,
    /// What it can process media with.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) engines: Vec<EngineStatus>,
}

/// Whether a node has one of the engines of media processing.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct EngineStatus {
    /// `ffmpeg`, `speech`, `language`, `faces` or `text`.
    pub name: String,
    /// `installed`, `server`, `missing` or `unusable`. It is text, so that later programs can add
    /// others.
    pub state: String,
    /// The model or program that is used, or else what to do.
    pub detail: String,
}

/// What starts a process again after it exits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "NodeSupervisor")]
pub(crate) enum Supervisor {
    Systemd,
    Kubernetes,
    #[serde(other)]
    Unknown,
}

/// The query of a restart.
#[derive(Debug, Deserialize)]
pub(crate) struct RestartQuery {
    /// The caller vouches that the node is started again.
    #[serde(default)]
    pub(crate) supervised: bool,
    /// Only this instance is meant, which makes the request safe to repeat.
    pub(crate) instance: Option<String>,
}

/// The cluster, as one node sees it.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "ClusterStatus")]
pub(crate) struct Status {
    /// The node that answers.
    pub(crate) node: u16,
    /// The cluster's id, once it has one.
    #[serde(default)]
    pub(crate) cluster_id: Option<String>,
    /// The leader, if known and backed by a majority.
    pub(crate) leader: Option<u16>,
    /// The term of the leader.
    pub(crate) term: u64,
    /// Last entry in its log.
    pub(crate) last: Option<u64>,
    /// Last entry it has applied.
    pub(crate) applied: Option<u64>,
    /// Last entry in its snapshot.
    pub(crate) snapshot: Option<u64>,
    /// Bytes of its log on disk.
    pub(crate) log_bytes: u64,
    /// Bytes of its rows on disk.
    pub(crate) store_bytes: u64,
    /// Every node.
    pub(crate) nodes: Vec<Node>,
    /// How often it saw another leader since it started.
    #[serde(default)]
    pub(crate) leader_changes: u64,
    /// A change of voters that is half made.
    #[serde(default)]
    pub(crate) change: Option<VoterChange>,
    /// The version of its program.
    #[serde(default)]
    pub(crate) version: String,
    /// The severity of the worst finding.
    pub(crate) health: Severity,
    /// What is wrong, as in `GET /v1/health`. The worst comes first.
    #[serde(default)]
    pub(crate) findings: Vec<Advice>,
    /// The text and the action of each finding.
    #[serde(default)]
    pub(crate) warnings: Vec<String>,
    /// The feature level.
    pub(crate) level: LevelStatus,
    /// Stored bytes and their copies. Its lists are empty if they were not counted in time.
    #[serde(default)]
    pub(crate) storage: cluster_store::Status,
    /// Missing if none is recorded.
    #[serde(default)]
    pub(crate) last_backup: Option<LastBackup>,
    /// Whether the cluster is the trial of a restore, and so reaches nobody outside.
    #[serde(default)]
    pub(crate) trial: bool,
    /// Whether this is a single node whose data was copied or moved, or of which another copy
    /// runs. It deletes nothing in buckets, and continues no location of backups, until a
    /// take-over.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) may_be_clone: bool,
}

impl Status {
    /// Reads a node's answer to `GET /v1/nodes`.
    ///
    /// # Errors
    /// It is no status, or has no `health`, as that of a program below the floor.
    pub(crate) fn parse(answer: &[u8]) -> anyhow::Result<Self> {
        let json: serde_json::Value = serde_json::from_slice(answer)?;
        anyhow::ensure!(
            json.get("health").is_some(),
            "the node runs a program that is more than one release older than this command. To upgrade it, stop all nodes, install the new program on each, and start them again. Until then, use the commands of its own release"
        );
        Ok(serde_json::from_slice(answer)?)
    }
}

/// A finding without the fields of its kind, so that a command reads those of later programs too.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "ClusterFinding")]
pub(crate) struct Advice {
    /// The label `kind` of the metric `stoa_findings`.
    pub(crate) name: String,
    pub(crate) severity: Severity,
    /// What is wrong.
    pub(crate) text: String,
    /// What to do.
    pub(crate) action: String,
    /// The section of the manual that helps, as a path at any node.
    pub(crate) manual: String,
}

impl From<Finding> for Advice {
    fn from(Finding { name, severity, text, action, manual, .. }: Finding) -> Self {
        Self { name, severity, text, action, manual }
    }
}

/// The last whole backup that was stored.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LastBackup {
    /// When, in milliseconds since the Unix epoch.
    pub(crate) at: u64,
    pub(crate) age_seconds: u64,
    /// The last log entry in it.
    pub(crate) index: u64,
}

impl LastBackup {
    pub(crate) fn new(StoredBackup { at, index }: StoredBackup, now: LogTime) -> Self {
        Self { at: at.0, age_seconds: now.as_secs().saturating_sub(at.as_secs()), index }
    }
}

/// A backup that the command has stored.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct BackupReport {
    /// The id of its cluster.
    pub(crate) cluster: String,
    /// The last log entry in it.
    pub(crate) index: u64,
    /// The sum over its rows, in hexadecimal.
    #[serde(default)]
    pub(crate) sum: String,
    /// It lacks files, and so does not count as the last backup.
    #[serde(default)]
    pub(crate) incomplete: bool,
}

/// Some recordings in the bucket of `live.store`, by name.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "UploadedRecordingList")]
pub(crate) struct UploadedPage {
    pub(crate) recordings: Vec<UploadedRecording>,
    /// The other files of egresses, whose names may have folders and any characters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) exports: Vec<UploadedRecording>,
    /// How many media files this page leaves out because `live.store.folder` is empty, and no
    /// egress is known to have written to their folders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) skipped: Option<usize>,
    /// The `after` of the next page; `None` at the end.
    pub(crate) next: Option<String>,
}

/// One version of a recording or screenshot in that bucket.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub(crate) struct UploadedRecording {
    pub(crate) name: String,
    pub(crate) bytes: u64,
    /// Its entity tag; empty if the bucket has none.
    pub(crate) tag: String,
}

/// The nodes that have begun to check their copies.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "StorageScrubStarted")]
pub(crate) struct ScrubStarted {
    pub(crate) nodes: Vec<u16>,
}

/// Until a change of voters is finished, writes need a majority of both.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub(crate) struct VoterChange {
    /// The old voters.
    pub(crate) from: Vec<u16>,
    /// The new voters.
    pub(crate) to: Vec<u16>,
}

/// The feature levels that a program can run.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "NodeLevels")]
pub(crate) struct Levels {
    #[schemars(with = "u16")]
    pub(crate) lowest: Level,
    #[schemars(with = "u16")]
    pub(crate) highest: Level,
}

/// The cluster's feature level.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LevelStatus {
    #[schemars(with = "u16")]
    pub(crate) current: Level,
    /// The highest that any node knows.
    #[schemars(with = "u16")]
    pub(crate) highest: Level,
    /// What the next level waits for, if there is one.
    pub(crate) waits_for: Option<String>,
}

/// Every job, by kind and name.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "ClusterJobList")]
pub(crate) struct Jobs {
    pub(crate) jobs: Vec<Job>,
}

/// A job without its spec, which may hold addresses with credentials.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "ClusterJob")]
pub(crate) struct Job {
    pub(crate) kind: String,
    pub(crate) name: String,
    /// `queued`, `running`, `succeeded` or `failed`.
    pub(crate) status: String,
    /// The holder of its lease.
    pub(crate) node: Option<u16>,
    pub(crate) attempts: u32,
    pub(crate) last_error: Option<String>,
}

impl From<&jobs::Job> for Job {
    fn from(job: &jobs::Job) -> Self {
        let (status, error) = match &job.status {
            jobs::JobStatus::Queued { .. } => ("queued", None),
            jobs::JobStatus::Running(_) => ("running", None),
            jobs::JobStatus::Finished { result: Ok(_), .. } => ("succeeded", None),
            jobs::JobStatus::Finished { result: Err(error), .. } => ("failed", Some(error)),
        };
        Self {
            kind: job.id.kind.clone(),
            name: job.id.name.clone(),
            status: status.to_owned(),
            node: job.lease().map(|lease| lease.node.0),
            attempts: job.attempts,
            last_error: error.or(job.last_error.as_ref()).cloned(),
        }
    }
}

/// What a reset of the cluster's time has done.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct TimeReset {
    /// The seconds by which the time went back. It is 0 if the time was not ahead.
    pub(crate) back_seconds: u64,
}
