//! Raft adapter: wraps openraft in this crate's types.

#[cfg(test)]
mod frozen_tests;
mod heartbeat_stream;
mod heartbeats;
pub(crate) mod log_store;
pub(crate) mod machine;
pub(crate) mod network;
pub(crate) mod repeats;
pub(crate) mod snapshot;
#[cfg(test)]
mod tests;
pub(crate) mod types;

use std::sync::Arc;

pub(crate) use self::types::{CommandBatch, Types};

/// The consensus of this node.
pub(crate) type Raft = openraft::Raft<Types, machine::MachineHost>;

/// openraft gives up on the answer to a heartbeat after this time.
const HEARTBEAT_WITHIN_MS: u64 = 1_000;
/// The same for a vote, and for a handover. It is also openraft's lease of a leader.
const VOTE_WITHIN_MS: u64 = 10_000;

/// Entries kept behind a snapshot for followers that are a little late.
pub(crate) const ENTRIES_KEPT: u64 = 10_000;

/// Its times are only upper bounds: [`crate::election`] keeps the timers.
pub(crate) fn config() -> Result<Arc<openraft::Config>, openraft::ConfigError> {
    let config = openraft::Config {
        cluster_name: "stoa".into(),
        enable_tick: false,
        heartbeat_interval: HEARTBEAT_WITHIN_MS,
        election_timeout_min: VOTE_WITHIN_MS,
        election_timeout_max: VOTE_WITHIN_MS + 1,
        enable_pre_vote: Some(true),
        // A leader sends entries while it syncs them. One that died before the sync must not lead
        // on in the same term: it would give the names of entries that followers hold to
        // others.
        enable_leader_restore: Some(false),
        // A member that comes back with less than it acknowledged is caught up, and named.
        allow_log_reversion: Some(true),
        // Snapshots are triggered by log size, see `compaction`.
        snapshot_policy: openraft::SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: ENTRIES_KEPT,
        // A snapshot of any size gets through; its stream has its own, shorter timeout.
        install_snapshot_timeout: 3_600_000,
        max_payload_entries: 64,
        replication_lag_threshold: 2 * ENTRIES_KEPT,
        ..openraft::Config::default()
    };
    config.validate().map(Arc::new)
}
